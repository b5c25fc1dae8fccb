// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Murmur2;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Value;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.Durability;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.WriteOutcome;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A batch in flight, from the first attempt to its final outcome. The history has one operation per
 * partition, because each partition's part is atomic and the batch is not.
 */
public final class InFlightBatch implements ClientBatch {
  public enum Choice {
    /** The client names it. */
    NAMED,
    /** The keys of the records. */
    KEYED,
    /** The broker: records have no key. */
    BROKER
  }

  /**
   * Describes how a batch is sent.
   *
   * @param kind for the counts
   * @param choice who chooses the partition
   * @param partition the one that the client names, if it does
   * @param session of the history
   * @param inOrder see {@link Produce.Sending}
   * @param numbers if the producer names itself and numbers its records
   */
  public record Plan(
      String kind,
      Choice choice,
      int partition,
      long session,
      boolean inOrder,
      @Nullable Numbers numbers) {}

  /**
   * How a batch is numbered. All of it is sent each time, also what is applied already.
   *
   * @param producerId the producer's name for itself
   * @param firstSequence of the first record
   */
  public record Numbers(String producerId, long firstSequence) {}

  /** Holds the records for one partition. */
  private static final class Part {
    private final List<Value> values = new ArrayList<>();
    private final List<Integer> indexes = new ArrayList<>();
    private Recorder.@Nullable Begun<Produce> begun;
    private int copiesMax;
    private String reason = "";
    private boolean done;
    private boolean refused;
    private long lastSequence;
    private long offset = Produce.NO_OFFSET;
  }

  /** A record and where it belongs. */
  private record Item(Record record, Part part) {}

  private final ClientWorld world;
  private final KnownTopic topic;
  private final Plan plan;
  private final List<Item> items = new ArrayList<>();

  /** By partition; the one key is {@link PartitionId#UNKNOWN} if the broker chooses. */
  private final SortedMap<Integer, Part> parts = new TreeMap<>();

  private boolean fenced;
  private boolean closed;

  private InFlightBatch(ClientWorld world, KnownTopic topic, Plan plan) {
    this.world = world;
    this.topic = topic;
    this.plan = plan;
  }

  /** Batches of new records, sent until they are acknowledged or given up. */
  public static BatchSource source(Caller caller) {
    RecordMaker maker = new RecordMaker(caller.process(), caller.client());
    return (topic, plan) -> begin(caller, maker, topic, plan);
  }

  /** A new batch, which begins now. */
  public static InFlightBatch begin(Caller caller, RecordMaker maker, KnownTopic topic, Plan plan) {
    InFlightBatch made = new InFlightBatch(caller.world(), topic, plan);
    int count = maker.count();
    for (int i = 0; i < count; i++) {
      made.add(maker);
    }
    made.parts.forEach((number, part) -> made.record(caller.client(), number, part));
    topic.writeBegins();
    return made;
  }

  private void add(RecordMaker maker) {
    Value value = maker.next(topic);
    Record.Builder record = maker.record(value, topic);
    int number =
        switch (plan.choice()) {
          case NAMED -> plan.partition();
          case KEYED -> {
            ByteString key = maker.key();
            record.setKey(key);
            yield Murmur2.partition(key.toByteArray(), 0, key.size(), topic.partitions());
          }
          case BROKER -> keylessPartition();
        };
    Part part = parts.get(number);
    if (part == null) {
      part = new Part();
      parts.put(number, part);
    }
    part.values.add(value);
    if (plan.numbers() != null) {
      part.lastSequence = plan.numbers().firstSequence() + items.size();
    }
    items.add(new Item(record.build(), part));
  }

  /** Where the broker puts records without a key: anywhere, or where the producer's name says. */
  private int keylessPartition() {
    Numbers numbers = plan.numbers();
    if (numbers == null) {
      return PartitionId.UNKNOWN;
    }
    byte[] name = numbers.producerId().getBytes(StandardCharsets.UTF_8);
    return Murmur2.partition(name, 0, name.length, topic.partitions());
  }

  private void record(int client, int number, Part part) {
    Produce.Sending sending =
        new Produce.Sending(Produce.Durability.SYNCED, 1, plan.inOrder(), copies());
    part.begun =
        world
            .recorder()
            .begin(
                client,
                plan.session(),
                call -> Produce.begun(call, topic.partition(number), part.values, sending));
  }

