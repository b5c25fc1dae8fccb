// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.loss;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.EntryEvidence;
import dev.almadia.internal.v1.ReplicaEvidence;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans the stand-ins for the entries that no replica can read.
 *
 * <p>The newest state of any replica goes into the stand-ins of the entries that it includes, so
 * those lose only their records. No replica's state includes the later ones. All replicas then
 * apply the same gap, and the plan's notes say what that may cost.
 */
public final class LossPlanner {
  private static final String REPAIR =
      "; stop a broker that has this entry, and run: almadia repair --data DIR";

  private record Lost(EntryHeader header, long firstOffset, String cause, @Nullable Entry remade) {
    long index() {
      return header.index();
    }

    boolean mayBe(EntryKind kind) {
      return remade == null && (header.kind() == kind || header.kind() == EntryKind.LOST);
    }
  }

  private final TopicPartition partition;
  private final long raftGroupId;
  private final SurvivingCopies surviving;
  private final ReplicaEvidence newestState;
  private final ReplicaEvidence newestConfig;

  /** Takes the evidence of every member, by broker. */
  public LossPlanner(
      TopicPartition partition, long raftGroupId, SortedMap<Integer, ReplicaEvidence> replicas) {
    this.partition = partition;
    this.raftGroupId = raftGroupId;
    this.surviving = new SurvivingCopies(replicas);
    this.newestState = surviving.best(ReplicaEvidence::getStateIndex);
    this.newestConfig = surviving.best(ReplicaEvidence::getConfigIndex);
  }

  /** The brokers that may have a copy, ascending. Nobody waits for a replica that was given up. */
  public static List<Integer> members(
      MetadataImage image, PartitionImage partition, IntPredicate isReachable) {
    return PartitionImage.brokersOf(partition.present()).stream()
        .distinct()
        .sorted()
        .filter(
            id -> (isReachable.test(id) || partition.replicaOn(id) != 0) && !isGivenUp(image, id))
        .toList();
  }

  private static boolean isGivenUp(MetadataImage image, int brokerId) {
    BrokerImage broker = image.brokers().get(brokerId);
    return broker == null
        || image.givenUp().getOrDefault(brokerId, List.of()).contains(broker.incarnation());
  }

  /** Decides about these entries, which are damaged on some replica; ascending. */
  public Decision<LossPlan> plan(List<Long> indexes) {
    List<Lost> lost = new ArrayList<>();
    int readable = 0;
    long offset = 0;
    for (long index : indexes) {
      EntryEvidence entry = surviving.of(index);
      if (entry != null && entry.getReadable()) {
        readable += entry.getHeader().getKind() == EntryKind.LOST.number() ? 0 : 1;
      } else if (entry != null) {
        EntryHeader header = surviving.headerOf(entry);
        if (header == null) {
          return refuse(index, "it ends the log, and no replica knows its offsets" + REPAIR);
        }
        lost.add(
            new Lost(
                header,
                Math.max(offset, surviving.offsetBefore(index)),
                entry.getCause(),
                remake(header)));
        offset = header.nextOffset();
      }
    }
    for (Lost one : lost) {
      String obstacle = obstacleOf(one);
      if (obstacle != null) {
        return refuse(one.index(), obstacle);
      }
    }
    return Decision.accept(new LossPlan(rangesOf(lost), notesOf(lost), readable, writesOf(lost)));
  }

  /** A leader's first entry has no payload, and each running replica has the configuration. */
  private @Nullable Entry remake(EntryHeader header) {
    boolean isConfig = header.index() == newestConfig.getConfigIndex();
    Entry entry =
        Entry.seal(
            raftGroupId,
            new EntryId(header.term(), header.index()),
            new EntryDraft(
                isConfig ? EntryKind.CONFIG : EntryKind.NOOP,
                header.nextOffset(),
                header.maxTimestampMs(),
                isConfig ? newestConfig.getConfig().toByteArray() : new byte[0]));
    boolean isProven = entry.kind() == header.kind() && entry.header().crc32c() == header.crc32c();
    return isProven || (isConfig && header.kind() == EntryKind.LOST) ? entry : null;
  }

  private boolean isInState(Lost one) {
    return one.index() <= newestState.getStateIndex();
  }

