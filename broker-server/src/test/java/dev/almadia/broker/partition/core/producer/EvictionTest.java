// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.ProducerDeletion;
import dev.almadia.internal.v1.StateEviction;
import dev.almadia.internal.v1.StateOwners;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EvictionTest {
  private final PartitionMachine machine = new PartitionMachine(view -> {}, () -> true);
  private final PartitionProducers producers = machine.producers();
  private long index;

  @Test
  void namedRecentPendingAndJustOpenedProducersAreNotIdle() {
    producers.dateOpeningsBy(() -> 9);
    producers.applyOpening(1, "~unused", 1, 1);
    List.of("named", "~old", "kafka:1", "kafka:2").forEach(id -> write(id, 10));
    List.of("~recent", "kafka:3").forEach(id -> write(id, 11));
    producers.dateOpeningsBy(() -> 12);
    producers.applyOpening(1, "~opened", 1, 1);
    producers.appended(stamp("kafka:2"), 99, 12);

    assertThat(producers.idle(10)).containsExactly("~unused", "~old", "kafka:1");
    assertThat(producers.oldestUseMs()).isEqualTo(9);
  }

  @Test
  void aDeletionForgetsOnlyNamedProducersAndRemembersTheirHighestEpoch() {
    producers.applyOpening(1, "gone", 7, 1);
    List.of("kept", "~a", "kafka:1").forEach(id -> write(id, 1));

    delete("gone", "~a", "kafka:1", "unknown");

    PartitionProducers copy = restored().producers();
    assertThat(List.of("gone", "kept", "~a", "kafka:1"))
        .filteredOn(copy::has)
        .containsExactly("kept", "~a", "kafka:1");
    assertThat(copy.deletedEpoch("gone")).isEqualTo(7);
    assertThat(copy.deletedEpoch("kept")).isZero();
    assertThat(copy.deletedEpoch("~new")).isZero();
  }

  @Test
  void aDeletedNameLeavesTheSealsOfAGrownTopic() {
    for (String id : List.of("gone", "kept")) {
      var routed = new ProducerStamp(id, 1, true, 1, List.of(new SequenceRange(1, 5, 5)));
      producers.apply(1, routed, 0, 1);
    }
    apply(PartitionControl.newBuilder().setSeal(1));

    delete("gone");

    assertThat(machine.seals().of(1).getLastSequencesMap()).containsOnlyKeys("kept");
  }

  @Test
  void aWriteThatIsAppliedAfterItsProducersDeletionDoesNotRaiseTheLimit() {
    write("a", 1);
    ProducerStamp late = stamp("a");
    assertThat(producers.validateOpening(1, "b", 1, 1, 1)).isInstanceOf(Verdict.Refused.class);
    producers.appended(late, 9, 2);

    delete("a");
    producers.apply(1, late, 9, 2);

    assertThat(producers.validateOpening(1, "b", 1, 1, 1)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void anIdleNameTakesFewerThanAHundredBytes() {
    for (int file = 0; file < 10_000; file++) {
      String name = "import-sales-%06d.csv".formatted(file);
      producers.applyOpening(1, name, 1, 1L << 59);
      write(name, 1_800_000_000_000L);
    }

    assertThat(machine.producerBytes()).isBetween(400_000L, 700_000L);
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
  void theLimitOfKafkaProducersHoldsUntilAnEntryLiftsIt() {
    writeKafka(0, 1_001, 1);
    assertThat(producers.has("kafka:0")).isFalse();
    assertThat(producers.nearsKafkaLimit()).isTrue();

    evict(StateEviction.newBuilder().setLiftsKafkaLimit(true));
    machine.restore(machine.checkpoint());
    writeKafka(1_001, 3_000, 1);

    assertThat(producers.size()).isEqualTo(2_999);
    assertThat(producers.nearsKafkaLimit()).isFalse();
    assertThat(producers.growthBytes("kafka:3000")).isPositive();
  }

  @Test
  void transientProducersKeepTheirLimit() {
    evict(StateEviction.newBuilder().setLiftsKafkaLimit(true));

    IntStream.range(0, 1_200).forEach(number -> write("~" + number, 1));

    assertThat(producers.size()).isEqualTo(1_000);
  }

  @Test
  void onlyIdleKafkaProducersBeyondTheNewestThousandExpire() {
    evict(StateEviction.newBuilder().setLiftsKafkaLimit(true));
    writeKafka(0, 2, 10);
    writeKafka(2, 1_003, 20);

    assertThat(producers.oldestExpirableUseMs()).isEqualTo(10);
    assertThat(producers.expired(19)).containsExactly("kafka:0", "kafka:1");
    assertThat(producers.expired(99)).containsExactly("kafka:0", "kafka:1", "kafka:2");

    evict(StateEviction.newBuilder().addAllProducerIds(producers.expired(99)));
    assertThat(producers.oldestExpirableUseMs()).isEqualTo(Long.MAX_VALUE);
    assertThat(producers.evictableBytes()).isEqualTo(restored().producers().evictableBytes());
  }

  @Test
  void evictionsAndDescriptionsOfManyKafkaProducersAreBounded() {
    evict(StateEviction.newBuilder().setLiftsKafkaLimit(true));
    writeKafka(0, 25_000, 1);

    assertThat(producers.idle(1)).hasSize(20_000).startsWith("kafka:0");
    assertThat(producers.kafka()).hasSize(10_000).containsKey("kafka:24999");
  }

  @Test
  void spareRunsGoAndTheNewestStay() {
    for (int i = 0; i < 20 * 16; i++) {
      write("name-" + i % 16, 1);
    }
    long before = machine.producerBytes();
    assertThat(restored().producers().hasSpareRuns()).isTrue();

    evict(StateEviction.newBuilder().setRunsKept(PartitionProducers.RUNS_KEPT));

    assertThat(machine.producerBytes()).isLessThan(before);
    assertThat(producers.hasSpareRuns()).isFalse();
    assertThat(producers.applied("name-0").offsetOf(new SequenceRange(16, 16, 1))).isPositive();
    assertThat(producers.applied("name-0").offsetOf(new SequenceRange(15, 15, 1))).isEqualTo(-1);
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
        PartitionMachine copy = restored();
        assertThat(producers.evictableBytes()).isEqualTo(copy.producers().evictableBytes());
        // The blocks of names may be cut elsewhere.
        assertThat(machine.producerBytes()).isCloseTo(copy.producerBytes(), withinPercentage(1));
        evict(StateEviction.newBuilder().addAllProducerIds(producers.idle(step - 500)));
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

  private void writeKafka(int fromId, int toId, long timeMs) {
    IntStream.range(fromId, toId).forEach(id -> write(KafkaProducers.nameOf(id), timeMs));
  }

  private void delete(String... ids) {
    var deletion = ProducerDeletion.newBuilder().addAllProducerIds(List.of(ids));
    apply(PartitionControl.newBuilder().setDeletion(deletion));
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