  private Produce.Copies copies() {
    return plan.numbers() == null ? Produce.Copies.AS_SENT : Produce.Copies.ONE;
  }

  @Override
  public KnownTopic topic() {
    return topic;
  }

  @Override
  public @Nullable Integer namedPartition() {
    return plan.choice() == Choice.NAMED ? plan.partition() : null;
  }

  @Override
  public long firstSequence() {
    Numbers numbers = plan.numbers();
    return numbers == null ? 0 : numbers.firstSequence();
  }

  public long lastSequence() {
    return firstSequence() + items.size() - 1;
  }

  @Override
  public RecordBatch batch() {
    RecordSet.Builder records = RecordSet.newBuilder();
    parts.values().forEach(part -> part.indexes.clear());
    for (Item item : items) {
      if (!item.part().done || plan.numbers() != null) {
        item.part().indexes.add(records.getRecordsCount());
        records.addRecords(item.record());
      }
    }
    return RecordBatch.newBuilder()
        .setRecords(records)
        .setRecordCount(records.getRecordsCount())
        .build();
  }

  /** Whether all of it is known to be applied, or given up. */
  boolean isDone() {
    return parts.values().stream().allMatch(part -> part.done);
  }

  @Override
  public @Nullable CallError answered(List<PartitionResult> results, String where) {
    CallError problem = null;
    int before = -1;
    int open = 0;
    for (Part part : parts.values()) {
      open += isSent(part) ? 1 : 0;
    }
    for (PartitionResult result : results) {
      Part part = parts.get(placeOf(result));
      if (part == null || !isSent(part) || result.getPartition() <= before || !fits(part, result)) {
        wrongPart(result, where);
        return problem;
      }
      before = result.getPartition();
      open--;
      if (isThere(result)) {
        applied(part, result, where);
      } else {
        CallError failure = world.responseChecks().failureOf(result, where);
        attemptFailed(part, failure, failure.outcome());
        problem = failure;
      }
    }
    if (open != 0) {
      world.responseChecks().wrong("each part has a result", where + ": " + open + " have none");
    }
    return problem;
  }

  private boolean isSent(Part part) {
    return !part.done || plan.numbers() != null;
  }

  private int placeOf(PartitionResult result) {
    boolean anywhere = plan.choice() == Choice.BROKER && plan.numbers() == null;
    return anywhere ? PartitionId.UNKNOWN : result.getPartition();
  }

  private boolean isThere(PartitionResult result) {
    return result.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED
        || (result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE && plan.numbers() != null);
  }

  private void wrongPart(PartitionResult result, String where) {
    world
        .responseChecks()
        .wrong(
            "a result is of a part that was sent",
            where
                + ": partition "
                + result.getPartition()
                + ", "
                + result.getRecordCount()
                + " records, to "
                + topic);
  }

  private boolean fits(Part part, PartitionResult result) {
    boolean named = plan.choice() == Choice.NAMED;
    return result.getPartition() >= 0
        && result.getPartition() < topic.partitions()
        && result.getRecordCount() == part.values.size()
        && (!isThere(result) || result.getLastSequence() == part.lastSequence)
        && result.getRecordIndexesList().equals(named ? List.of() : part.indexes);
  }

  /** All that was sent last failed so. */
  public void failed(CallError problem) {
    failed(problem, problem.outcome());
  }

  @Override
  public void failed(CallError problem, Outcome outcome) {
    for (Part part : parts.values()) {
      if (!part.done) {
        attemptFailed(part, problem, outcome);
      }
    }
  }

  private void attemptFailed(Part part, CallError problem, Outcome outcome) {
    if (part.done) {
      return;
    }
    part.reason = problem.reason().isEmpty() ? problem.code().name() : problem.reason();
    if (outcome != Outcome.NOT_APPLIED) {
      part.copiesMax++;
      if (problem.isOfLibrary()) {
        topic.writeIsLoose();
      }
    }
  }

  /** Its number of each partition's last record. */
  SortedMap<Integer, Long> lastSequences() {
    SortedMap<Integer, Long> last = new TreeMap<>();
    parts.forEach((number, part) -> last.put(number, part.lastSequence));
    return last;
  }

