// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.MetadataChange;
import dev.almadia.broker.cluster.MetadataChanges;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.partition.read.Positions;
import dev.almadia.broker.partition.read.ResolveOffsetsHandler;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.ClaimQueueRequest;
import dev.almadia.internal.v1.ClaimQueueResponse;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.QueueLaneServiceGrpc;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateQueueGroupResponse;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.DeleteQueueGroupResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.ResetQueueResponse;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateQueueGroupResponse;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Creates, changes, resets and deletes queue groups. Any thread; nothing blocks. */
final class QueueAdmin {
  private static final long LOOKUP_MS = 5_000;

  private final BrokerContext broker;
  private final MetadataChanges changes;
  private final QueueLookup lookup;
  private final PositionLookup positions;
  private final QueueRights rights;
  private final QueueShares shares;
  private final Map<ClaimQueueRequest, CompletableFuture<ClaimQueueResponse>> claims =
      new ConcurrentHashMap<>();

  QueueAdmin(ControlParts parts, QueueLookup lookup, PositionLookup positions) {
    this.broker = parts.context();
    this.changes = new MetadataChanges(parts);
    this.lookup = lookup;
    this.positions = positions;
    this.rights = new QueueRights(broker);
    this.shares = new QueueShares(broker);
  }

  CompletableFuture<CreateQueueGroupResponse> create(
      CreateQueueGroupRequest request, CallContext call) {
    return newQueues(request.getGroup(), request.getTopicsList(), request.getStart(), call)
        .thenCompose(queues ->
            change(
                QueueServiceGrpc.getCreateQueueGroupMethod(),
                request,
                call,
                image -> put(created(image, request, queues, call)),
                (image, command, index) ->
                    CreateQueueGroupResponse.newBuilder()
                        .setGroup(described(command, index, call))
                        .build()));
  }

  private StoredQueueGroup.Builder created(
      MetadataImage image,
      CreateQueueGroupRequest request,
      List<StoredQueue> queues,
      CallContext call) {
    if (image.queueGroups().containsKey(request.getGroup())) {
      throw new BrokerException(QueueErrors.exists(request.getGroup()));
    }
    StoredQueueGroup.Builder group =
        configure(image, StoredQueueGroup.newBuilder(), request.getConfig())
            .setGroup(request.getGroup())
            .setOwner(rights.clientOf(call.caller()).principal())
            .addAllQueues(queues);
    rights.takeOver(
        group, call.caller(), call.origin(QueueServiceGrpc.getCreateQueueGroupMethod()));
    return group;
  }

  CompletableFuture<UpdateQueueGroupResponse> update(
      UpdateQueueGroupRequest request, CallContext call) {
    return newQueues(request.getGroup(), request.getAddTopicsList(), request.getStart(), call)
        .thenCompose(added ->
            change(
                QueueServiceGrpc.getUpdateQueueGroupMethod(),
                request,
                call,
                image -> put(updated(image, request, added, call)),
                (image, command, index) ->
                    UpdateQueueGroupResponse.newBuilder()
                        .setGroup(described(command, index, call))
                        .build()));
  }

