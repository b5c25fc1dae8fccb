// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.primitives.Ints;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ListProducerNotesRequest;
import dev.almadia.v1.ListProducerNotesResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Handles ListProducerNotes. A page has the notes of one coordinator. Any thread; nothing blocks.
 */
record NoteListing(BrokerContext broker, DecisionCalls calls) {
  private static final int RELEASE_MS = 2_000;

  CompletableFuture<ListProducerNotesResponse> list(
      ListProducerNotesRequest request, CallContext call) {
    String token = request.getPageToken();
    Integer first = Ints.tryParse(token.isEmpty() ? "0" : token);
    if (first == null || first < 0) {
      return Async.refused(PageRules.badToken(token));
    }
    return broker.metadataBarrier(call.deadline()).thenCompose(ok -> pageFrom(first, false, call));
  }

  private CompletableFuture<ListProducerNotesResponse> pageFrom(
      int number, boolean hasHidden, CallContext call) {
    Visibility visible = broker.access().visibleTo(call.caller());
    var page =
        ListProducerNotesResponse.newBuilder()
            .setRestricted(hasHidden || !visible.seesProducer(""));
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    if (topic == null || number >= topic.partitions().size()) {
      return CompletableFuture.completedFuture(page.build());
    }
    var request = DecideRequest.newBuilder().setLog(topic.partitions().get(number).raftGroupId());
    return calls
        .decide(request.setNotes(true).setWaitMs(RELEASE_MS).build(), call)
        .thenCompose(answer -> {
          answer.getNotesList().stream()
              .filter(one -> visible.seesProducer(one.getProducerId()))
              .forEach(page::addNotes);
          // A deny hides single producers from a caller that may describe all others.
          page.setRestricted(page.getRestricted() || page.getNotesCount() < answer.getNotesCount());
          if (page.getNotesCount() == 0) {
            return pageFrom(number + 1, page.getRestricted(), call);
          }
          if (answer.getPendingCount() > 0) {
            return Async.refused(
                BrokerError.of(
                        ErrorReason.ERROR_REASON_NO_LEADER,
                        "A committed transaction still waits for a partition; try again")
                    .retryAfter(Errors.RETRY_AFTER_MS));
          }
          return CompletableFuture.completedFuture(
              page.setNextPageToken(String.valueOf(number + 1)).build());
        });
  }
}
