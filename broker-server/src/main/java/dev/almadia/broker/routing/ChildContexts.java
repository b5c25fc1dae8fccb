// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Makes cancellable children of a context that lives long, such as that of a stream or a Kafka
 * connection. A child of {@link Context#withCancellation} leaves a listener in its parent each time
 * it gets a first listener itself: gRPC 1.83 adds that one under the child and removes it under the
 * parent. The parent's list then grows for ever, and every removal scans it.
 */
public final class ChildContexts {
  private ChildContexts() {}

  /** A child with the parent's values and deadline. The caller must close it. */
  public static Context.CancellableContext of(Context parent, ScheduledExecutorService timers) {
    return until(parent, parent.getDeadline(), timers);
  }

  /** A child that has this deadline instead of the parent's. It still ends with the parent. */
  public static Context.CancellableContext until(
      Context parent, @Nullable Deadline deadline, ScheduledExecutorService timers) {
    Context values = parent.fork();
    Context.CancellableContext child =
        deadline == null ? values.withCancellation() : values.withDeadline(deadline, timers);
    Context.CancellationListener link = ended -> child.cancel(ended.cancellationCause());
    parent.addListener(link, Runnable::run);
    child.addListener(ended -> parent.removeListener(link), Runnable::run);
    return child;
  }
}
