// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.ResolvedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * One partition of the compacted topic, and the checks of what its clients get. They compare with
 * the ledger of all committed records. That may lag, so a failed check is repeated at the end.
 */
final class Table {
  static final String TOPIC = "table";
  static final long WAIT_MILLIS_MAX = 60_000;
  private static final long CALL_MILLIS = 3_000;

  final WorkloadTopic topic;
  final int partition;
  final long groupId;
  final SegmentLedger ledger;
  final List<ByteString> keys;
  private final ClientWorld world;
  private final List<Check> doubtful = new ArrayList<>();

  private record Check(String rule, Supplier<@Nullable String> problem) {}

  Table(WorkloadTopic topic, PartitionImage image, int keyCount) {
    this.topic = topic;
    this.world = topic.world();
    this.partition = image.partition();
    this.groupId = image.raftGroupId();
    this.ledger = topic.log(partition);
    // The first key is empty.
    this.keys =
        IntStream.range(0, keyCount)
            .mapToObj(i -> ByteString.copyFromUtf8(i == 0 ? "" : "key-" + i))
            .toList();
  }

  static Caller.Ask ask(Caller caller, String method) {
    return new Caller.Ask(method, caller.broker(), CALL_MILLIS, false);
  }

  /** Runs the cluster until a condition holds. Returns false after a violation. */
  static boolean await(ClientWorld world, SimCluster cluster, String rule, BooleanSupplier holds) {
    if (cluster.runUntil(WAIT_MILLIS_MAX, holds)) {
      return true;
    }
    world.responseChecks().broken("G11", rule, "not within " + WAIT_MILLIS_MAX + " ms");
    return false;
  }

  RecordLedger records() {
    return ledger.records();
  }

  /** Runs a check that says what is wrong; null if nothing is. */
  void check(String rule, Supplier<@Nullable String> problem) {
    if (problem.get() != null) {
      doubtful.add(new Check(rule, problem));
    }
  }

  /** Repeats the failed checks. Returns false after a violation. */
  boolean judge() {
    for (Check check : doubtful) {
      String problem = check.problem().get();
      if (problem != null) {
        world
            .responseChecks()
            .broken("G15", check.rule(), topic.name() + "/" + partition + ": " + problem);
        return false;
      }
    }
    return true;
  }

  /**
   * A response from one offset to another has all committed records between them that are not
   * removed.
   */
  void checkRead(long from, long next, SortedMap<Long, Record> read) {
    checkRead(from, next, read, false);
  }

  /**
   * Kafka's read_uncommitted also gets markers, and the records of open and aborted transactions.
   */
  void checkRead(long from, long next, SortedMap<Long, Record> read, boolean isKafka) {
    check(
        "a read skips only removed records",
        () -> {
          if (next > records().endOffset()
              || (!read.isEmpty() && (read.firstKey() < from || read.lastKey() >= next))) {
            return "a read from " + from + " to " + next + " has " + read.keySet();
          }
          for (long offset = from; offset < next; offset++) {
            Record got = read.get(offset);
            RecordLedger.Fate fate =
                isKafka ? RecordLedger.Fate.COMMITTED : records().fateOf(offset);
            boolean isHidden =
                fate == RecordLedger.Fate.ABORTED || fate == RecordLedger.Fate.MARKER;
            if (got == null
                ? !isHidden && !records().isRemoved(offset)
                : fate != RecordLedger.Fate.COMMITTED
                    || !isSame(got, records().at(offset).record(), isKafka)) {
              return "a read from "
                  + from
                  + " has "
                  + (got == null ? "nothing" : "another record")
                  + " at "
                  + offset;
            }
          }
          return null;
        });
  }

  /** Kafka's readers get the append time for a missing timestamp, and a record id as a header. */
  private static boolean isSame(Record got, Record committed, boolean isKafka) {
    Record.Builder expected = committed.toBuilder();
    if (isKafka && !committed.getRecordId().isEmpty()) {
      expected
          .clearRecordId()
          .addHeadersBuilder()
          .setKey("almadia.record-id")
          .setValue(committed.getRecordId());
    }
    return got.toBuilder().clearTimestampMs().build().equals(expected.clearTimestampMs().build());
  }

