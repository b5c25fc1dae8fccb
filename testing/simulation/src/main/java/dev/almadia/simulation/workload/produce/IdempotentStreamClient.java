// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.v1.ProduceStreamOpened;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer over ProduceStream. After a failure it opens a new stream, learns its
 * sequences, and resends or abandons the rest. Sometimes the old stream stays open and writes as a
 * zombie; none of those writes may be applied.
 */
public final class IdempotentStreamClient implements WorkloadClient {
  private static final long REOPEN_MILLIS_MAX = 300;
  private static final String KIND = "numbered stream";
  private static final int OLD_STREAMS_MAX = 3;

  /**
   * How it works.
   *
   * @param choice who chooses the partition
   * @param direct sends bursts to the leader of one partition, so that its writes overlap there
   * @param givesUpShare how often it gives up what was not there when it opened again
   * @param rivalShare how often it opens another stream beside the one that it has
   * @param windowBatches batches that it leaves unacknowledged, if the broker allows so many
   * @param streamBatchesMax after so many batches a stream ends in peace
   * @param pauseMillis between two batches, on average
   */
  public record Style(
      InFlightBatch.Choice choice,
      boolean direct,
      double givesUpShare,
      double rivalShare,
      int windowBatches,
      int streamBatchesMax,
      long pauseMillis) {
    public static Style draw(SimRandom random, long pauseMillis) {
      boolean direct = random.chance(0.3);
      return new Style(
          direct ? InFlightBatch.Choice.NAMED : random.pick(List.of(InFlightBatch.Choice.values())),
          direct,
          random.pick(List.of(0.0, 0.2, 0.5)),
          random.pick(List.of(0.0, 0.02, 0.1)),
          direct ? 12 : random.between(1, 12),
          random.between(5, 100),
          pauseMillis);
    }
  }

  private final Caller caller;
  private final IdempotentProducer producer;
  private final Style style;
  private final Pace pace;

  /** These batches are resent first, in order. */
  private final Deque<InFlightBatch> again = new ArrayDeque<>();

  /** Streams that others have taken the place of. */
  private final List<Writer> old = new ArrayList<>();

  private @Nullable Writer writer;
  private @Nullable Writer opening;
  private boolean pausing;

  /** The leader that the last error named; not a broker if there was none. */
  private long leader;

  public IdempotentStreamClient(Caller caller, Style style) {
    this.caller = caller;
    this.style = style;
    this.producer = new IdempotentProducer(caller, KIND, style.choice());
    this.pace = new Pace(caller, style.pauseMillis(), this::produce);
  }

  @Override
  public void start() {
    pace.start();
  }

  @Override
  public void stop() {
    for (Writer one : streams()) {
      one.call.finish();
    }
    leaveIfStopped();
  }

  @Override
  public boolean isIdle() {
    return streams().isEmpty();
  }

  private List<Writer> streams() {
    List<Writer> streams = new ArrayList<>(old);
    Writer present = writer;
    if (present != null) {
      streams.add(present);
    }
    Writer next = opening;
    if (next != null) {
      streams.add(next);
    }
    return streams;
  }

  private void produce() {
    SimRandom random = caller.random();
    Writer present = writer;
    if (present == null) {
      openAny();
    } else if (opening == null && isOver(present)) {
      present.call.finish();
    } else if (opening == null
        && old.size() < OLD_STREAMS_MAX
        && random.chance(style.rivalShare())) {
      open(present.numbering);
    } else if (present.call.hasRoom(style.windowBatches())) {
      int burst = style.direct() && random.chance(0.2) ? style.windowBatches() : 1;
      for (int i = 0; i < burst && present.call.hasRoom(style.windowBatches()); i++) {
        present.send();
      }
    }
    if (!old.isEmpty() && random.chance(0.5)) {
      random.pick(old).writeOn();
    }
  }

  private boolean isOver(Writer present) {
    return present.call.sent() >= style.streamBatchesMax() || !present.topic.isOnlyOne();
  }

  private void openAny() {
    if (opening != null || pausing) {
      return;
    }
    SequenceTracker inDoubt = inDoubt();
    if (inDoubt != null) {
      open(inDoubt);
      return;
    }
    KnownTopic topic = caller.world().topics().pick(caller.random());
    if (topic != null) {
      open(producer.numbering(topic));
    }
  }

  /** Returns sequences that wait for another opening, and abandons those of deleted topics. */
  private @Nullable SequenceTracker inDoubt() {
    for (SequenceTracker one : producer.numberings.values()) {
      if (one.isInDoubt()) {
        if (one.topic().isOpen()) {
          return one;
        }
        one.abandon();
      }
    }
    return null;
  }

  private void open(SequenceTracker numbering) {
    Writer next = new Writer(numbering);
    opening = next;
    if (style.direct()) {
      next.call.openDirect(leader);
    } else {
      next.call.open();
    }
  }

  private void leaveIfStopped() {
    if (caller.world().isStopping() && streams().isEmpty()) {
      again.forEach(InFlightBatch::close);
      again.clear();
      producer.numberings.values().forEach(SequenceTracker::abandon);
    }
  }

  /** One stream with the numbers that it goes by. */
  private final class Writer implements ProduceStreamCall.Listener<InFlightBatch> {
    private final KnownTopic topic;
    private final ProduceStreamCall<InFlightBatch> call;
    private SequenceTracker numbering;
    private boolean fenced;

    private Writer(SequenceTracker numbering) {
      this.numbering = numbering;
      this.topic = numbering.topic();
      this.call = new ProduceStreamCall<>(caller, topic, producer.session, producer.id, this);
    }

    private void send() {
      InFlightBatch waiting = again.poll();
      InFlightBatch batch = waiting == null ? newBatch() : waiting;
      numbering.sending(batch);
      call.send(batch);
    }

    private InFlightBatch newBatch() {
      return style.direct() ? producer.newBatch(numbering, 0) : producer.newBatch(numbering);
    }

    /** Writes like a producer that does not know that it was replaced. */
    private void writeOn() {
      if (call.hasRoom(style.windowBatches())) {
        InFlightBatch batch = newBatch();
        batch.fence();
        call.send(batch);
      }
    }

    @Override
    public void opened(ProduceStreamOpened opened) {
      if (opened.getTopicId() != topic.topicId()) {
        call.cancel("another topic by this name");
        return;
      }
      Writer before = writer;
      if (before != null) {
        before.fenced = true;
        before.numbering = numbering.copy();
        old.add(before);
      }
      writer = this;
      opening = null;
      again.clear();
      again.addAll(
          numbering.opened(
              opened.getProducerEpoch(),
              opened.getPositionsList(),
              caller.random().chance(style.givesUpShare()),
              call.where()));
    }

    @Override
    public void ended(List<InFlightBatch> left, @Nullable CallError problem) {
      if (problem != null && !fenced) {
        numbering.check(problem, opening != null, call.where());
        leader = problem.is("NOT_LEADER") ? problem.number("leader_broker_id") : 0;
      }
      if (fenced) {
        left.stream().filter(InFlightBatch::isFenced).forEach(InFlightBatch::close);
        old.remove(this);
      } else if (opening == this) {
        opening = null;
        numbering.openingLost();
      } else {
        writer = null;
        again.clear();
        if (problem != null && !problem.mayPass() && !problem.is("PRODUCER_FENCED")) {
          numbering.abandon();
        }
      }
      pause();
      leaveIfStopped();
    }

    private void pause() {
      pausing = true;
      long millis = caller.random().between(1, REOPEN_MILLIS_MAX);
      caller.process().afterMillis(millis, () -> pausing = false);
    }
  }
}
