// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What Kafka's transactional producers and the readers of their topic were told. It is compared
 * with the committed logs at the end, when the fate of every record is known.
 */
final class TransactionLedger {
  static final String TOPIC = "kafka-transactions";
  static final int BATCH_BYTES_MAX = 4_096;
  private static final long CALL_MILLIS = 7_000;

  /** How far a producer has come with a transaction. */
  enum Stage {
    WRITING,
    COMMITTING,
    COMMITTED,
    ABORTED
  }

  /** One transaction. The value of each record begins with the topic's prefix and its number. */
  static final class Attempt {
    final int number;
    final String producer;
    Stage stage = Stage.WRITING;
    boolean holdsOffset;

    /** Its group had a stable offset between the hold and the commit. */
    boolean wasStable;

    int acknowledged;

    private Attempt(int number, String producer) {
      this.number = number;
      this.producer = producer;
    }
  }

  private record Check(String guarantee, String rule, Supplier<@Nullable String> problem) {}

  final ClientWorld world;
  final WorkloadTopic topic;
  final List<Long> groupIds = new ArrayList<>();
  private final SimCluster cluster;
  private final List<Attempt> attempts = new ArrayList<>();
  private final List<Check> checks = new ArrayList<>();

  TransactionLedger(WorkloadTopic topic) {
    this.topic = topic;
    this.world = topic.world();
    this.cluster = topic.cluster();
  }

  static Caller.Ask ask(Caller caller, String method) {
    boolean isHasty = !caller.world().isStopping() && caller.random().chance(0.05);
    return new Caller.Ask(method, caller.broker(), isHasty ? 5 : CALL_MILLIS, false);
  }

  static ByteString anyKey(SimRandom random) {
    return ByteString.copyFromUtf8("key-" + random.below(6));
  }

  /** This life of a broker; null while it is down. */
  @Nullable RunningBroker running(int broker) {
    return cluster.broker(broker).running();
  }

  SegmentLedger logOf(int partition) {
    return cluster.world().invariants().segments().of(groupIds.get(partition));
  }

  RecordLedger recordsOf(int partition) {
    return logOf(partition).records();
  }

  Attempt begin(String producer) {
    attempts.add(new Attempt(attempts.size(), producer));
    return attempts.get(attempts.size() - 1);
  }

  void written(Attempt attempt, int partition, long offset, List<Record> records) {
    attempt.acknowledged += records.size();
    checks.add(
        new Check(
            "G3",
            "Produce returns the offset of its batch",
            () -> {
              RecordLedger log = recordsOf(partition);
              boolean isThere =
                  offset + records.size() <= log.endOffset()
                      && IntStream.range(0, records.size())
                          .allMatch(i ->
                              log.at(offset + i)
                                  .record()
                                  .getValue()
                                  .equals(records.get(i).getValue()));
              return isThere
                  ? null
                  : "transaction " + attempt.number + " at " + partition + "/" + offset;
            }));
  }

  /** A reader was told these ends. The ledger may lag behind the log. */
  void stable(int partition, long end, long logEnd) {
    if (logEnd <= recordsOf(partition).endOffset()
        && end > recordsOf(partition).stableEnd()
        && end > logOf(partition).startOffset()) {
      world
          .responseChecks()
          .broken(
              "G9",
              "the stable end lies before all open transactions",
              partition
                  + "/"
                  + end
                  + " is beyond "
                  + recordsOf(partition).stableEnd()
                  + "; the log starts at "
                  + logOf(partition).startOffset());
    }
  }

  /** A reader got these records, and went on from one offset to another. */
  void read(String reader, int partition, long from, long to, SortedMap<Long, ByteString> values) {
    checks.add(
        new Check(
            "G9",
            "a reader gets exactly the committed records",
            () -> {
              RecordLedger log = recordsOf(partition);
              for (long offset = from; offset < to; offset++) {
                boolean isCommitted =
                    offset < log.endOffset() && log.fateOf(offset) == RecordLedger.Fate.COMMITTED;
                ByteString value = values.get(offset);
                if (value == null
                    ? isCommitted && !log.isRemoved(offset)
                    : !isCommitted || !value.equals(log.at(offset).record().getValue())) {
                  return reader
                      + (value == null ? " missed " : " got ")
                      + partition
                      + "/"
                      + offset
                      + ", which is "
                      + log.fateOf(offset);
                }
              }
              return null;
            }));
  }

  /**
   * GetLatest gave this record, or none.
   *
   * @param known the key's newest committed offset when the call began; -1 if it had none
   */
  void lookedUp(int partition, ByteString key, long known, GetLatestResponse response) {
    checks.add(
        new Check(
            "G15",
            "a look-up gives the newest committed value",
            () -> {
              long offset = response.hasRecord() ? response.getOffset() : -1;
              boolean isRight =
                  offset < 0
                      ? known < logOf(partition).startOffset()
                      : offset >= known && recordsOf(partition).offsetsOf(key).contains(offset);
              return isRight
                  ? null
                  : key.toStringUtf8()
                      + " is at "
                      + partition
                      + "/"
                      + offset
                      + ", and was at "
                      + known;
            }));
  }

