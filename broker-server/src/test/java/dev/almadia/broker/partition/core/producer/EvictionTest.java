// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.StateEviction;
import dev.almadia.internal.v1.StateOwners;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EvictionTest {
  private final PartitionMachine machine = new PartitionMachine(view -> {}, () -> true);
  private final PartitionProducers producers = machine.producers();
  private long index;

  @Test
  void namedRecentPendingAndJustOpenedProducersAreNotIdle() {
    producers.applyOpening(1, "~unused", 1, 1);
    long oldOpenings = producers.openings();
    List.of("named", "~old", "kafka:1", "kafka:2").forEach(id -> write(id, 10));
    List.of("~recent", "kafka:3").forEach(id -> write(id, 11));
    producers.applyOpening(1, "~opened", 1, 1);
    producers.appended(stamp("kafka:2"), 99, 12);

    assertThat(producers.idle(10, oldOpenings)).containsExactly("~unused", "~old", "kafka:1");
  }

  @Test
  void onlyOldSilentTransientProducersAreDisplaced() {
    List.of("named", "kafka:1", "~old", "~pending").forEach(id -> write(id, 10));
    write("~recent", 11);
    List.of("~unused", "~newest").forEach(id -> producers.applyOpening(1, id, 1, 1));
    producers.appended(stamp("~pending"), 99, 12);

    assertThat(producers.displaced(1, 10)).containsExactly("~old", "~unused");
  }

  @Test
  void aCheckpointKeepsTheOwnersAndThatProducersWereEvicted() {
    List<String> all = List.of("named", "~a", "kafka:7");
    all.forEach(id -> write(id, 1));
    apply(PartitionControl.newBuilder().setOwners(StateOwners.newBuilder().setProducers("key:a")));
    evict(StateEviction.newBuilder().addAllProducerIds(all));

    PartitionMachine copy = restored();

    assertThat(all).filteredOn(copy.producers()::has).containsExactly("named");
    assertThat(copy.owners().getProducers()).isEqualTo("key:a");
    assertThat(copy.producers().mayHaveEvictedTransient("~a")).isTrue();
    assertThat(copy.producers().table().mayHaveEvicted("kafka:7")).isTrue();
    assertThat(copy.producers().table().mayHaveEvicted("kafka:8")).isFalse();
  }

  @Test
  void anEvictionBringsAProducerBackToWhatWasAdmitted() {
    long admitted = producers.growthBytes("a");
    for (int i = 0; i < 20; i++) {
      write("a", 1);
    }
    assertThat(machine.producerBytes()).isGreaterThan(admitted);

    evict(StateEviction.newBuilder().setRunsKept(PartitionProducers.RUNS_RESERVED));

    assertThat(machine.producerBytes()).isLessThanOrEqualTo(admitted);
    assertThat(producers.applied("a").offsetOf(new SequenceRange(16, 16, 1))).isPositive();
  }

  @Test
  void theRunningCountEqualsThatOfARestoredCopy() {
    Random random = new Random(1);
    for (int step = 1; step <= 30_000; step++) {
      String id =
          List.of("n", "~", "kafka:").get(random.nextInt(3))
              + random.nextInt(random.nextBoolean() ? 20 : 3000);
      write(id, step);
      if (step % 10_000 == 0) {
        assertThat(machine.producerBytes()).isEqualTo(restored().producerBytes());
        evict(StateEviction.newBuilder().addAllProducerIds(producers.idle(step - 500, 0)));
      }
    }
  }

  @Test
  void anEvictionKeepsOutcomesUntilTheirDeadlinesAndVoidsEarlierConfirmations() {
    TransactionId id = new TransactionId(1L << 60, 2);
    machine.staged().outcomes().commit(id, 1);
    machine.kafka().markers().add(7, 5);
    var sender =
        KafkaTransactionSender.newBuilder()
            .setProducerId(7)
            .setConfirmed(OpenKafkaTransaction.getDefaultInstance());

    evict(StateEviction.newBuilder().setOutcomesTimeMs(id.deadlineMs() - 1).setMarkers(true));
    assertThat(machine.transactionBytes()).isPositive();
    evict(StateEviction.newBuilder().setOutcomesTimeMs(id.deadlineMs()));

    assertThat(machine.transactionBytes()).isZero();
    assertThat(machine.staged().outcomes().isOpen(id)).isFalse();
    assertThat(machine.kafka().markers().isConfirmed(sender.setAskedIndex(4).build())).isFalse();
    assertThat(machine.kafka().markers().isConfirmed(sender.setAskedIndex(5).build())).isTrue();
  }

  private PartitionMachine restored() {
    PartitionMachine copy = new PartitionMachine(view -> {}, () -> true);
    copy.restore(machine.checkpoint());
    return copy;
  }

  private ProducerStamp stamp(String id) {
    long next = producers.applied(id).lastSequence() + 1;
    return new ProducerStamp(id, 1, false, 0, List.of(new SequenceRange(next, next, 1)));
  }

  private void write(String id, long timeMs) {
    producers.apply(1, stamp(id), 2 * ++index, timeMs);
  }

  private void evict(StateEviction.Builder eviction) {
    apply(PartitionControl.newBuilder().setEviction(eviction));
  }

  private void apply(PartitionControl.Builder control) {
    machine.apply(
        Entry.seal(
            1,
            new EntryId(1, ++index),
            new EntryDraft(EntryKind.CONTROL, 0, 0, control.build().toByteArray())));
  }
}
