// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerStamp;
import dev.almadia.broker.partition.core.producer.ProducerStamps;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.SequenceRange;
import dev.almadia.broker.partition.core.producer.Verdict;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.Originals;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Interleaves copies of merged writes, whose duplicates are removed between two validations. The
 * twin takes each batch once, and searches its whole log for each id.
 */
class NumberedIdsTwinTest {
  private static final int PRODUCERS = 3;
  private static final int BATCHES = 12;
  private static final long TERM = 1;
  private static final AppendValidator.Limits LIMITS =
      new AppendValidator.Limits(
          10, new IdWindows.Window(new DedupSetting(1, 3_600_000), Long.MAX_VALUE, 10_000, false));

  /** A client's batch. Texts that begin with - have no id, and those with ^ are known elsewhere. */
  private record Batch(List<String> texts, ProducerWrite.Part part) {}

  /** A write of some of a producer's batches, from the first one on. */
  private record Copy(int producer, int first, ProducerWrite write, ProducedBatch records) {}

  @Test
  @Tag("integration")
  void theLogHasEachBatchOnceAndWithoutKnownIds() throws Exception {
    search(300);
  }

  @Test
  void theLogHasEachBatchOnceAndWithoutKnownIdsForAFewSeeds() throws Exception {
    search(20);
  }

  private void search(int seeds) throws Exception {
    for (int seed = 0; seed < seeds; seed++) {
      new Run(seed).run();
    }
  }

  private static final class Run {
    private final int seed;
    private final Random random;
    private final PartitionMachine leader = new PartitionMachine(view -> {}, () -> true);
    private final List<List<Batch>> batches = new ArrayList<>();
    private final List<String> log = new ArrayList<>();
    private final List<String> twin = new ArrayList<>();
    private final int[] taken = new int[PRODUCERS];

    /** It applies the entries, and is restored from its checkpoint after each. */
    private final PartitionProducers replica = new PartitionProducers();

    Run(int seed) {
      this.seed = seed;
      this.random = new Random(seed);
      for (int producer = 0; producer < PRODUCERS; producer++) {
        batches.add(drawBatches(producer));
      }
    }

    private List<Batch> drawBatches(int producer) {
      List<Batch> all = new ArrayList<>();
      long last = 0;
      for (int batch = 0; batch < BATCHES; batch++) {
        List<String> texts = new ArrayList<>();
        List<Integer> elsewhere = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
          int kind = random.nextInt(8);
          if (kind == 0) {
            elsewhere.add(texts.size());
          }
          texts.add(
              kind == 0
                  ? "^"
                  : kind < 3 ? "-" + producer + "." + batch + "." + i : "i" + random.nextInt(40));
        }
        long gap = isRouted(producer) ? random.nextInt(3) : 0;
        var range = new SequenceRange(last + 1, last + gap + texts.size(), texts.size());
        all.add(new Batch(texts, new ProducerWrite.Part(range, last, elsewhere)));
        last = range.lastSequence();
      }
      return all;
    }

    private static boolean isRouted(int producer) {
      return producer % 2 == 0;
    }

    void run() throws InvalidProtocolBufferException {
      List<Copy> inFlight = new ArrayList<>();
      for (int step = 0; step < 150; step++) {
        if (inFlight.isEmpty() || random.nextInt(3) == 0) {
          int producer = random.nextInt(PRODUCERS);
          int first = Math.max(0, Math.min(BATCHES - 1, taken[producer] - random.nextInt(3)));
          inFlight.add(copyOf(producer, first, Math.min(BATCHES, first + 1 + random.nextInt(4))));
        } else {
          validate(inFlight.remove(random.nextInt(inFlight.size())), inFlight);
          assertThat(log).as("seed %d", seed).isEqualTo(twin);
        }
      }
    }

    private Copy copyOf(int producer, int first, int end) {
      List<Batch> merged = batches.get(producer).subList(first, end);
      RecordSet.Builder set = RecordSet.newBuilder();
      for (String text : merged.stream().flatMap(batch -> batch.texts().stream()).toList()) {
        ByteString bytes = ByteString.copyFromUtf8(text);
        set.addRecords(
            Record.newBuilder()
                .setValue(bytes)
                .setRecordId(text.startsWith("-") ? ByteString.EMPTY : bytes));
      }
      ByteSlice bytes = ByteSlice.of(set.build().toByteArray());
      var records =
          new ProducedBatch(
              bytes,
              set.getRecordsCount(),
              bytes.crc32c(),
              Long.MIN_VALUE,
              true,
              RecordForm.PLAIN,
              RecordIds.NOT_READ);
      var write =
          new ProducerWrite(
              "p" + producer,
              0,
              isRouted(producer),
              isRouted(producer) ? 1 : 0,
              merged.stream().map(Batch::part).toList());
      return new Copy(producer, first, write, records.withIds());
    }

    private void validate(Copy copy, List<Copy> inFlight) throws InvalidProtocolBufferException {
      var conditions = new AppendConditions(copy.write(), AppendConditions.ANY);
      // Only a refusal would need the topic.
      var validator = new AppendValidator(new Append(null, 0, copy.records(), conditions), LIMITS);
      var at = new Proposal.Place(TERM, log.size(), 0, 1_000, GroupConfig.UNKNOWN, 0);
      if (validator.mayAppend(at, leader)) {
        apply(copy, validator.append(at).producer());
        ByteSlice stored = validator.batch().records();
        RecordSet.parseFrom(ByteString.copyFrom(stored.array(), stored.offset(), stored.length()))
            .getRecordsList()
            .forEach(record -> log.add(record.getValue().toStringUtf8()));
      } else if (validator.isSkipped()) {
        apply(copy, validator.skipSequences(at));
      } else if (validator.originals() != null) {
        Originals found = validator.originals();
        inFlight.add(
            new Copy(
                copy.producer(),
                copy.first(),
                copy.write().without(found),
                copy.records().only(found.newRecords())));
      } else {
        assertThat(copy.first() + copy.write().parts().size())
            .isLessThanOrEqualTo(taken[copy.producer()]);
      }
      checkOffsets(copy, validator.duplicateOffsets());
    }

    private void apply(Copy copy, ByteSlice encoded) {
      ProducerStamp stamp = ProducerStamps.decode(encoded);
      replica.apply(TERM + 1, stamp, log.size(), 1_000);
      replica.restore(replica.checkpoint());
      for (int producer = copy.producer();
          taken[producer] < copy.first() + copy.write().parts().size();
          taken[producer]++) {
        for (String text : batches.get(producer).get(taken[producer]).texts()) {
          if (!text.equals("^") && !twin.contains(text)) {
            twin.add(text);
          }
        }
      }
      ProducerWrite resend = copyOf(copy.producer(), 0, taken[copy.producer()]).write();
      Verdict verdict = replica.validate(TERM, resend, PRODUCERS);
      assertThat(verdict)
          .isInstanceOf(Verdict.Duplicate.class)
          .isEqualTo(leader.producers().validate(TERM, resend, PRODUCERS));
    }

    /** A resend that gets an offset has all its records there. */
    private void checkOffsets(Copy copy, List<Long> offsets) {
      for (int part = 0; part < offsets.size(); part++) {
        int offset = offsets.get(part).intValue();
        List<String> texts = batches.get(copy.producer()).get(copy.first() + part).texts();
        if (offset >= 0) {
          assertThat(log.subList(offset, offset + texts.size()))
              .as("seed %d", seed)
              .isEqualTo(texts);
        }
      }
    }
  }
}