  /**
   * The producer's last transaction that held an offset and is known to be committed; -1 if none
   * is.
   */
  int lastHolder(String producer) {
    return attempts.stream()
        .filter(
            one -> one.producer.equals(producer) && one.holdsOffset && one.stage == Stage.COMMITTED)
        .mapToInt(one -> one.number)
        .max()
        .orElse(-1);
  }

  /** OffsetFetch gave a stable offset, which is the number of the transaction that set it. */
  void fetched(String producer, long offset, int begunBefore) {
    checks.add(
        new Check(
            "G9",
            "a stable offset is that of the last committed transaction",
            () -> {
              Map<Integer, List<RecordLedger.Fate>> fates = fates();
              Predicate<Attempt> isCommitted =
                  one ->
                      one.stage == Stage.COMMITTED
                          || fates
                              .getOrDefault(one.number, List.of())
                              .contains(RecordLedger.Fate.COMMITTED);
              boolean isLost =
                  attempts.subList(0, begunBefore).stream()
                      .anyMatch(one ->
                          one.producer.equals(producer)
                              && one.holdsOffset
                              && one.number > offset
                              && isCommitted.test(one));
              Attempt setter = offset < 0 ? null : attempts.get((int) offset);
              boolean isWrong =
                  setter != null
                      && !isCommitted.test(setter)
                      && (setter.stage != Stage.COMMITTING || setter.acknowledged > 0);
              return isLost || isWrong ? producer + " got " + offset : null;
            }));
  }

  int attemptCount() {
    return attempts.size();
  }

  /** The fates of each transaction's records. */
  private Map<Integer, List<RecordLedger.Fate>> fates() {
    Map<Integer, List<RecordLedger.Fate>> fates = new TreeMap<>();
    for (int partition = 0; partition < groupIds.size(); partition++) {
      RecordLedger log = recordsOf(partition);
      for (long offset = 0; offset < log.endOffset(); offset++) {
        String value = log.at(offset).record().getValue().toStringUtf8();
        if (log.fateOf(offset) != RecordLedger.Fate.MARKER && value.startsWith(topic.prefix())) {
          fates
              .computeIfAbsent(
                  Integer.valueOf(value.substring(topic.prefix().length(), value.indexOf(':'))),
                  number -> new ArrayList<>())
              .add(log.fateOf(offset));
        }
      }
    }
    return fates;
  }

  private @Nullable String torn() {
    Map<Integer, List<RecordLedger.Fate>> fates = fates();
    for (Attempt attempt : attempts) {
      List<RecordLedger.Fate> its = fates.getOrDefault(attempt.number, List.of());
      int committed = Collections.frequency(its, RecordLedger.Fate.COMMITTED);
      boolean isWhole = committed == its.size() && committed == attempt.acknowledged;
      boolean holds =
          switch (attempt.stage) {
            case COMMITTED -> isWhole;
            case COMMITTING -> isWhole || committed == 0;
            case WRITING, ABORTED -> committed == 0;
          };
      world.counts().add("kafka transaction", attempt.stage.name().toLowerCase(Locale.ROOT));
      if (!holds) {
        return "transaction "
            + attempt.number
            + " of "
            + attempt.producer
            + " is "
            + attempt.stage
            + " with "
            + attempt.acknowledged
            + " records, and the logs have "
            + its;
      }
    }
    return null;
  }

  /** Returns false after a violation. */
  boolean judge() {
    checks.add(0, new Check("G9", "a Kafka transaction counts whole or not at all", this::torn));
    for (int partition = 0; partition < groupIds.size(); partition++) {
      RecordLedger log = recordsOf(partition);
      checks.add(
          new Check("G9", "no batch follows the marker of its transaction", log::openedLate));
      List<String> decisions = log.decisions();
      checks.add(
          new Check(
              "G9",
              "a marker is written once",
              () ->
                  new HashSet<>(decisions).size() == decisions.size()
                      ? null
                      : "among " + decisions.size()));
    }
    checks.add(
        new Check(
            "G9",
            "a held offset is not stable",
            () ->
                attempts.stream()
                    .filter(one -> one.wasStable && one.stage == Stage.COMMITTED)
                    .map(one -> "transaction " + one.number)
                    .findFirst()
                    .orElse(null)));
    for (Check check : checks) {
      String problem = check.problem().get();
      if (problem != null) {
        world
            .responseChecks()
            .broken(check.guarantee(), check.rule(), topic.name() + ": " + problem);
        return false;
      }
    }
    return true;
  }
}
