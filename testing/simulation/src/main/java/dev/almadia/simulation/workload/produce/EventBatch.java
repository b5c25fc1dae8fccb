// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.codec.Codecs;
import dev.almadia.history.Outcome;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send events; a resend is a new batch. The history has one operation per event,
 * because some of them may already be anywhere in the log.
 */
final class EventBatch implements ClientBatch {
  private static final double TWIN_SHARE = 0.1;

  private final Caller caller;
  private final KnownTopic topic;
  private final InFlightBatch.Plan plan;
  private final List<Event> events;
  private final Codec codec;

  /** By number of the event; null once it is known what became of it. */
  private final List<Recorder.@Nullable Begun<Produce>> open = new ArrayList<>();

  private EventBatch(
      Caller caller, KnownTopic topic, InFlightBatch.Plan plan, List<Event> events, Codec codec) {
    this.caller = caller;
    this.topic = topic;
    this.plan = plan;
    this.events = events;
    this.codec = codec;
  }

  /**
   * A batch that begins now.
   *
   * @param events all of one partition if the client names it; not to be changed any more
   * @param codec how they are compressed, CODEC_UNSPECIFIED if they are not
   */
  static EventBatch begin(
      Caller caller, KnownTopic topic, InFlightBatch.Plan plan, List<Event> events, Codec codec) {
    EventBatch made = new EventBatch(caller, topic, plan, events, codec);
    events.forEach(event -> made.open.add(made.record(event)));
    topic.writeBegins();
    return made;
  }

  private Recorder.Begun<Produce> record(Event event) {
    return caller
        .world()
        .recorder()
        .begin(
            caller.client(),
            plan.session(),
            call ->
                Produce.begun(
                    call,
                    topic.partition(event.partition()),
                    List.of(event.value()),
                    sending(Produce.Durability.SYNCED)));
  }

  private static Produce.Sending sending(Produce.Durability durability) {
    return new Produce.Sending(durability, 1, false, Produce.Copies.ONE_IN_WINDOW);
  }

  @Override
  public KnownTopic topic() {
    return topic;
  }

  @Override
  public @Nullable Integer namedPartition() {
    return plan.choice() == InFlightBatch.Choice.NAMED ? events.get(0).partition() : null;
  }

  @Override
  public long firstSequence() {
    return 0;
  }

  @Override
  public RecordBatch batch() {
    RecordSet.Builder records = RecordSet.newBuilder();
    events.forEach(event -> records.addRecords(event.record()));
    RecordBatch.Builder batch = RecordBatch.newBuilder().setRecordCount(events.size());
    if (codec == Codec.CODEC_UNSPECIFIED) {
      return batch.setRecords(records).build();
    }
    byte[] plain = records.build().toByteArray();
    byte[] data = Codecs.compress(codec, plain, 0, plain.length);
    return batch
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(codec)
                .setData(UnsafeByteOperations.unsafeWrap(data))
                .setRecordCount(events.size())
                .setUncompressedBytes(plain.length))
        .build();
  }

  @Override
  public @Nullable CallError answered(List<PartitionResult> results, String where) {
    CallError problem = null;
    for (PartitionResult result : results) {
      List<Integer> numbers = numbersOf(result);
      if (!fits(result, numbers)) {
        caller
            .world()
            .responseChecks()
            .wrong("a result is of records that were sent", where + ": " + result + " of " + this);
        return problem;
      }
      if (result.hasFailure()) {
        CallError failure = caller.world().responseChecks().failureOf(result, where);
        numbers.forEach(number -> failed(number, failure, failure.outcome()));
        problem = failure;
      } else {
        applied(numbers, result);
      }
    }
    if (open.stream().anyMatch(begun -> begun != null)) {
      caller
          .world()
          .responseChecks()
          .wrong("each record has a result", where + ": not all of " + this);
    }
    return problem;
  }

  /** Which events a result is about; all if it names none. */
  private List<Integer> numbersOf(PartitionResult result) {
    if (result.getRecordIndexesCount() > 0) {
      return result.getRecordIndexesList();
    }
    List<Integer> all = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      all.add(i);
    }
    return all;
  }

  private boolean fits(PartitionResult result, List<Integer> numbers) {
    int offsets = result.getRecordOffsetsCount();
    boolean isDuplicate = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE;
    return result.getRecordCount() == numbers.size()
        && (offsets == 0 || (isDuplicate && offsets == numbers.size()))
        && numbers.stream().allMatch(number -> isOpen(number, result.getPartition()));
  }

  private boolean isOpen(int number, int partition) {
    return number >= 0
        && number < events.size()
        && open.get(number) != null
        && events.get(number).partition() == partition;
  }

  private void applied(List<Integer> numbers, PartitionResult result) {
    for (int i = 0; i < numbers.size(); i++) {
      long offset =
          result.getRecordOffsetsCount() == 0
              ? result.getFirstOffset() + i
              : result.getRecordOffsets(i);
      Produce.Sending sending = sending(InFlightBatch.durabilityOf(result));
      complete(
          numbers.get(i),
          sent ->
              Produce.begun(sent.call(), sent.partition(), sent.values(), sending).applied(offset));
      caller.world().acknowledged(topic.partition(result.getPartition()), offset, 1);
    }
    boolean isDuplicate = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE;
    count(isDuplicate ? "duplicate" : "applied");
  }

  private void count(String outcome) {
    caller.world().counts().add("event " + plan.kind(), outcome);
  }

  private void complete(int number, UnaryOperator<Produce> how) {
    Recorder.Begun<Produce> begun = open.set(number, null);
    if (begun != null) {
      begun.complete(how);
    }
  }

  @Override
  public void failed(CallError problem, Outcome outcome) {
    for (int i = 0; i < events.size(); i++) {
      failed(i, problem, outcome);
    }
    if (problem.isOfLibrary() && outcome != Outcome.NOT_APPLIED) {
      topic.writeIsLoose();
    }
    count(outcome == Outcome.NOT_APPLIED ? "refused" : "unknown");
  }

  private void failed(int number, CallError problem, Outcome outcome) {
    String reason = problem.reason().isEmpty() ? problem.code().name() : problem.reason();
    complete(
        number,
        sent -> outcome == Outcome.NOT_APPLIED ? sent.notApplied(reason) : sent.unknown(reason));
  }

  @Override
  public @Nullable ClientBatch twin() {
    return caller.random().chance(TWIN_SHARE) ? begin(caller, topic, plan, events, codec) : null;
  }

  @Override
  public ClientBatch again() {
    close();
    return begin(caller, topic, plan, events, codec);
  }

  @Override
  public void close() {
    topic.writeEnds();
  }

  @Override
  public String toString() {
    return events.size() + " events for " + topic;
  }
}