  private StoredQueueGroup.Builder updated(
      MetadataImage image,
      UpdateQueueGroupRequest request,
      List<StoredQueue> added,
      CallContext call) {
    StoredQueueGroup old = image.queueGroups().get(request.getGroup());
    if (old == null) {
      throw new BrokerException(QueueErrors.notFound(request.getGroup()));
    }
    if (!request.getEtag().isEmpty()
        && !request.getEtag().equals(String.valueOf(old.getRevision()))) {
      throw new BrokerException(QueueErrors.changed(old.getGroup(), old.getRevision()));
    }
    StoredQueueGroup.Builder group = configure(image, old.toBuilder(), request.getConfig());
    if (group.getConfig().getKeyOrder() != old.getConfig().getKeyOrder()) {
      QueueChecks.invalid(
              "key_order",
              group.getConfig().getKeyOrder(),
              "is fixed at creation; create another group")
          .require();
    }
    Map<String, StoredQueue> queues = new TreeMap<>();
    for (QueueImage queue : QueueImage.of(image, old)) {
      StoredQueue.Builder kept = queue.queue().toBuilder();
      if (queue.isUnclaimed(image) && !group.getConfig().equals(old.getConfig())) {
        kept.setOrigin(queue.origin().toBuilder().setConfigured(true));
      }
      queues.put(kept.getTopic(), kept.build());
    }
    for (String topic : new TreeSet<>(request.getRemoveTopicsList())) {
      if (queues.remove(topic) == null) {
        throw new BrokerException(QueueErrors.notFound(old.getGroup(), topic));
      }
    }
    added.forEach(queue -> queues.putIfAbsent(queue.getTopic(), queue));
    group.clearQueues().addAllQueues(queues.values());
    if (request.getConfig().hasDeadLetterTopic() || !added.isEmpty()) {
      rights.takeOver(
          group, call.caller(), call.origin(QueueServiceGrpc.getUpdateQueueGroupMethod()));
    }
    return group;
  }

  private static StoredQueueGroup.Builder configure(
      MetadataImage image, StoredQueueGroup.Builder group, QueueConfig config) {
    String name = config.getDeadLetterTopic();
    if (!name.isEmpty()) {
      TopicNames.check("dead_letter_topic", name).require();
      TopicImage topic = image.topic(name);
      if (topic == null || TopicNames.isInternal(name)) {
        throw new BrokerException(TopicErrors.notFound(name));
      }
      if (TopicCompaction.isOn(topic.config())) {
        QueueChecks.invalid(
                "dead_letter_topic",
                name,
                "must not be compacted, or a dead letter would replace the earlier ones of its key")
            .require();
      }
      group.setDeadLetterTopicId(topic.topicId());
    }
    return group.mergeConfig(config);
  }

  CompletableFuture<DeleteQueueGroupResponse> delete(
      DeleteQueueGroupRequest request, CallContext call) {
    return Async.ifAccepted(
        lookup.check(request.getGroup()),
        ok ->
            change(
                QueueServiceGrpc.getDeleteQueueGroupMethod(),
                request,
                call,
                image ->
                    MetadataCommand.newBuilder().setDeleteQueueGroup(request.getGroup()).build(),
                (image, command, index) -> DeleteQueueGroupResponse.getDefaultInstance()));
  }

  CompletableFuture<ResetQueueResponse> reset(ResetQueueRequest request, CallContext call) {
    if (request.hasPosition() == (request.getOffsetsCount() > 0)) {
      return Async.refused(
          Errors.invalid(
              "position, offsets", request.hasPosition() ? "both" : "none", "set one of them"));
    }
    List<Integer> named = List.copyOf(new TreeSet<>(request.getOffsetsMap().keySet()));
    IntFunction<Position> position =
        partition ->
            request.hasPosition()
                ? request.getPosition()
                : Position.newBuilder().setOffset(request.getOffsetsOrThrow(partition)).build();
    return lookup
        .find(request.getGroup(), request.getTopic(), named, call)
        .thenCompose(queue ->
            resolve(queue.topic(), named, position, call)
                .thenCompose(offsets -> {
                  ResetQueueResponse answer =
                      ResetQueueResponse.newBuilder().putAllOffsets(offsets).build();
                  return request.getValidateOnly()
                      ? CompletableFuture.completedFuture(answer)
                      : change(
                          QueueServiceGrpc.getResetQueueMethod(),
                          request,
                          call,
                          image -> put(restarted(image, queue, offsets)),
                          (image, command, index) -> answer);
                }));
  }

