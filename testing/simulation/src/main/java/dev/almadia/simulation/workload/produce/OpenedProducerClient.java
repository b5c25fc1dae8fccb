// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import java.util.List;

/**
 * An idempotent producer with unary calls that opens itself explicitly: at the start or on demand,
 * and sometimes while a batch's outcome is unknown. It sends one batch at a time to any broker
 * until it is acknowledged, and sometimes once more.
 */
public final class OpenedProducerClient implements WorkloadClient {

  private static final long OPEN_MILLIS = 5_000;
  private static final long PAUSE_MILLIS_MAX = 600;
  private static final String KIND = "numbered produce";

  /**
   * How it works.
   *
   * @param choice who chooses the partition
   * @param opensFirst else it has epoch 0 until something goes wrong
   * @param reopenShare how often it opens itself again after a failure, before it sends again
   * @param givesUpShare how often it gives up what was not there when it opened again
   * @param onceMoreShare how often it sends again what is acknowledged
   * @param pauseMillis between two batches, on average
   * @param followsRecipe it leaves require_all_parts unset, and resends only as the retry class
   *     says
   */
  public record Style(
      InFlightBatch.Choice choice,
      boolean opensFirst,
      double reopenShare,
      double givesUpShare,
      double onceMoreShare,
      long pauseMillis,
      boolean followsRecipe) {
    public static Style draw(SimRandom random, long pauseMillis) {
      return new Style(
          random.pick(List.of(InFlightBatch.Choice.values())),
          random.chance(0.5),
          random.pick(List.of(0.0, 0.1, 0.5)),
          random.pick(List.of(0.0, 0.5)),
          random.pick(List.of(0.0, 0.1, 0.3)),
          pauseMillis,
          false);
    }

    /**
     * Does what "Resends without duplicates" in docs/api.md says, and nothing else. Where that
     * program would stop, this one starts anew.
     */
    public static Style recipe(long pauseMillis) {
      return new Style(InFlightBatch.Choice.KEYED, true, 0, 0, 0, pauseMillis, true);
    }
  }

  private final Caller caller;
  private final IdempotentProducer producer;
  private final Style style;
  private final Pace pace;

  private boolean busy;

  public OpenedProducerClient(Caller caller, Style style) {
    this.caller = caller;
    this.style = style;
    this.producer = new IdempotentProducer(caller, KIND, style.choice(), style.followsRecipe());
    this.pace = new Pace(caller, style.pauseMillis(), this::produce);
  }

  @Override
  public void start() {
    pace.start();
  }

  @Override
  public void stop() {
    // Each call has a deadline.
  }

  @Override
  public boolean isIdle() {
    return !busy;
  }

  private void produce() {
    KnownTopic topic = caller.world().topics().pick(caller.random());
    if (busy || topic == null) {
      return;
    }
    busy = true;
    SequenceTracker numbering = producer.numbering(topic);
    if (numbering.mustOpen() || (style.opensFirst() && numbering.epoch() == 0)) {
      open(numbering);
    } else {
      next(numbering);
    }
  }

  private void next(SequenceTracker numbering) {
    InFlightBatch batch = producer.newBatch(numbering);
    send(numbering, batch);
  }

  private void send(SequenceTracker numbering, InFlightBatch batch) {
    numbering.sending(batch);
    producer.produce(
        batch,
        numbering.epoch(),
        caller::broker,
        (problem, where) -> {
          if (problem == null) {
            acknowledged(numbering, batch);
          } else {
            failed(numbering, batch, problem, where);
          }
        });
  }

  private void acknowledged(SequenceTracker numbering, InFlightBatch batch) {
    if (caller.random().chance(style.onceMoreShare()) && !caller.world().isStopping()) {
      send(numbering, batch);
    } else {
      batch.close();
      busy = false;
    }
  }

  private void failed(
      SequenceTracker numbering, InFlightBatch batch, CallError problem, String where) {
    numbering.check(problem, false, where);
    boolean fenced = problem.cause().equals("PRODUCER_FENCED");
    boolean goesOn = style.followsRecipe() ? problem.asksForResend() : problem.mayPass() || fenced;
    if (caller.world().isStopping() || !goesOn) {
      numbering.abandon();
      busy = false;
    } else if (fenced || caller.random().chance(style.reopenShare())) {
      later(() -> open(numbering));
    } else {
      later(() -> send(numbering, batch));
    }
  }

  private void later(Runnable step) {
    caller.process().afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), step);
  }

  private void open(SequenceTracker numbering) {
    Caller.Ask ask = new Caller.Ask("OpenProducer", caller.broker(), OPEN_MILLIS, false);
    OpenProducerRequest request =
        OpenProducerRequest.newBuilder()
            .setTopic(numbering.topic().name())
            .setProducerId(producer.id)
            .build();
    caller.<ProducerServiceGrpc.ProducerServiceStub, OpenProducerResponse>call(
        ask,
        ProducerServiceGrpc::newStub,
        (stub, out) -> stub.openProducer(request, out),
        response -> opened(numbering, response, caller.where(ask.method(), ask.broker())),
        problem -> {
          numbering.openingLost();
          if (caller.world().isStopping()
              || !(problem.mayPass() || problem.is("PRODUCER_FENCED"))) {
            numbering.abandon();
            busy = false;
          } else {
            later(() -> open(numbering));
          }
        });
  }

  private void opened(SequenceTracker numbering, OpenProducerResponse response, String where) {
    if (response.getTopicId() != numbering.topic().topicId()) {
      numbering.abandon();
      busy = false;
      return;
    }
    boolean givesUp = caller.world().isStopping() || caller.random().chance(style.givesUpShare());
    List<InFlightBatch> again =
        numbering.opened(response.getProducerEpoch(), response.getPositionsList(), givesUp, where);
    if (!again.isEmpty()) {
      send(numbering, again.get(0));
    } else if (caller.world().isStopping()) {
      busy = false;
    } else {
      next(numbering);
    }
  }
}
