// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.segment.PlannerState;
import dev.almadia.broker.routing.Async;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The open responses to CompactPartition for one partition. Thread of the segments only.
 *
 * <p>{@link PlannerState} describes the stages of a request. All calls in one stage share a
 * response.
 */
final class CompactionRequests {
  private @Nullable CompletableFuture<CompactPartitionResponse> waiting;
  private @Nullable CompletableFuture<CompactPartitionResponse> served;

  /** Adds a call to those that wait, and returns their response. */
  CompletableFuture<CompactPartitionResponse> add() {
    if (waiting == null) {
      waiting = new CompletableFuture<>();
    }
    return waiting;
  }

  /** The calls that wait now get the next answer. Later calls wait for another one. */
  void serve() {
    served = waiting;
    waiting = null;
  }

  void answer(CompactPartitionResponse response) {
    Objects.requireNonNull(served).complete(response);
    served = null;
  }

  /** The calls that were served wait again, together with those that came since. */
  void waitAgain() {
    CompletableFuture<CompactPartitionResponse> earlier = served;
    served = null;
    if (waiting == null) {
      waiting = earlier;
    } else if (earlier != null) {
      Async.whenDone(
          waiting,
          earlier::complete,
          error -> earlier.completeExceptionally(new BrokerException(error)));
    }
  }

  void refuseAll(BrokerError error) {
    Stream.of(waiting, served)
        .filter(Objects::nonNull)
        .forEach(response -> response.completeExceptionally(new BrokerException(error)));
    waiting = null;
    served = null;
  }
}
