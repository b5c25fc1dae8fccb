// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * Runs one kind of request to the object store: one at a time, with a pause after each. Thread of
 * the segments only.
 */
final class PacedRequest {
  private final SegmentWork work;
  private final Runnable onEnded;
  private boolean isBusy;
  private Deadline pause;
  private String problem = "";

  PacedRequest(SegmentWork work, Runnable onEnded) {
    this.work = work;
    this.onEnded = onEnded;
    this.pause = work.broker.deadlineAfter(0);
  }

  boolean isFree() {
    return !isBusy && pause.isExpired();
  }

  boolean isBusy() {
    return isBusy;
  }

  /** Why the last request has failed; empty if it has not. */
  String problem() {
    return problem;
  }

  /** Nothing is left to do, so the last failure no longer matters. */
  void clearProblem() {
    problem = "";
  }

  /** Tracks a request. The next may start pauseMs after a success, or retryMs after a failure. */
  void start(CompletableFuture<?> request, long pauseMs) {
    isBusy = true;
    Async.whenDone(
        work.onThread(request),
        (ok, thrown) -> {
          isBusy = false;
          pause = work.broker.deadlineAfter(thrown == null ? pauseMs : work.limits.retryMs());
          problem = thrown == null ? "" : problemOf(work.causeOf(thrown));
          onEnded.run();
        });
  }

  /** The problem to report; empty for errors that are not the store's, such as a leader change. */
  private static String problemOf(Throwable cause) {
    return cause instanceof BrokerException e && !Retryable.isOfObjectStore(e.error())
        ? ""
        : String.valueOf(cause.getMessage());
  }
}
