// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.MetadataChange;
import dev.almadia.broker.cluster.MetadataChanges;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.record.BatchChecks;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Append;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.UnaryLeaderCall;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.AppendSchemaLogRequest;
import dev.almadia.internal.v1.AppendSchemaLogResponse;
import dev.almadia.internal.v1.AwaitSchemaLogRequest;
import dev.almadia.internal.v1.AwaitSchemaLogResponse;
import dev.almadia.internal.v1.CreateSchemaLogRequest;
import dev.almadia.internal.v1.CreateSchemaLogResponse;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.internal.v1.ReadSchemaLogRequest;
import dev.almadia.internal.v1.ReadSchemaLogResponse;
import dev.almadia.internal.v1.SchemaLogPosition;
import dev.almadia.internal.v1.SchemaLogServiceGrpc;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ServerServiceDefinition;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the partition of {@code .schemas} at its leader. The calls of clients refuse
 * that topic, so brokers have a service of their own for it. Any thread; nothing blocks.
 */
final class SchemaPartition {
  private static final Logger LOG = LoggerFactory.getLogger(SchemaPartition.class);
  private static final long PAGE_BYTES = 1 << 20;

  /** A forwarded read or append may take this long; a batch has up to 10 MiB. */
  private static final long FORWARD_MS = 20_000;

  private static final long AWAIT_MS = 60_000;

  /** A wait looks this often whether the broker shuts down, which an open call would delay. */
  private static final long SHUTDOWN_CHECK_MS = 500;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final MetadataChanges changes;

  // The broker whose next append the others wait for. Under this object's lock.
  private int reservedFor;
  private Deadline reservedUntil;