  /**
   * The producer was opened again: what the log has of it is told, and no earlier sending of it
   * will ever be applied.
   *
   * @param lastSequences of the producer, by partition
   */
  void settled(SortedMap<Integer, Long> lastSequences, String where) {
    parts.forEach((number, part) -> {
      long last = lastSequences.getOrDefault(number, 0L);
      long before = part.lastSequence - (part.values.size() - 1);
      if (part.done) {
        return;
      }
      if (last >= part.lastSequence) {
        complete(part, sent -> sent.applied(Produce.NO_OFFSET), Outcome.APPLIED);
      } else if (last >= before && plan.choice() == Choice.NAMED) {
        world
            .responseChecks()
            .broken("G2", "a part is there as a whole", where + ": " + last + " of " + this);
      } else {
        part.copiesMax = 0;
        part.reason = "PRODUCER_FENCED";
      }
    });
    if (isDone()) {
      close();
    }
  }

  /** Marks the batch as sent by a fenced producer, so none of it may ever be applied. */
  void fence() {
    fenced = true;
  }

  boolean isFenced() {
    return fenced;
  }

  @Override
  public @Nullable ClientBatch twin() {
    return null;
  }

  @Override
  public ClientBatch again() {
    return this;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    for (Part part : parts.values()) {
      if (!part.done) {
        boolean refused = part.copiesMax == 0 || fenced;
        complete(
            part,
            sent ->
                refused
                    ? sent.notApplied(part.reason)
                    : sent.attempts(part.copiesMax).unknown(part.reason),
            refused ? Outcome.NOT_APPLIED : Outcome.UNKNOWN);
      }
    }
    topic.writeEnds();
  }

  private void complete(Part part, UnaryOperator<Produce> how, Outcome outcome) {
    part.done = true;
    part.refused = outcome == Outcome.NOT_APPLIED;
    world.counts().add(plan.kind(), outcome);
    Recorder.Begun<Produce> begun = part.begun;
    if (begun != null) {
      begun.complete(how);
    }
  }

  private void applied(Part part, PartitionResult result, String where) {
    boolean again = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE;
    if (fenced) {
      world
          .responseChecks()
          .broken("G6", "a fenced producer appends nothing", where + ": " + result.getOutcome());
    }
    if (part.done) {
      appliedBefore(part, result, where);
      return;
    }
    boolean numbered = plan.numbers() != null;
    Produce.Sending sending =
        new Produce.Sending(durabilityOf(result), part.copiesMax + 1, plan.inOrder(), copies());
    // Copies of attempts before may be anywhere if the broker chooses: then the place says nothing.
    boolean placed = plan.choice() != Choice.BROKER || part.copiesMax == 0 || numbered;
    boolean told = placed && result.getFirstOffset() >= 0;
    part.offset = result.getFirstOffset();
    complete(
        part,
        produce -> {
          Produce sent =
              Produce.begun(produce.call(), produce.partition(), produce.values(), sending);
          return told
              ? sent.applied(result.getPartition(), result.getFirstOffset())
              : sent.applied(Produce.NO_OFFSET);
        },
        Outcome.APPLIED);
    if (again) {
      world.counts().add(plan.kind(), "duplicate");
    }
    if (result.getFirstOffset() >= 0) {
      world.acknowledged(
          topic.partition(result.getPartition()), result.getFirstOffset(), result.getRecordCount());
    }
  }

  static Produce.Durability durabilityOf(PartitionResult result) {
    return result.getDurability() == Durability.DURABILITY_QUORUM_BUFFERED
        ? Produce.Durability.BUFFERED
        : Produce.Durability.SYNCED;
  }

  private void appliedBefore(Part part, PartitionResult result, String where) {
    world.counts().add(plan.kind(), "duplicate");
    boolean elsewhere =
        part.offset >= 0 && result.getFirstOffset() >= 0 && part.offset != result.getFirstOffset();
    if (elsewhere) {
      String offsets = part.offset + ", then " + result.getFirstOffset();
      world
          .responseChecks()
          .broken("G6", "a record that is there stays the only one", where + ": " + offsets);
    }
    if (part.refused) {
      world.responseChecks().broken("G7", "what is not applied never will be", where + ": " + this);
    }
  }

  @Override
  public String toString() {
    return items.size() + " records from " + firstSequence() + " for " + topic;
  }
}
