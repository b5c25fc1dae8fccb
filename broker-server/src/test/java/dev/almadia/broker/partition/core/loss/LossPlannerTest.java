// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.loss;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.repair.EntryCopies;
import dev.almadia.internal.v1.EntryEvidence;
import dev.almadia.internal.v1.ReplicaEvidence;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Entry N ends at offset 10 N. */
class LossPlannerTest {
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;

  private final List<ReplicaEvidence.Builder> replicas = new ArrayList<>();

  private ReplicaEvidence.Builder replica(EntryEvidence.Builder... entries) {
    ReplicaEvidence.Builder replica =
        ReplicaEvidence.newBuilder().setState(ByteString.copyFromUtf8("state")).setStateTerm(2);
    Stream.of(entries).forEach(replica::addEntries);
    replicas.add(replica);
    return replica;
  }

  private static EntryEvidence.Builder damaged(long index, long term, EntryKind kind) {
    Entry entry =
        Entry.seal(
            GROUP, new EntryId(term, index), new EntryDraft(kind, 10 * index, 0, new byte[0]));
    return headerless(index).setTerm(term).setHeader(EntryCopies.encode(entry.header()));
  }

  private static EntryEvidence.Builder damaged(long index) {
    return damaged(index, 2, EntryKind.DATA);
  }

  private static EntryEvidence.Builder headerless(long index) {
    return EntryEvidence.newBuilder().setIndex(index);
  }

  private static EntryEvidence.Builder intact(long index, long term) {
    return damaged(index, term, EntryKind.DATA).setReadable(true).setFirstOffset(10 * index - 10);
  }

  private Decision<LossPlan> plan(Long... indexes) {
    SortedMap<Integer, ReplicaEvidence> evidence = new TreeMap<>();
    replicas.forEach(replica -> evidence.put(evidence.size() + 1, replica.build()));
    return new LossPlanner(TopicPartition.newBuilder().setTopic("orders").build(), GROUP, evidence)
        .plan(List.of(indexes));
  }

  @Test
  void anEntryThatOneReplicaReadsIsKept() {
    replica(damaged(5), damaged(6));
    replica(intact(5, 2), damaged(6));

    LossPlan plan = plan(5L, 6L).value();

    assertThat(plan.readable()).isEqualTo(1);
    assertThat(plan.writes().get(1)).extracting(Entry::index).containsExactly(6L);
  }

  @Test
  void anUncommittedEntryOfAnotherTermIsNoCopyAndIsNotReplaced() {
    replica(intact(5, 3));
    replica(damaged(5)).setCommitIndex(5);

    assertThat(plan(5L).value().writes()).containsOnlyKeys(2);
  }

  @Test
  void theLastEntryThatAStateIncludesCarriesIt() {
    replica(damaged(5), damaged(6), damaged(7)).setStateIndex(6);
    replica(damaged(5)).setStateIndex(9).setHeld(true);

    assertThat(plan(5L, 6L, 7L).value().writes().get(1))
        .map(entry -> StandIn.of(entry).carrierIndex())
        .containsExactly(6L, 6L, 0L);
  }

  @Test
  void aConfirmationOutlivesWritesButNotTheLossOfTheState() {
    ReplicaEvidence.Builder only = replica(damaged(5));
    LongFunction<String> confirmAt =
        stateIndex -> {
          only.setStateIndex(stateIndex);
          return plan(5L).value().describe(GROUP, List.of()).getConfirm();
        };

    assertThat(confirmAt.apply(6)).isEqualTo(confirmAt.apply(7)).isNotEqualTo(confirmAt.apply(4));
  }

  @Test
  void guessedTermsAgreeWithTheCheckpoint() {
    replica(intact(4, 1), headerless(5), headerless(6), intact(7, 3)).setStateIndex(5);

    LossPlan plan = plan(5L, 6L).value();

    assertThat(plan.writes().get(1)).extracting(Entry::term).containsExactly(2L, 3L);
    assertThat(plan.describe(GROUP, List.of()).getRecords()).isEqualTo(20);
  }

  @Test
  void aLeadersFirstEntryAndTheConfigurationAreMadeAgain() {
    replica(damaged(5, 2, EntryKind.NOOP), damaged(6, 2, EntryKind.CONFIG)).setConfigIndex(6);

    assertThat(plan(5L, 6L).value().writes().get(1))
        .extracting(Entry::kind)
        .containsExactly(EntryKind.NOOP, EntryKind.CONFIG);
  }

  @Test
  void onlyALearnerMayMissAnEarlierConfiguration() {
    replica(damaged(5, 2, EntryKind.CONFIG))
        .setConfigIndex(6)
        .setConfig(
            ByteString.copyFrom(
                GroupConfigCodec.encode(new GroupConfig(List.of(1, 2), List.of(), List.of(3)))));
    ReplicaEvidence.Builder behind = replica(intact(4, 2)).setReplicaId(2);

    assertThat(plan(5L).error().message()).contains("broker 2 has missed");

    behind.setReplicaId(3);
    assertThat(plan(5L).value().writes()).containsOnlyKeys(1);
  }

  @Test
  void aStandInThatWouldCostMoreThanItsEntryIsRefused() {
    replica(
            damaged(4),
            damaged(5, 2, EntryKind.CONTROL),
            damaged(6, 2, EntryKind.CONFIG),
            headerless(7))
        .setStateIndex(4)
        .clearState()
        .setSegmentsChanged(true);

    assertThat(plan(4L).error().message()).contains("too large");
    assertThat(plan(5L).error().message()).contains("segments");
    assertThat(plan(6L).error().message()).contains("members");
    assertThat(plan(7L).error().message()).contains("ends the log");
  }
}
