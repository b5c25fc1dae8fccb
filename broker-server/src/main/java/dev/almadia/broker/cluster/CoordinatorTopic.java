// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ImageWaits;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CreateCoordinatorsRequest;
import dev.almadia.internal.v1.CreateCoordinatorsResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;

/** Creates the topic that stores the consumer groups, on first use. Any thread. */
public final class CoordinatorTopic {
  private final BrokerContext context;
  private final ImageWaits imageWaits;
  private final MetadataChanges changes;

  /** Does not create the topic yet. */
  public CoordinatorTopic(ControlParts parts) {
    this.context = parts.context();
    this.imageWaits = parts.imageWaits();
    this.changes = new MetadataChanges(parts);
  }

  /**
   * Completes when this broker knows the topic, and fails after a bounded wait. It may have been
   * made through another broker a moment ago, and be on its way here.
   */
  public CompletableFuture<CreateCoordinatorsResponse> ensure() {
    return create()
        .exceptionallyCompose(thrown -> {
          BrokerError error = Statuses.errorOf(thrown);
          return error != null && error.reason() == ErrorReason.ERROR_REASON_TOPIC_EXISTS
              ? imageWaits.until(CoordinatorTopic::isThere).thenApply(known -> answer(true))
              : CompletableFuture.failedFuture(thrown);
        });
  }

  /**
   * Asks the metadata leader whether the topic exists. If so, waits a bounded time until the local
   * image has it. The local image alone proves nothing: this broker may have been cut off when the
   * topic was created.
   */
  public CompletableFuture<Boolean> exists() {
    return ask()
        .thenCompose(answer ->
            answer.getExists()
                ? imageWaits.until(CoordinatorTopic::isThere).thenApply(known -> true)
                : CompletableFuture.completedFuture(false));
  }

  CompletableFuture<CreateCoordinatorsResponse> ask() {
    return changes.start(
        new MetadataChange<>(
            BrokerServiceGrpc.getCreateCoordinatorsMethod(),
            CreateCoordinatorsRequest.newBuilder().setOnlyAsk(true).build(),
            image -> Decision.accept(MetadataCommand.getDefaultInstance()),
            true,
            false,
            (image, command, index) -> answer(isThere(image)),
            (image, answer) -> true));
  }

  private static CreateCoordinatorsResponse answer(boolean exists) {
    return CreateCoordinatorsResponse.newBuilder().setExists(exists).build();
  }

  CompletableFuture<CreateCoordinatorsResponse> create() {
    return changes.start(
        new MetadataChange<>(
            BrokerServiceGrpc.getCreateCoordinatorsMethod(),
            CreateCoordinatorsRequest.getDefaultInstance(),
            image ->
                TopicCommands.createCoordinators(image, context::isReachable, context.wallMillis()),
            false,
            false,
            (image, command, index) -> answer(true),
            (image, answer) -> isThere(image)));
  }

  private static boolean isThere(MetadataImage image) {
    return image.topic(TopicNames.GROUPS) != null;
  }
}