  /** A reader of a range has the newest value of each key in it, and no deleted key. */
  void checkValues(long from, long to, Map<ByteString, Long> valueOffsets) {
    check(
        "a reader at the end has the table",
        () -> {
          for (ByteString key : keys) {
            Long last = records().offsetsOf(key).lower(to);
            Long expected =
                last != null && last >= from && records().at(last).record().hasValue()
                    ? last
                    : null;
            if (!Objects.equals(expected, valueOffsets.get(key))) {
              return "from "
                  + from
                  + " to "
                  + to
                  + ", '"
                  + key.toStringUtf8()
                  + "' is at "
                  + valueOffsets.get(key)
                  + ", not "
                  + expected;
            }
          }
          return null;
        });
  }

  /**
   * A look-up gives the key's state at some end, which is at least that at its start.
   *
   * @param known the key's newest committed offset when the call began
   */
  void checkLatest(ByteString key, @Nullable Long known, GetLatestResponse response) {
    check(
        "a look-up is linearizable",
        () -> {
          NavigableSet<Long> all = records().offsetsOf(key);

          Set<Long> possible = known == null ? all : all.tailSet(known, true);
          boolean isRight =
              response.hasRecord()
                  ? possible.contains(response.getOffset())
                      && response.getRecord().hasValue()
                      && response.getRecord().equals(records().at(response.getOffset()).record())
                  : known == null
                      || known < ledger.startOffset()
                      || possible.stream()
                          .anyMatch(offset -> !records().at(offset).record().hasValue());
          return isRight
              ? null
              : "'"
                  + key.toStringUtf8()
                  + "' was at "
                  + known
                  + ", and the answer is "
                  + (response.hasRecord() ? response.getOffset() : "none");
        });
  }

  /**
   * A search of all partitions that answers from elsewhere has not overlooked a newer value here.
   *
   * @param known the key's newest committed offset when the call began
   */
  void checkNotOverlooked(
      ByteString key, long known, GetLatestResponse response, long topicCreateMs) {
    check(
        "a look-up finds the newest record of all partitions",
        () -> {
          boolean isFound = response.hasRecord() || response.getDeleted();
          boolean isRight =
              known < ledger.startOffset()
                  || records().offsetsOf(key).tailSet(known, true).stream()
                      .map(records()::at)
                      // A tombstone may have expired.
                      .anyMatch(state ->
                          !state.record().hasValue()
                              || (isFound
                                  && isNoNewer(
                                      state.record(),
                                      state.appendTimeMs(),
                                      response,
                                      topicCreateMs)));
          String answer = isFound ? response.getPartition() + "/" + response.getOffset() : "none";
          return isRight
              ? null
              : "'" + key.toStringUtf8() + "' was at " + known + ", and the answer is " + answer;
        });
  }

  /** Copies compare by their timestamps. The answer for a tombstone has only its append time. */
  private static boolean isNoNewer(
      Record record, long appendTimeMs, GetLatestResponse answer, long topicCreateMs) {
    long writtenMs = writtenMs(record, appendTimeMs, topicCreateMs);
    return writtenMs < appendTimeMs
        ? writtenMs <= writtenMs(answer.getRecord(), answer.getAppendTimeMs(), topicCreateMs)
        : appendTimeMs <= answer.getAppendTimeMs();
  }

  /** A record that is older than its topic counts by its timestamp. */
  private static long writtenMs(Record record, long appendTimeMs, long topicCreateMs) {
    long timestampMs = record.getTimestampMs();
    return timestampMs > 0 && timestampMs < topicCreateMs ? timestampMs : appendTimeMs;
  }

  /** No record that is kept before the answer has reached the time. */
  void checkTime(long timeMs, ResolvedOffset answer) {
    check(
        "a look-up by time skips no record",
        () -> {
          long end = Math.min(answer.getOffset(), records().endOffset());
          return LongStream.range(Math.max(answer.getLogStartOffset(), ledger.startOffset()), end)
              .filter(offset ->
                  records().isReadable(offset)
                      && records().at(offset).record().getTimestampMs() >= timeMs)
              .mapToObj(offset ->
                  "time " + timeMs + " is at " + offset + ", not at " + answer.getOffset())
              .findFirst()
              .orElse(null);
        });
  }
}
