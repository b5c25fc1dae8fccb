// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.shard.GroupView;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Waits without a thread until a Raft group's view meets a condition, the deadline passes, or the
 * call ends. Then it runs the continuation once. It always removes its listener and timer.
 */
public final class LongPoll {
  private final AtomicBoolean over = new AtomicBoolean();
  private final Runnable next;
  private final Context context;
  private final Context.CancellationListener onCancel = cancelled -> end();

  // Set once after the wait began and read by whoever ends it; under this object's lock.
  private @Nullable AutoCloseable listening;
  private @Nullable Future<?> timer;

  private LongPoll(Context context, Runnable next) {
    this.context = context;
    this.next = next;
  }

  /** Starts a wait. The callback runs on any thread, including the shard's, and must not block. */
  public static void await(
      BrokerContext broker,
      long raftGroupId,
      Predicate<GroupView> wanted,
      Deadline until,
      Context context,
      Runnable next) {
    awaitAny(broker, Map.of(raftGroupId, wanted), until, context, next);
  }

  /** Starts one wait for several Raft groups. It ends when any of them meets its condition. */
  public static void awaitAny(
      BrokerContext broker,
      Map<Long, Predicate<GroupView>> conditions,
      Deadline until,
      Context context,
      Runnable next) {
    LongPoll poll = new LongPoll(context, next);
    List<AutoCloseable> listeners = new ArrayList<>(conditions.size());
    conditions.forEach((raftGroupId, wanted) ->
        listeners.add(
            broker.onViewChange(
                raftGroupId,
                view -> {
                  if (wanted.test(view)) {
                    poll.end();
                  }
                })));
    AutoCloseable listening =
        () -> {
          for (AutoCloseable listener : listeners) {
            listener.close();
          }
        };
    long waitMs = Math.max(1, until.timeRemaining(TimeUnit.MILLISECONDS));
    poll.began(listening, endLater(broker, poll, waitMs));
    context.addListener(poll.onCancel, MoreExecutors.directExecutor());
    if (poll.over.get()) {
      // It ended before the listener was there; a subscription's context lives long.
      context.removeListener(poll.onCancel);
    }
    // Catches a change between the caller's view and the listener's registration.
    conditions.forEach((raftGroupId, wanted) -> {
      GroupView now = broker.raft().view(raftGroupId);
      if (now == null || wanted.test(now)) {
        poll.end();
      }
    });
  }

  /** When the timers have stopped, the broker is at its end: there is nothing to wait for. */
  private static Future<?> endLater(BrokerContext broker, LongPoll poll, long waitMs) {
    try {
      return broker.timers().schedule(poll::end, waitMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      poll.end();
      return CompletableFuture.completedFuture(null);
    }
  }

  private void began(AutoCloseable newListening, Future<?> newTimer) {
    synchronized (this) {
      if (!over.get()) {
        listening = newListening;
        timer = newTimer;
        return;
      }
    }
    release(newListening, newTimer);
  }

  private void end() {
    AutoCloseable oldListening;
    Future<?> oldTimer;
    synchronized (this) {
      if (!over.compareAndSet(false, true)) {
        return;
      }
      oldListening = listening;
      oldTimer = timer;
    }
    if (oldListening != null && oldTimer != null) {
      release(oldListening, oldTimer);
    }
    context.removeListener(onCancel);
    next.run();
  }

  private static void release(AutoCloseable listening, Future<?> timer) {
    timer.cancel(false);
    try {
      listening.close();
    } catch (Exception e) {
      Defects.current().reportLost("the removal of a listener", e);
    }
  }
}
