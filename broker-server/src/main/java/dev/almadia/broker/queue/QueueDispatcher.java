// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.v1.ReceiveRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Sends this broker's Receive calls of one queue to the partitions that have work, in arrival
 * order. Any thread; nothing blocks.
 *
 * <p>Each answer of a lane estimates its records, and each call uses up some of that estimate. So
 * one new record wakes one call. A partition without work is watched by one long poll, which leases
 * nothing.
 *
 * <p>Isolated jobs are counted apart, because a busy worker cannot take them. The first partition
 * that has some gets the idle workers, and the busy one that its lane has chosen to drain. All
 * brokers pick the same partition, so one worker drains at a time.
 */
final class QueueDispatcher {
  /** The answer for a call that gets no partition. */
  static final int NONE = -1;

  private static final CallLaneResponse NO_WORK = CallLaneResponse.getDefaultInstance();
  private static final int WATCH_MS = 10_000;

  /** A watch beside isolated jobs ends sooner, because the draining worker may have to change. */
  private static final int WATCH_PAST_LAST_MS = 1_000;

  /** A partition is left alone for so long after a failure. */
  private static final long PAUSE_MS = 50;

  /** The partitions are empty if any will do. A waiter for 0 records leases nothing. */
  private record Waiter(
      Set<Integer> partitions, ReceiveRequest request, CompletableFuture<Integer> future) {
    boolean wants(int partition) {
      return partitions.isEmpty() || partitions.contains(partition);
    }
  }

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LaneCalls calls;
  private final WorkerAnnouncer announcer;

  /** By arrival. */
  private final NavigableMap<Long, Waiter> waiters = new TreeMap<>();

  /**
   * The estimated records that any worker can take, by partition. The one that has waited longest
   * comes first.
   */
  private final Map<Integer, Integer> ready = new LinkedHashMap<>();

  /** The newest estimates of the partitions in which isolated jobs wait. */
  private final NavigableMap<Integer, CallLaneResponse> withLast = new TreeMap<>();

  private final Set<Integer> watched = new HashSet<>();

  /** The partitions that have no work, and from which no answer is due. */
  private final Set<Integer> unwatched = new TreeSet<>();

  private QueueImage queue;
  private int knownPartitions;

  private long usedNanos;