  /** Why a stand-in would cost more than its entry; null if it would not. */
  private @Nullable String obstacleOf(Lost one) {
    if (one.remade() != null) {
      return null;
    }
    if (one.header().kind() == EntryKind.CONFIG && one.index() >= newestConfig.getConfigIndex()) {
      return "it names the partition's members, and no running replica knows them" + REPAIR;
    }
    // With the stand-in its log could win an election, by the majority of an older configuration.
    int behind =
        one.mayBe(EntryKind.CONFIG) && one.index() < newestConfig.getConfigIndex()
            ? surviving.voterWithout(one.index())
            : 0;
    if (behind != 0) {
      return "it may be a change of members that broker "
          + behind
          + " has missed; readers can go on, and a trim past offset "
          + one.header().nextOffset()
          + " ends the damage";
    }
    if (isInState(one) && !newestState.hasState()) {
      return "the partition's state is too large for the entry that would replace it; readers can go on at offset "
          + one.header().nextOffset()
          + ", and a trim up to there ends the damage";
    }
    if (!isInState(one) && one.mayBe(EntryKind.CONTROL) && newestState.getSegmentsChanged()) {
      return "it may list segments, whose intact files would be deleted" + REPAIR;
    }
    return null;
  }

  private Decision<LossPlan> refuse(long index, String why) {
    String topic = partition.getTopic();
    int number = partition.getPartition();
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "Entry " + index + " of " + topic + "/" + number + " cannot be given up: " + why,
            "topic",
            topic,
            "partition",
            number));
  }

  private static List<DamagedRange> rangesOf(List<Lost> lost) {
    Deque<DamagedRange.Builder> ranges = new ArrayDeque<>();
    for (Lost one : lost) {
      if (ranges.isEmpty() || ranges.getLast().getLastIndex() + 1 != one.index()) {
        ranges.add(
            DamagedRange.newBuilder()
                .setFirstIndex(one.index())
                .setFromOffset(one.firstOffset())
                .setCause(one.cause()));
      }
      ranges.getLast().setLastIndex(one.index()).setToOffset(one.header().nextOffset());
    }
    return ranges.stream().map(DamagedRange.Builder::build).toList();
  }

  private SortedMap<Integer, List<Entry>> writesOf(List<Lost> lost) {
    // The last one carries the state, because no trim removes it before the others.
    long carrierIndex =
        lost.stream()
            .filter(one -> one.remade() == null && isInState(one))
            .mapToLong(Lost::index)
            .max()
            .orElse(0);
    SortedMap<Integer, List<Entry>> writes = new TreeMap<>();
    for (Lost one : lost) {
      Entry entry =
          Objects.requireNonNullElseGet(
              one.remade(),
              () -> standInOf(one, carrierIndex).replacing(raftGroupId, one.header()));
      surviving
          .holders(one.index())
          .forEach(broker -> writes.computeIfAbsent(broker, none -> new ArrayList<>()).add(entry));
    }
    return writes;
  }

  private StandIn standInOf(Lost one, long carrierIndex) {
    if (!isInState(one)) {
      return new StandIn(one.header().kind(), one.firstOffset());
    }
    return new StandIn(
        one.header().kind(),
        one.firstOffset(),
        carrierIndex,
        new Checkpoint(
            new EntryId(newestState.getStateTerm(), newestState.getStateIndex()),
            one.index() == carrierIndex ? newestState.getState().toByteArray() : new byte[0]));
  }

  private List<String> notesOf(List<Lost> lost) {
    Predicate<EntryKind> lacks =
        kind -> lost.stream().anyMatch(one -> !isInState(one) && one.mayBe(kind));
    if (MetadataImage.isCoordinator(raftGroupId)) {
      return lacks.test(EntryKind.CONTROL)
          ? List.of(
              "Consumer groups may lose committed offsets and members, and transactions from then on may lose their outcomes")
          : List.of();
    }
    List<String> notes = new ArrayList<>();
    if (!lost.isEmpty() && !surviving.knowsOffsetBefore(lost.get(0).index())) {
      notes.add(
          "The first range begins with the log. Its count includes earlier records, which are trimmed or stay in segments");
    }
    if (partition.getTopic().equals(TopicNames.SCHEMAS) && !lost.isEmpty()) {
      notes.add("The schemas and subject settings in these records are lost");
    }
    if (lost.stream().anyMatch(one -> one.mayBe(EntryKind.STAGED))) {
      notes.add(
          "Staged records of a transaction may be lost. They are not counted here, and its other records stay");
    }
    if (lacks.test(EntryKind.DATA)) {
      notes.add(
          "The sequences and record ids of these batches are lost too: their producers may have to start anew");
      notes.add(
          "If a Kafka transaction ended in these batches, its records may be hidden as aborted");
    }
    if (lacks.test(EntryKind.DATA) || lacks.test(EntryKind.CONTROL)) {
      notes.add("Queues may deliver jobs again that were finished since then");
    }
    if (lacks.test(EntryKind.CONTROL)) {
      notes.add("The opening of a producer, the abort of a transaction or a trim may be undone");
    }
    if (lost.stream().anyMatch(one -> one.mayBe(EntryKind.LOG_START))) {
      notes.add("A replica that has missed a trim keeps those records until the next trim");
    }
    return notes;
  }
}