  private StoredQueueGroup.Builder restarted(
      MetadataImage image, QueueImage asked, Map<Integer, Long> offsets) {
    QueueImage old = QueueImage.find(image, asked.name(), asked.topic().name());
    if (old == null || old.topic().topicId() != asked.topic().topicId()) {
      throw new BrokerException(lookup.notFound(asked.name(), asked.topic().name()));
    }
    StoredQueue.Builder queue =
        (old.isUnclaimed(image) ? old.claimed() : old.queue()).toBuilder().clearStarts();
    for (int partition = 0; partition < old.topic().partitions().size(); partition++) {
      Long offset = offsets.get(partition);
      queue.addStarts(
          offset == null
              ? old.start(partition)
              : QueueStart.newBuilder().setOffset(offset).build());
    }
    return old.groupWith(queue.build());
  }

  /** Takes a queue from its mirror. The lanes of this broker share one call. */
  CompletableFuture<ClaimQueueResponse> claim(QueueImage queue) {
    var request =
        ClaimQueueRequest.newBuilder()
            .setGroup(queue.name())
            .setTopic(queue.topic().name())
            .build();
    CompletableFuture<ClaimQueueResponse> claim =
        claims.computeIfAbsent(
            request,
            same ->
                Async.startOn(
                    Async.timer(broker),
                    () -> serveClaim(request, CallContext.detached(Caller.SYSTEM, Context.ROOT))));
    return claim.whenComplete((done, thrown) -> claims.remove(request, claim));
  }

  CompletableFuture<ClaimQueueResponse> serveClaim(ClaimQueueRequest request, CallContext call) {
    return change(
        QueueLaneServiceGrpc.getClaimQueueMethod(),
        request,
        call,
        image -> {
          QueueImage queue = QueueImage.find(image, request.getGroup(), request.getTopic());
          if (queue == null) {
            throw new BrokerException(lookup.notFound(request.getGroup(), request.getTopic()));
          }
          return put(queue.groupWith(queue.claimed()));
        },
        (image, command, index) -> ClaimQueueResponse.getDefaultInstance());
  }

  /** As {@link KafkaQueueCalls#subscribe}. */
  CompletableFuture<QueueGroup> subscribe(CreateQueueGroupRequest request, CallContext member) {
    CallContext call =
        CallContext.detached(QueueRights.brokerFor(member.caller()), member.context().fork());
    StoredQueueGroup known = broker.image().queueGroups().get(request.getGroup());
    if (known == null) {
      // Members that join at once race to create the group.
      return create(request, call)
          .thenApply(CreateQueueGroupResponse::getGroup)
          .exceptionallyCompose(thrown ->
              Async.errorOf(thrown).reason() == ErrorReason.ERROR_REASON_QUEUE_EXISTS
                  ? lookup
                      .find(request.getGroup(), call)
                      .thenCompose(image -> subscribe(request, member))
                  : CompletableFuture.failedFuture(thrown));
    }
    List<String> missing =
        request.getTopicsList().stream()
            .filter(topic -> QueueImage.queueOf(known, topic) == null)
            .toList();
    return missing.isEmpty() || !known.getConfig().getFollowsSubscriptions()
        ? CompletableFuture.completedFuture(QueueReports.describe(known, topic -> true).build())
        : update(
                UpdateQueueGroupRequest.newBuilder()
                    .setGroup(request.getGroup())
                    .addAllAddTopics(missing)
                    .setStart(request.getStart())
                    .build(),
                call)
            .thenApply(UpdateQueueGroupResponse::getGroup);
  }

  private CompletableFuture<List<StoredQueue>> newQueues(
      String group, List<String> topics, Position start, CallContext call) {
    return Async.ifAccepted(
        lookup.check(group).then(ok -> QueueChecks.checkTopics(group, topics.size())),
        ok ->
            Async.all(
                new TreeSet<>(topics)
                    .stream()
                        .map(name ->
                            positions
                                .topic(name)
                                .thenCompose(topic -> newQueue(topic.value(), start, call)))
                        .toList()));
  }

