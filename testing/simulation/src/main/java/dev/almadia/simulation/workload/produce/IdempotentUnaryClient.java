// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer with unary calls and one batch in flight. It resends to any broker until
 * the batch is acknowledged, sometimes twice concurrently, sometimes once more afterwards. Each
 * record must be stored once, in sequence order.
 */
public final class IdempotentUnaryClient implements WorkloadClient {

  private static final long PAUSE_MILLIS_MAX = 600;
  private static final String KIND = "numbered produce";

  /**
   * How it works.
   *
   * @param choice who chooses the partition
   * @param twiceShare how often it sends a batch over two brokers at once
   * @param onceMoreShare how often it sends again what is acknowledged
   * @param pauseMillis between two batches, on average
   */
  public record Style(
      InFlightBatch.Choice choice, double twiceShare, double onceMoreShare, long pauseMillis) {
    public static Style draw(SimRandom random, long pauseMillis) {
      return new Style(
          random.pick(List.of(InFlightBatch.Choice.values())),
          random.pick(List.of(0.0, 0.1, 0.5)),
          random.pick(List.of(0.0, 0.1, 0.3)),
          pauseMillis);
    }
  }

  private final Caller caller;
  private final IdempotentProducer producer;
  private final Style style;
  private final Pace pace;

  private int underWay;

  private boolean waiting;

  public IdempotentUnaryClient(Caller caller, Style style) {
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
    // Each call has a deadline.
  }

  @Override
  public boolean isIdle() {
    return underWay == 0 && !waiting;
  }

  private void produce() {
    KnownTopic topic = caller.world().topics().pick(caller.random());
    if (!isIdle() || topic == null) {
      return;
    }
    SequenceTracker numbering = producer.numbering(topic);
    if (!numbering.mustOpen()) {
      send(numbering, producer.newBatch(numbering));
    }
  }

  private void send(SequenceTracker numbering, InFlightBatch batch) {
    int times = caller.random().chance(style.twiceShare()) ? 2 : 1;
    Sending sending = new Sending(numbering, batch);
    for (int i = 0; i < times; i++) {
      sending.call();
    }
  }

  /** One or two calls with the same batch. */
  private final class Sending {
    private final SequenceTracker numbering;
    private final InFlightBatch batch;
    private int open;

    /** Whether a call was acknowledged. */
    private boolean isThere;

    private boolean isHopeless;

    private Sending(SequenceTracker numbering, InFlightBatch batch) {
      this.numbering = numbering;
      this.batch = batch;
    }

    private void call() {
      open++;
      underWay++;
      producer.produce(batch, 0, open == 1 ? caller::broker : caller::anyBroker, this::answered);
    }

    private void answered(@Nullable CallError problem, String where) {
      open--;
      underWay--;
      if (problem == null) {
        isThere = true;
      } else {
        numbering.check(problem, false, where);
        isHopeless |= !problem.mayPass();
      }
      if (open == 0) {
        ended();
      }
    }

    private void ended() {
      boolean isStopping = caller.world().isStopping();
      if (isThere && !isStopping && caller.random().chance(style.onceMoreShare())) {
        send(numbering, batch);
      } else if (isThere) {
        batch.close();
      } else if (isHopeless || isStopping) {
        giveUp();
      } else {
        waiting = true;
        caller.process().afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), this::sendAgain);
      }
    }

    private void sendAgain() {
      waiting = false;
      if (caller.world().isStopping()) {
        giveUp();
      } else {
        send(numbering, batch);
      }
    }

    private void giveUp() {
      batch.close();
      numbering.lose();
    }
  }
}