  SchemaPartition(Leaders leaders, ControlParts parts) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.partitions = parts.partitions();
    this.changes = new MetadataChanges(parts);
    this.reservedUntil = broker.deadlineAfter(0);
  }

  /** The Raft group of the partition; 0 if the image has no such topic. */
  static long raftGroupOf(MetadataImage image) {
    TopicImage topic = image.topic(TopicNames.SCHEMAS);
    return topic == null ? 0 : topic.partitions().get(0).raftGroupId();
  }

  ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(SchemaLogServiceGrpc.getServiceDescriptor())
        .addMethod(
            SchemaLogServiceGrpc.getCreateSchemaLogMethod(),
            Answers.unary((request, call) -> createInCall()))
        .addMethod(
            SchemaLogServiceGrpc.getReadSchemaLogMethod(),
            Answers.unary((request, call) -> read(request, Hop.FORWARDED)))
        .addMethod(
            SchemaLogServiceGrpc.getAwaitSchemaLogMethod(),
            Answers.unary((request, call) -> await(request, Hop.FORWARDED, call.context())))
        .addMethod(
            SchemaLogServiceGrpc.getAppendSchemaLogMethod(),
            Answers.unary(
                (request, call) -> append(request, Hop.FORWARDED, call.context(), call.deadline())))
        .build();
  }

  /** Creates the topic. It belongs to no client's call. */
  CompletableFuture<CreateSchemaLogResponse> create() {
    Context before = Context.ROOT.attach();
    try {
      return createInCall();
    } finally {
      Context.ROOT.detach(before);
    }
  }

  private CompletableFuture<CreateSchemaLogResponse> createInCall() {
    return changes.start(
        new MetadataChange<>(
            SchemaLogServiceGrpc.getCreateSchemaLogMethod(),
            CreateSchemaLogRequest.getDefaultInstance(),
            image -> TopicCommands.createSchemas(image, broker::isReachable, broker.wallMillis()),
            false,
            false,
            (image, command, index) -> CreateSchemaLogResponse.getDefaultInstance(),
            (image, answer) -> raftGroupOf(image) != 0));
  }

  /** Reads a page. Its end covers all that was acknowledged before this call. */
  CompletableFuture<ReadSchemaLogResponse> read(ReadSchemaLogRequest request, Hop hop) {
    SchemaLogPosition from = request.getFrom();
    Partition partition = partitions.get(from.getGroupId());
    return atLeader(
        leaders
            .unary(SchemaLogServiceGrpc.getReadSchemaLogMethod(), request, Forwarder.Effect.READ)
            .forwardingFor(FORWARD_MS),
        from.getGroupId(),
        hop,
        null,
        leader ->
            partition
                .confirmLeader()
                .thenCompose(
                    view -> partition.read(broker.readPool(), () -> page(partition, view, from))));
  }

  private static ReadSchemaLogResponse page(
      Partition partition, GroupView view, SchemaLogPosition from) {
    long wanted = from.getOffset() - (from.getTerm() == view.term() ? 0 : 1);
    long offset = Math.min(Math.max(wanted, view.logStartOffset()), view.highWatermark());
    ReadSchemaLogResponse.Builder page = ReadSchemaLogResponse.newBuilder().setNextOffset(offset);
    SegmentList list = partition.segments().list();
    if (offset < view.highWatermark()) {
      Scan.Range range = new Scan.Range(offset, 0, PAGE_BYTES).until(view.highWatermark());
      Scan scan = partition.scan(view, range, Scan.UNCHANGED);
      page.addAllBatches(scan.batches()).setNextOffset(scan.nextOffset());
      list = scan.list();
      for (LostRange loss : scan.losses()) {
        page.setEndsInLoss(loss.getToOffset() == scan.nextOffset());
        LOG.warn(
            "the schema registry lacks the changes at offsets {} to {}, which were given up",
            loss.getFromOffset(),
            loss.getToOffset() - 1);
      }
    }
    // A newer list may have lost rows to successors that the view lacks.
    return page.setTerm(view.term())
        .setHighWatermark(list.highWatermark(view.highWatermark()))
        .setCompactedBefore(list.compactedBefore())
        .setDeletesRemovedBefore(list.compaction().getDeletesRemovedBefore())
        .build();
  }

  /** Waits up to a minute for a later end or term. */
  CompletableFuture<AwaitSchemaLogResponse> await(
      AwaitSchemaLogRequest request, Hop hop, Context call) {
    SchemaLogPosition known = request.getKnown();
    return atLeader(
        leaders
            .unary(SchemaLogServiceGrpc.getAwaitSchemaLogMethod(), request, Forwarder.Effect.READ)
            .forwardingFor(AWAIT_MS + FORWARD_MS),
        known.getGroupId(),
        hop,
        null,
        leader -> {
          CompletableFuture<AwaitSchemaLogResponse> answer = new CompletableFuture<>();
          awaitHere(known, broker.deadlineAfter(AWAIT_MS), call, answer);
          return answer;
        });
  }

  private void awaitHere(
      SchemaLogPosition known,
      Deadline until,
      Context call,
      CompletableFuture<AwaitSchemaLogResponse> answer) {
    Partition partition = partitions.get(known.getGroupId());
    // A view lags by a turn, so the caller may know a later end than it shows.
    Predicate<GroupView> hasMoved =
        view -> !view.leadsIn(known.getTerm()) || view.highWatermark() > known.getOffset();
    GroupView view = partition.view();
    if (view == null || hasMoved.test(view)) {
      answer.complete(AwaitSchemaLogResponse.newBuilder().setMoved(true).build());
    } else if (until.isExpired() || call.isCancelled() || broker.isShuttingDown()) {
      answer.complete(AwaitSchemaLogResponse.getDefaultInstance());
    } else {
      partition.await(
          hasMoved,
          broker.deadlineAfter(SHUTDOWN_CHECK_MS),
          call,
          () -> Async.schedule(broker, () -> awaitHere(known, until, call, answer), 0));
    }
  }

  /** Appends a batch. It is not sent again once it may have been applied. */
  CompletableFuture<AppendSchemaLogResponse> append(
      AppendSchemaLogRequest request, Hop hop, Context call, @Nullable Deadline deadline) {
    return atLeader(
        leaders
            .unary(SchemaLogServiceGrpc.getAppendSchemaLogMethod(), request, Forwarder.Effect.WRITE)
            .withRightsOf(call)
            .forwardingFor(FORWARD_MS),
        request.getExpected().getGroupId(),
        hop,
        deadline,
        leader -> Async.ifAccepted(admit(request, leader), ok -> appendHere(request)));
  }

  /** In another term, the expected offset could be the end of another history. */
  private Decision<Decision.Ok> admit(AppendSchemaLogRequest request, Route.Local leader) {
    SchemaLogPosition expected = request.getExpected();
    if (leader.term() != expected.getTerm()) {
      return Decision.refuse(ProducerErrors.offsetMismatch(expected.getOffset(), -1));
    }
    return isReservedAgainst(request)
        ? Decision.refuse(Errors.throttled("changes of schemas at a time", 1))
        : partitions.checkWritable();
  }

  private synchronized boolean isReservedAgainst(AppendSchemaLogRequest request) {
    return reservedFor != request.getBrokerId() && !reservedUntil.isExpired();
  }

  private CompletableFuture<AppendSchemaLogResponse> appendHere(AppendSchemaLogRequest request) {
    TopicImage topic = Objects.requireNonNull(broker.image().topic(TopicNames.SCHEMAS));
    SchemaLogPosition expected = request.getExpected();
    AppendConditions conditions = new AppendConditions(null, expected.getOffset());
    return broker
        .readPool()
        .supply(() -> batchOf(request, topic))
        .thenCompose(batch ->
            partitions.get(expected.getGroupId()).append(new Append(topic, 0, batch, conditions)))
        .whenComplete((written, thrown) -> reserve(request, thrown))
        .thenApply(written -> AppendSchemaLogResponse.getDefaultInstance());
  }

  private static ProducedBatch batchOf(AppendSchemaLogRequest request, TopicImage topic) {
    return BatchChecks.check(
            OpaqueRecordBatch.newBuilder().setRecords(request.getRecords()).build(),
            ByteSlices.of(request.getRecords()),
            topic.name(),
            topic.config(),
            null)
        .value();
  }

  /** The leader's own changes would win every race, so a broker that keeps losing gets a turn. */
  private synchronized void reserve(AppendSchemaLogRequest request, @Nullable Throwable thrown) {
    if (!isReservedAgainst(request)) {
      boolean hasLost = thrown != null && isMismatch(Async.errorOf(thrown));
      reservedFor = request.getBrokerId();
      reservedUntil = broker.deadlineAfter(hasLost ? request.getReserveMs() : 0);
    }
  }

  static boolean isMismatch(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_EXPECTED_OFFSET_MISMATCH;
  }

  /** Runs a call here, or forwards it. The deadline ends the search for a leader. */
  private <R> CompletableFuture<R> atLeader(
      UnaryLeaderCall<?, R> call,
      long raftGroupId,
      Hop hop,
      @Nullable Deadline deadline,
      Function<Route.Local, CompletableFuture<R>> here) {
    return call.withHop(hop)
        .watching(raftGroupId)
        .start(leaders.budget(deadline), () -> route(raftGroupId, hop), here);
  }

  /** Either broker may lack the newest metadata. */
  private Route route(long raftGroupId, Hop hop) {
    return raftGroupOf(broker.image()) == raftGroupId
        ? leaders.route(raftGroupId, hop)
        : new Route.NoLeader(Errors.noLeader(TopicNames.SCHEMAS, 0));
  }
}