  private CompletableFuture<StoredQueue> newQueue(
      TopicImage topic, Position start, CallContext call) {
    if (topic.awaitsOffsets()) {
      return Async.refused(TopicErrors.awaitsOffsets(topic.name()));
    }
    return resolve(topic, List.of(), partition -> start, call)
        .thenApply(offsets -> {
          StoredQueue.Builder queue =
              StoredQueue.newBuilder().setTopic(topic.name()).setTopicId(topic.topicId());
          offsets.values().forEach(offset -> queue.addStartsBuilder().setOffset(offset));
          return queue.build();
        });
  }

  /** The start offsets by partition, in order. No partitions means all. */
  private CompletableFuture<Map<Integer, Long>> resolve(
      TopicImage topic, List<Integer> named, IntFunction<Position> position, CallContext call) {
    List<Integer> partitions = ResolveOffsetsHandler.partitions(topic, named);
    List<PositionLookup.Query> queries = new ArrayList<>();
    for (int partition : partitions) {
      Positions.check("position", position.apply(partition)).require();
      queries.add(
          new PositionLookup.Query(
              new MetadataImage.PartitionOfTopic(topic, topic.partitions().get(partition)),
              position.apply(partition),
              false));
    }
    // The look-up is this broker's own call, also if the change was forwarded to it. It ends with
    // the caller's rights.
    Context own = Context.ROOT.withValue(CallRights.KEY, CallRights.KEY.get(call.context()));
    return positions
        .find(queries, own, LOOKUP_MS)
        .thenApply(all -> {
          Map<Integer, Long> offsets = new TreeMap<>();
          for (int i = 0; i < all.size(); i++) {
            FoundPlace found = all.get(i);
            long end = PositionLookup.logEndOf(found);
            if (found.hasFailure()) {
              throw new BrokerException(Failures.errorOf(found.getFailure()));
            }
            if (found.getOffset() < found.getLogStartOffset() || found.getOffset() > end) {
              throw new BrokerException(
                  Errors.offsetOutOfRange(
                      topic.name(),
                      partitions.get(i),
                      found.getOffset(),
                      found.getLogStartOffset(),
                      end));
            }
            offsets.put(partitions.get(i), found.getOffset());
          }
          return offsets;
        });
  }

  private static MetadataCommand put(StoredQueueGroup.Builder group) {
    QueueChecks.check(group.build()).require();
    return MetadataCommand.newBuilder().setPutQueueGroup(group).build();
  }

  private QueueGroup.Builder described(MetadataCommand command, long index, CallContext call) {
    return QueueReports.describe(
        command.getPutQueueGroup().toBuilder().setRevision(index).build(),
        broker.access().visibleTo(call.caller())::seesTopic);
  }

  /**
   * Answers when the reachable brokers know the change, so that a pause or a reset has taken
   * effect.
   */
  private <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      CallContext call,
      Function<MetadataImage, MetadataCommand> command,
      MetadataChange.Answer<R> answer) {
    boolean hasEtag =
        request instanceof UpdateQueueGroupRequest update && !update.getEtag().isEmpty();
    Object reservation = new Object();
    Function<MetadataImage, Decision<MetadataCommand>> plan =
        image -> {
          MetadataCommand planned = command.apply(image);
          if (planned.hasPutQueueGroup()) {
            shares.reserve(reservation, planned.getPutQueueGroup(), call.caller());
          }
          return Decision.accept(planned);
        };
    Context context = call.contextWith(call.caller());
    Context before = context.attach();
    try {
      return changes
          .start(
              new MetadataChange<>(
                  method, request, plan, false, !hasEtag, answer, (image, answered) -> true))
          .whenComplete(Cleanup.of((answered, thrown) -> shares.release(reservation)))
          .thenCompose(answered -> changes.whenCaughtUp(answered, call))
          .thenCompose(answered -> changes.awaitPropagation().thenApply(known -> answered));
    } finally {
      context.detach(before);
    }
  }
}
