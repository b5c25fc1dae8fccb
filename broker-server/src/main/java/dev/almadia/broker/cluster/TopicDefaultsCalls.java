// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicDefaultsCommands;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicDefaultsResponse;
import java.util.concurrent.CompletableFuture;

/** Serves UpdateTopicDefaults on the metadata leader. Any thread; nothing blocks. */
final class TopicDefaultsCalls {
  private final ControlParts parts;
  private final MetadataChanges changes;
  private final StoreMarking marking;

  TopicDefaultsCalls(ControlParts parts) {
    this.parts = parts;
    this.changes = new MetadataChanges(parts);
    this.marking = new StoreMarking(parts);
  }

  /** A default of tiering checks the object store now, for all the topics that will take it. */
  CompletableFuture<UpdateTopicDefaultsResponse> update(UpdateTopicDefaultsRequest request) {
    MetadataImage image = parts.context().image();
    boolean needsStore =
        TopicTiering.isOn(request.getDefaults().getConfig())
            && !TopicTiering.isOn(image.topicDefaults().getConfig())
            && CallContext.current().hop() != Hop.FORWARDED;
    return needsStore ? Async.inCall(marking.checkStore(), ok -> start(request)) : start(request);
  }

  private CompletableFuture<UpdateTopicDefaultsResponse> start(UpdateTopicDefaultsRequest request) {
    return changes.start(
        new MetadataChange<>(
            TopicServiceGrpc.getUpdateTopicDefaultsMethod(),
            request,
            image ->
                TopicDefaultsCommands.update(
                        image, request, parts.facts().maxPartitions(), parts.context().wallMillis())
                    .then(command -> UnmetConfigs.check(image, command)),
            request.getValidateOnly(),
            request.getEtag().isEmpty(),
            TopicDefaultsCalls::answer,
            (image, answer) -> image.revision() >= Long.parseLong(answer.getDefaults().getEtag())));
  }

  private static UpdateTopicDefaultsResponse answer(
      MetadataImage image, MetadataCommand command, long index) {
    TopicDefaults.Builder defaults = command.getSetTopicDefaults().toBuilder();
    if (index != 0) {
      defaults.setEtag(String.valueOf(index));
    }
    return UpdateTopicDefaultsResponse.newBuilder()
        .setDefaults(defaults)
        .addAllWarnings(TopicDefaultsCommands.warnings(command.getSetTopicDefaults(), image))
        .build();
  }
}
