// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renews and settles the leases of one worker. Thread-safe; calls and callbacks start outside its
 * lock.
 *
 * <p>Each partition has one call in flight, and what comes up meanwhile shares the next. So a
 * renewal never overtakes a settlement, and a partition without a leader delays no other. A
 * settlement is repeated for as long as the worker lives, because leases survive a failover and a
 * late accept counts.
 */
final class HeldLeases {
  /** A lease is renewed after a third of its period, which leaves time for a second broker. */
  private static final int RENEWALS_PER_PERIOD = 3;

  private static final class Lease {
    final Job job;
    final long renewAfterNanos;
    long renewedNanos = System.nanoTime();
    boolean isRenewable = true;

    /** Null while the handler runs. */
    @Nullable Settlement settlement;

    Lease(Job job, int leaseMs) {
      this.job = job;
      this.renewAfterNanos = TimeUnit.MILLISECONDS.toNanos(leaseMs) / RENEWALS_PER_PERIOD;
    }
  }

  private final class Lane {
    final Map<Job, Lease> leases = new LinkedHashMap<>();
    final WorkerRetries retries = new WorkerRetries(clock);
    long notBeforeNanos = System.nanoTime();
    boolean isCalling;
  }

  private record Sent(Lease lease, Settlement settlement, long nanos) {}

  private final QueueClient queue;
  private final TimeoutClock clock;
  private final WorkerLog log;
  private final Runnable onGone;
  private final Map<Integer, Lane> lanes = new HashMap<>();
  private final CallbackQueue callbacks = new CallbackQueue();

  /** {@code onGone} runs once for each job, after the listener has heard the last of it. */
  HeldLeases(QueueClient queue, TimeoutClock clock, WorkerLog log, Runnable onGone) {
    this.queue = queue;
    this.clock = clock;
    this.log = log;
    this.onGone = onGone;
  }

  synchronized void add(Job job, int leaseMs) {
    lanes
        .computeIfAbsent(job.partition(), partition -> new Lane())
        .leases
        .put(job, new Lease(job, leaseMs));
  }

  /** Settles a job, unless it was abandoned. Null means that a transaction has accepted it. */
  void settle(Job job, @Nullable Settlement settlement) {
    Lane lane;
    synchronized (this) {
      lane = lanes.get(job.partition());
      Lease lease = lane == null ? null : lane.leases.get(job);
      if (lane == null || lease == null) {
        return;
      }
      lease.settlement = settlement;
      if (settlement == null) {
        callbacks.add(() -> log.settled(job, SettleAction.SETTLE_ACTION_ACCEPT));
        remove(lane, job);
      }
    }
    send(lane);
    callbacks.run();
  }

  /** Sends the renewals and retries that are due. */
  void tick() {
    List<Lane> all;
    synchronized (this) {
      lanes.values().removeIf(this::maybeRetire);
      all = List.copyOf(lanes.values());
    }
    all.forEach(this::send);
    callbacks.run();
  }

  private boolean maybeRetire(Lane lane) {
    boolean isUnused = lane.leases.isEmpty() && !lane.isCalling;
    if (isUnused) {
      endRetries(lane);
    }
    return isUnused;
  }

  private void endRetries(Lane lane) {
    if (lane.retries.reset()) {
      callbacks.add(() -> log.recovered(lane.retries));
    }
  }

  /** Lets all leases expire, and returns whether there were any. */
  boolean maybeAbandon(AlmadiaException why) {
    boolean hadAny = false;
    synchronized (this) {
      for (Lane lane : lanes.values()) {
        for (Job job : List.copyOf(lane.leases.keySet())) {
          hadAny = true;
          lose(job, why);
          remove(lane, job);
        }
      }
    }
    callbacks.run();
    return hadAny;
  }

  private void send(Lane lane) {
    List<Sent> batch = takeDue(lane);
    if (batch.isEmpty()) {
      return;
    }
    long attemptNanos =
        Math.max(
            AckDeadlines.MIN_NANOS,
            Math.min(QueueClient.ATTEMPT.toNanos(), batch.get(0).lease().renewAfterNanos));
    var unused =
        queue
            .settleOnce(
                batch.stream().map(Sent::settlement).toList(), Duration.ofNanos(attemptNanos))
            .thenAccept(results -> {
              answered(lane, batch, results);
              send(lane);
              callbacks.run();
            });
  }

  private synchronized List<Sent> takeDue(Lane lane) {
    long nowNanos = System.nanoTime();
    List<Sent> batch = new ArrayList<>();
    if (lane.isCalling || nowNanos - lane.notBeforeNanos < 0) {
      return batch;
    }
    for (Lease lease : lane.leases.values()) {
      if (lease.settlement != null) {
        batch.add(new Sent(lease, lease.settlement, nowNanos));
      } else if (lease.isRenewable
          && clock.nanosSince(lease.renewedNanos) >= lease.renewAfterNanos) {
        batch.add(new Sent(lease, Settlements.renew(lease.job.lease()), nowNanos));
      }
      if (batch.size() == QueueClient.SETTLEMENTS_MAX) {
        break;
      }
    }
    lane.isCalling = !batch.isEmpty();
    return batch;
  }

  private synchronized void answered(Lane lane, List<Sent> batch, List<SettleResult> results) {
    lane.isCalling = false;
    AlmadiaException passing = null;
    for (int i = 0; i < batch.size(); i++) {
      SettleResult result = results.get(i);
      AlmadiaException failure = result.hasFailure() ? Settlements.failureOf(result) : null;
      if (failure != null && lane.retries.mayRepeat(failure)) {
        passing = failure;
      } else if (lane.leases.containsKey(batch.get(i).lease().job)) {
        conclude(lane, batch.get(i), failure);
      }
    }
    if (passing != null) {
      backOff(lane, passing);
    } else {
      endRetries(lane);
    }
  }

  private void backOff(Lane lane, AlmadiaException failure) {
    lane.notBeforeNanos =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(lane.retries.pauseMs(failure));
    if (lane.retries.isToReport(failure)) {
      callbacks.add(() -> log.retrying(lane.retries, failure));
    }
  }

  private void conclude(Lane lane, Sent sent, @Nullable AlmadiaException failure) {
    Job job = sent.lease().job;
    SettleAction action = sent.settlement().getAction();
    if (action == SettleAction.SETTLE_ACTION_RENEW) {
      sent.lease().renewedNanos = sent.nanos();
      sent.lease().isRenewable = failure == null;
      // The job's own transaction may hold the record, or have finished it.
      if (failure != null && !job.isCommitting()) {
        lose(job, failure);
      }
      return;
    }
    if (failure == null) {
      callbacks.add(() -> log.settled(job, action));
    } else {
      lose(job, failure);
    }
    remove(lane, job);
  }

  private void lose(Job job, AlmadiaException why) {
    if (job.loseLease()) {
      callbacks.add(() -> log.leaseLost(job, why));
    }
  }

  private void remove(Lane lane, Job job) {
    lane.leases.remove(job);
    callbacks.add(onGone);
  }
}