  QueueDispatcher(Leaders leaders, LaneCalls calls, QueueImage queue) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.calls = calls;
    this.announcer = new WorkerAnnouncer(broker, calls);
    this.queue = queue;
    this.usedNanos = broker.nanoTime();
  }

  /** Follows the metadata, and returns the queue as it is now. */
  synchronized QueueImage queue() {
    QueueImage now = QueueImage.find(broker.image(), queue.name(), queue.topic().name());
    if (now != null && now.topic().topicId() == queue.topic().topicId()) {
      queue = now;
    }
    while (knownPartitions < queue.topic().partitions().size()) {
      unwatched.add(knownPartitions++);
    }
    return queue;
  }

  /**
   * Waits for a partition with work. A caller that asks for records must then call {@link #heard}
   * or {@link #failed}. It gives up by completing the future with {@link #NONE}.
   *
   * @param ticket numbers the calls by arrival
   */
  CompletableFuture<Integer> await(long ticket, Set<Integer> partitions, ReceiveRequest request) {
    Waiter waiter = new Waiter(partitions, request, new CompletableFuture<>());
    synchronized (this) {
      QueueImage _ = queue();
      usedNanos = broker.nanoTime();
      waiters.put(ticket, waiter);
      announcer.heard(request.getWorker());
    }
    Async.whenDone(waiter.future, (partition, thrown) -> forget(ticket, waiter));
    dispatch();
    return waiter.future;
  }

  private synchronized void forget(long ticket, Waiter waiter) {
    waiters.remove(ticket, waiter);
  }

  /** The partitions that seem to have work. */
  synchronized List<Integer> ready(Set<Integer> among) {
    return Stream.concat(ready.keySet().stream(), withLast.keySet().stream())
        .distinct()
        .filter(partition -> among.isEmpty() || among.contains(partition))
        .toList();
  }

  /** Takes a lane's newest estimate. */
  void heard(int partition, CallLaneResponse answer) {
    int available = answer.getAvailable() - answer.getLastDeliveries();
    synchronized (this) {
      if (answer.getLastDeliveries() > 0) {
        withLast.put(partition, answer.toBuilder().clearReceived().build());
      } else {
        withLast.remove(partition);
      }
      if (available > 0) {
        ready.put(partition, available);
        unwatched.remove(partition);
      } else {
        ready.remove(partition);
        if (!watched.contains(partition)) {
          unwatched.add(partition);
        }
      }
    }
    dispatch();
  }

  synchronized void failed(int partition) {
    ready.remove(partition);
    withLast.remove(partition);
    Async.schedule(broker, () -> heard(partition, NO_WORK), PAUSE_MS);
  }

  private void dispatch() {
    List<Runnable> effects = new ArrayList<>();
    synchronized (this) {
      for (Iterator<Waiter> all = waiters.values().iterator();
          all.hasNext() && !(ready.isEmpty() && withLast.isEmpty() && unwatched.isEmpty()); ) {
        Waiter waiter = all.next();
        // Also for a call that does not wait: busy partitions would otherwise starve the others.
        for (int partition :
            List.copyOf(waiter.partitions.isEmpty() ? unwatched : waiter.partitions)) {
          if (unwatched.remove(partition)) {
            watched.add(partition);
            boolean knowsLast = withLast.containsKey(partition);
            effects.add(() -> watch(partition, knowsLast));
          }
        }
        int partition = nextFor(waiter);
        if (partition != NONE) {
          all.remove();
          effects.add(() -> {
            if (!waiter.future.complete(partition)) {
              heard(partition, NO_WORK);
            }
          });
        }
      }
    }
    effects.forEach(Runnable::run);
  }

  /** Whether a call would get an isolated job from a lane, or the request to drain for one. */
  static boolean isDrawn(ReceiveRequest request, CallLaneResponse lane) {
    return lane.getLastDeliveries() > 0
        && (!request.getBusy()
            || !lane.hasDrainingWorker()
            || lane.getDrainingWorker().equals(request.getWorker()));
  }

  /** Isolated jobs come first. Otherwise the partitions take turns. */
  private int nextFor(Waiter waiter) {
    int records = waiter.request.getMaxRecords();
    int first = firstFor(waiter, withLast.keySet());
    CallLaneResponse last = withLast.getOrDefault(first, NO_WORK);
    if (isDrawn(waiter.request, last)) {
      if (waiter.request.getBusy()) {
        withLast.put(first, last.toBuilder().setDrainingWorker(waiter.request.getWorker()).build());
      } else if (records > 0 && last.getLastDeliveries() == 1) {
        withLast.remove(first);
      } else if (records > 0) {
        withLast.put(
            first, last.toBuilder().setLastDeliveries(last.getLastDeliveries() - 1).build());
      }
      return first;
    }
    int partition = firstFor(waiter, ready.keySet());
    Integer available = records == 0 ? null : ready.remove(partition);
    if (available != null && available > records) {
      ready.put(partition, available - records);
    }
    return partition;
  }

  private static int firstFor(Waiter waiter, Set<Integer> partitions) {
    return partitions.stream().filter(waiter::wants).findFirst().orElse(NONE);
  }

  private void watch(int partition, boolean knowsLast) {
    CallLaneRequest request =
        CallLaneRequest.newBuilder()
            .setLane(queue().lane(partition))
            .setWatchMs(knowsLast ? WATCH_PAST_LAST_MS : WATCH_MS)
            .setKnowsLast(knowsLast)
            .build();
    Async.whenDone(
        calls.call(request, leaders.budget(null), Retryable::isForRepeatable),
        (answer, thrown) -> {
          synchronized (this) {
            watched.remove(partition);
          }
          // A call that ends without records asks each partition, and so hears of lasting errors.
          if (answer == null) {
            failed(partition);
          } else {
            heard(partition, answer);
          }
        });
  }

  /** Ends all waits if they are in vain. Returns whether the dispatcher is still in use. */
  boolean tick() {
    QueueImage known = queue();
    if (announcer.maybeBeginRound()) {
      synchronized (this) {
        waiters.values().forEach(waiter -> announcer.heard(waiter.request.getWorker()));
      }
    }
    announcer.send(known);
    boolean isInVain =
        broker.isShuttingDown()
            || broker.isCutOff()
            || QueueImage.find(broker.image(), known.name(), known.lane(0).getRaftGroupId())
                == null;
    List<Waiter> ended;
    synchronized (this) {
      if (waiters.isEmpty()) {
        return broker.nanoTime() - usedNanos < TimeUnit.MINUTES.toNanos(1);
      }
      ended = isInVain ? List.copyOf(waiters.values()) : List.of();
    }
    ended.forEach(waiter -> waiter.future.complete(NONE));
    dispatch();
    return true;
  }
}
