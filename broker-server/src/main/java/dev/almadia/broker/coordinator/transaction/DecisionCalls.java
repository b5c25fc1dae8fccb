// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.CoordinatorTopic;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.produce.HandleChecks;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.codec.Murmur2;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicPartition;
import io.grpc.Deadline;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls the leaders of deciding logs, here or on another broker. A call is repeated after a lost
 * answer too, unless it could act a second time. Any thread; nothing blocks.
 */
public final class DecisionCalls implements HandleChecks {
  /** How long a commit waits for its releases. */
  private static final long RELEASE_MS = 5_000;

  /** How long a call looks for a leader. */
  private static final long BUDGET_MS = 5_000;

  /** The part of a caller's deadline that is kept for the answer. */
  private static final long MARGIN_MS = 300;

  private static final int TIMEOUT_MS_DEFAULT = 60_000;

  /** Allows for the difference between the clocks of two brokers. */
  private static final long DEADLINE_SLACK_MS = 60_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalDecider local;
  private final CoordinatorTopic coordinatorTopic;
  private final int timeoutMsMax;

  DecisionCalls(
      Leaders leaders, LocalDecider local, CoordinatorTopic coordinatorTopic, int timeoutMsMax) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.local = local;
    this.coordinatorTopic = coordinatorTopic;
    this.timeoutMsMax = timeoutMsMax;
  }

  /** Checks a requested timeout, and fills in the default for 0. */
  Decision<Integer> timeoutMs(int requestedMs) {
    if (requestedMs < 0 || requestedMs > timeoutMsMax) {
      return Decision.refuse(
          Errors.invalid(
              "timeout_ms",
              String.valueOf(requestedMs),
              "must be from 0 to "
                  + timeoutMsMax
                  + ". Split the work, or raise the broker setting transaction-timeout-max-ms"));
    }
    return Decision.accept(
        requestedMs == 0 ? Math.min(TIMEOUT_MS_DEFAULT, timeoutMsMax) : requestedMs);
  }

  /** Begins a transaction of a consumer group, with the default timeout. */
  public CompletableFuture<ByteString> begin(String group, CallContext call) {
    return begin(
            TransactionHandle.newBuilder()
                .setGroup(group)
                .setTimeoutMs(timeoutMs(0).value())
                .build(),
            call)
        .thenApply(begun -> Handles.encode(begun.getHandle()));
  }

  /** Begins a transaction at the coordinator of its group or producer, or at any coordinator. */
  CompletableFuture<DecideResponse> begin(TransactionHandle like, CallContext call) {
    return coordinators()
        .thenCompose(topic ->
            decide(
                DecideRequest.newBuilder()
                    .setLog(coordinatorFor(topic, like))
                    .setBegin(like)
                    .build(),
                call));
  }

  /**
   * Fails for a handle that no broker can have issued. Anybody can make one up, and a log keeps an
   * outcome until its deadline.
   */
  @Override
  public CompletableFuture<?> checkHandle(TransactionHandle handle, CallContext call) {
    TransactionId id = TransactionId.of(handle.getId());
    Decision<Decision.Ok> log = checkLog(handle);
    if (log.isRefused()) {
      return Async.refused(log.error());
    }
    if (handle.getTimeoutMs() > timeoutMsMax) {
      return Async.refused(tooLong(id));
    }
    if (id.deadlineMs() <= broker.wallMillis() + timeoutMsMax + DEADLINE_SLACK_MS) {
      return CompletableFuture.completedFuture(null);
    }
    // A log's time never goes back, so it may be ahead of the clocks. A new handle shows it.
    TransactionHandle longest = TransactionHandle.newBuilder().setTimeoutMs(timeoutMsMax).build();
    return decide(DecideRequest.newBuilder().setLog(id.log()).setBegin(longest).build(), call)
        .thenAccept(begun -> {
          if (id.deadlineMs()
              > TransactionId.of(begun.getHandle().getId()).deadlineMs() + DEADLINE_SLACK_MS) {
            throw new BrokerException(tooLong(id));
          }
        });
  }

  /** A group or producer has one coordinator, and no other log may decide for it. */
  Decision<Decision.Ok> checkLog(TransactionHandle handle) {
    if (handle.getGroup().isEmpty() && handle.getProducerId().isEmpty()) {
      return Decision.ok();
    }
    long log = TransactionId.of(handle.getId()).log();
    TopicImage coordinators = broker.image().topic(TopicNames.GROUPS);
    boolean fits =
        coordinators == null
            ? MetadataImage.isCoordinator(log)
            : coordinatorFor(coordinators, handle) == log;
    return fits
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "transaction",
                handle.getId(),
                "must be a handle from BeginTransaction, unchanged"));
  }

  private BrokerError tooLong(TransactionId id) {
    return Errors.invalid(
        "transaction",
        id.toString(),
        "must end within transaction-timeout-max-ms, "
            + timeoutMsMax
            + " ms; begin a new transaction");
  }

  CompletableFuture<Long> coordinatorOf(String name) {
    return coordinators().thenApply(topic -> coordinatorOf(topic, name));
  }

  static long coordinatorOf(TopicImage topic, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    return topic
        .partitions()
        .get(Murmur2.partition(bytes, 0, bytes.length, topic.partitions().size()))
        .raftGroupId();
  }

  private CompletableFuture<TopicImage> coordinators() {
    TopicImage known = broker.image().topic(TopicNames.GROUPS);
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    return coordinatorTopic
        .ensure()
        .thenCompose(made -> {
          TopicImage topic = broker.image().topic(TopicNames.GROUPS);
          return topic == null
              ? Async.refused(Errors.noLeader(TopicNames.GROUPS, 0))
              : CompletableFuture.completedFuture(topic);
        });
  }

  private long coordinatorFor(TopicImage topic, TransactionHandle like) {
    String name = like.getGroup() + like.getProducerId();
    if (!name.isEmpty()) {
      return coordinatorOf(topic, name);
    }
    List<PartitionImage> all = topic.partitions();
    // One that this broker leads saves a hop at each commit.
    List<PartitionImage> near =
        all.stream()
            .filter(
                one -> leaders.router().leaderOf(one.raftGroupId()).brokerId() == broker.brokerId())
            .toList();
    List<PartitionImage> choice = near.isEmpty() ? all : near;
    return choice.get(broker.random(choice.size())).raftGroupId();
  }

  /** Commits, and answers when the records are readable or {@link #RELEASE_MS} have passed. */
  CompletableFuture<CommitTransactionResponse> commit(TransactionCommit commit, CallContext call) {
    Deadline until = releaseDeadline(call);
    return decide(commitRequest(commit).setWaitMs(remainingMs(until)).build(), call)
        .thenCompose(decided -> released(commit, decided, until, call));
  }

  /** Commits, and answers at the decision. {@link #released} waits for the rest. */
  public CompletableFuture<DecideResponse> decide(TransactionCommit commit, CallContext call) {
    return checkHandle(commit.getHandle(), call)
        .thenCompose(checked -> decide(commitRequest(commit).build(), call));
  }

  /** Asks a deciding log; fails with what the log refused it for. */
  CompletableFuture<DecideResponse> decide(DecideRequest request, CallContext call) {
    return new Call(request, call).start();
  }

  /** Waits for the releases of a committed transaction. It does not fail. */
  public CompletableFuture<CommitTransactionResponse> released(
      TransactionCommit commit, DecideResponse decided, CallContext call) {
    return released(commit, decided, releaseDeadline(call), call);
  }

  private CompletableFuture<CommitTransactionResponse> released(
      TransactionCommit commit, DecideResponse known, Deadline until, CallContext call) {
    int waitMs = remainingMs(until);
    if (known.getPendingCount() == 0 || waitMs <= 0) {
      return CompletableFuture.completedFuture(answerOf(commit, known));
    }
    return Async.watched(
            decide(
                    requestFor(commit)
                        .setAwait(commit.getHandle().getId())
                        .setWaitMs(waitMs)
                        .build(),
                    call)
                .thenCompose(more ->
                    released(
                        commit,
                        known.toBuilder().clearPending().mergeFrom(more).build(),
                        until,
                        call)))
        .exceptionally(thrown -> answerOf(commit, known));
  }

  /** A topic that is deleted after this check loses its part, as it loses all its records. */
  private DecideRequest.Builder commitRequest(TransactionCommit commit) {
    MetadataImage image = broker.image();
    boolean isDeleted =
        commit.getPartsList().stream().anyMatch(part -> image.isDeleted(part.getParticipant()));
    return requestFor(commit)
        .setCommit(
            isDeleted
                ? commit.toBuilder()
                    .setRefusal(
                        Failures.of(TransactionErrors.topicDeleted(commit.getHandle().getId())))
                    .build()
                : commit);
  }

  private static DecideRequest.Builder requestFor(TransactionCommit commit) {
    return DecideRequest.newBuilder().setLog(TransactionId.of(commit.getHandle().getId()).log());
  }

  private Deadline releaseDeadline(CallContext call) {
    Deadline deadline = call.deadline();
    long leftMs = deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return broker.deadlineAfter(Math.min(RELEASE_MS, Math.max(leftMs / 2, leftMs - MARGIN_MS)));
  }

  private static int remainingMs(Deadline deadline) {
    return (int) deadline.timeRemaining(TimeUnit.MILLISECONDS);
  }

  private CommitTransactionResponse answerOf(TransactionCommit commit, DecideResponse known) {
    Map<Long, ReleasedPart> released = new HashMap<>();
    known.getReleasedList().forEach(part -> released.put(part.getParticipant(), part));
    Set<Long> pending = new HashSet<>(known.getPendingList());
    CommitTransactionResponse.Builder answer =
        CommitTransactionResponse.newBuilder()
            .setNextTransaction(Handles.encode(known.getHandle()));
    for (DecisionPart part : commit.getPartsList()) {
      TopicPartition source = sourceOf(broker.image(), part.getParticipant());
      ReleasedPart release = released.get(part.getParticipant());
      if (source != null && release == null && pending.contains(part.getParticipant())) {
        answer.addPending(source);
      } else if (source != null && part.getRangesCount() > 0) {
        answer
            .addRecordsBuilder()
            .setTopic(source.getTopic())
            .setPartition(source.getPartition())
            .setRecordCount(DecisionParts.recordCount(part))
            .setFirstOffset(release == null ? -1 : release.getFirstOffset())
            .setLostRecords(release == null ? 0 : release.getLostRecords());
      }
    }
    return answer.build();
  }

  /** The partition of a Raft group; null if it is deleted or not known here yet. */
  static @Nullable TopicPartition sourceOf(MetadataImage image, long raftGroupId) {
    MetadataImage.PartitionOfTopic known = image.partitionOf(raftGroupId);
    return known == null
        ? null
        : TopicPartition.newBuilder()
            .setTopic(known.topic().name())
            .setPartition(known.partition().partition())
            .build();
  }

  /** Handles and receipts name Raft groups, and anybody can make them up. */
  private static boolean namesSchemas(MetadataImage image, DecideRequest request) {
    TopicImage schemas = image.topic(TopicNames.SCHEMAS);
    long id = schemas == null ? -1 : schemas.partitions().get(0).raftGroupId();
    return request.getLog() == id
        || request.getCommit().getPartsList().stream().anyMatch(one -> one.getParticipant() == id);
  }

  /** One call. Its steps follow each other, each on the thread that ended the last. */
  private final class Call implements LeaderCall.Steps<DecideResponse> {
    private final DecideRequest request;
    private final CallContext call;
    private final Deadline waitUntil;

    /** An earlier try may have reached the log. */
    private boolean inDoubt;

    Call(DecideRequest request, CallContext call) {
      this.request = request;
      this.call = call;
      this.waitUntil = broker.deadlineAfter(request.getWaitMs());
    }

    CompletableFuture<DecideResponse> start() {
      RetryBudget budget =
          RetryBudget.of(
              broker, call.deadline(), request.hasAwait() ? request.getWaitMs() : BUDGET_MS);
      return LeaderCall.start(broker, Hop.PROXY, call.context(), budget, this)
          .handle((answer, thrown) -> {
            if (answer != null && !answer.hasFailure()) {
              return answer;
            }
            BrokerError error =
                answer == null ? Async.errorOf(thrown) : Failures.errorOf(answer.getFailure());
            // Only an outcome in the log also holds for a try that is still on its way.
            boolean isFinal =
                answer != null && error.reason() != ErrorReason.ERROR_REASON_TRANSACTION_LIMIT;
            String id =
                request.hasAbort() ? request.getAbort() : request.getCommit().getHandle().getId();
            throw new BrokerException(
                inDoubt && !isFinal && !id.isEmpty()
                    ? TransactionErrors.unanswered(id, error)
                    : error);
          });
    }

    @Override
    public Route route() {
      MetadataImage image = broker.image();
      MetadataImage.PartitionOfTopic log = image.partitionOf(request.getLog());
      if (image.isDeleted(request.getLog())) {
        return new Route.Refused(TransactionErrors.logDeleted());
      }
      if (namesSchemas(image, request)) {
        return new Route.Refused(
            Errors.invalid(
                "transaction", TopicNames.SCHEMAS, "is an internal topic; clients cannot use it"));
      }
      // The answer names the partitions, so this broker must have heard of them.
      boolean isBehind =
          request.getCommit().getPartsList().stream()
              .anyMatch(part -> part.getParticipant() >= image.nextRaftGroupId());
      return log == null || isBehind
          ? new Route.NoLeader(TransactionErrors.unknownLog())
          : leaders.route(
              log.topic(),
              log.partition().partition(),
              request.hasKafka() ? call.hop() : Hop.PROXY);
    }

    @Override
    public long raftGroupId() {
      return request.getLog();
    }

    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      // An abort appends and then reads, and either step may have failed.
      inDoubt |= request.hasAbort() || !Failures.isNotApplied(error);
      return isUnrepeatable() ? Retryable.is(error) : Retryable.isForRepeatable(error);
    }

    /** A late copy of these could fence a producer, or end its next transaction. */
    private boolean isUnrepeatable() {
      return request.getKafka().hasInit()
          || request.getKafka().hasEnd()
          || (!request.getBegin().getProducerId().isEmpty()
              && request.getBegin().getProducerEpoch() == 0);
    }

    private DecideRequest next() {
      return request.toBuilder()
          .setPrincipal(call.caller().principal())
          .setWaitMs(Math.max(0, remainingMs(waitUntil)))
          .build();
    }

    @Override
    public CompletableFuture<DecideResponse> runLocally(Route.Local leader) {
      return local.decide(next());
    }

    @Override
    public CompletableFuture<DecideResponse> forward(int brokerId) {
      Forwarder.Effect effect =
          isUnrepeatable() || request.hasCommit() ? Forwarder.Effect.WRITE : Forwarder.Effect.READ;
      Deadline deadline = call.deadline();
      return leaders
          .forwarder()
          .unary(
              Forwarder.Destination.of(brokerId).onBehalfOf(call.caller()),
              DecisionServiceGrpc.getDecideMethod(),
              next(),
              effect,
              deadline == null ? broker.deadlineAfter(BUDGET_MS + request.getWaitMs()) : deadline);
    }
  }
}
