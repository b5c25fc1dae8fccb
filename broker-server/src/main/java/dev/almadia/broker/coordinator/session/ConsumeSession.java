// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.core.MemberOptions;
import dev.almadia.broker.coordinator.transaction.DecisionCalls;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.GoAwayNotifier;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.GoingAway;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Counter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One Consume stream: joins the group and runs a {@link Member} until the stream ends. Any thread
 * may call; all steps run on the {@link StreamExecutor}.
 *
 * <p>The session requests the client's next message only when the previous one is handled and few
 * bytes are unanswered. So gRPC's flow control blocks a client that commits without reading the
 * responses. The session timeout runs only while a message is requested.
 */
final class ConsumeSession implements StreamObserver<ConsumeRequest> {
  /** Limit on unanswered commits plus responses that the client has not read. */
  private static final long UNANSWERED_BYTES_MAX = 1 << 20;

  /** How long a join is tried. */
  private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The wait for the metadata leader if a topic is unknown. The member joins in any case. */
  private static final long BARRIER_MS = 2_000;

  private enum State {
    /** The client has not sent {@code open}. */
    NEW,
    /** The coordinator has not answered the join. */
    JOINING,
    /** The client is a member. */
    OPEN,
    /** The stream has ended. */
    ENDED
  }

  /**
   * The services that all sessions share.
   *
   * @param delivered counts records that were sent
   */
  record Services(
      BrokerContext broker,
      PartitionReads reads,
      GroupCalls calls,
      DecisionCalls decisions,
      Counter delivered) {}

  private final Services services;
  private final BrokerContext broker;
  private final CallContext call;
  private final ServerCallStreamObserver<OpaqueConsumeResponse> out;
  private final Outbox outbox;
  private final GoAwayNotifier goAway;
  private final StreamExecutor executor;
  private @Nullable Member member; // null until joined
  private boolean owesRequest; // the client's next message is not requested yet
  private boolean mayLackTopics; // a topic that is unknown here may exist
  private boolean halfClosed; // the client has closed its side
  private long requestedNanos; // when the client's next message was requested

  // Written on the stream executor; others look at it to forget the session.
  private volatile State state = State.NEW;
  private volatile boolean stalled;

  ConsumeSession(
      Services services, CallContext call, ServerCallStreamObserver<OpaqueConsumeResponse> out) {
    this.services = services;
    this.broker = services.broker();
    // Reads go to the leaders for the client, wherever it is connected.
    this.call = call.ofSession();
    this.out = out;
    this.executor = new StreamExecutor(broker, call.caller(), this::fail);
    this.outbox = new Outbox(out);
    this.goAway = new GoAwayNotifier(broker);
  }

  boolean ended() {
    return state == State.ENDED;
  }

  /** Whether a partition of the member is stalled. */
  boolean isStalled() {
    return stalled;
  }

  /** Requests the first message. Must be called in the gRPC handler. */
  void begin() {
    out.disableAutoRequest();
    out.setOnCancelHandler(() -> executor.execute(this::disconnected));
    out.setOnReadyHandler(() -> executor.execute(this::ready));
    out.request(1);
  }

  @Override
  public void onNext(ConsumeRequest request) {
    executor.execute(() -> handle(request));
  }

  @Override
  public void onError(Throwable thrown) {
    executor.execute(this::disconnected);
  }

  /** A client that closes its side leaves the group. */
  @Override
  public void onCompleted() {
    executor.execute(() -> {
      halfClosed = true;
      if (state == State.NEW) {
        complete();
      } else if (member != null) {
        member.halfClosed();
      }
    });
  }

  /** To be called a few times a second. */
  void tick() {
    executor.execute(() -> {
      if (state != State.OPEN || member == null) {
        endIfStopping();
        return;
      }
      GoingAway message = goAway.turn();
      if (message != null) {
        outbox.send(OpaqueConsumeResponse.newBuilder().setGoingAway(message).build());
      } else if (goAway.isOver()) {
        fail(Errors.stopping(broker.brokerId()));
        return;
      }
      if (!owesRequest && member.isTimedOut(broker.nanoTime() - requestedNanos)) {
        fail(member.fenced("expired"));
        return;
      }
      member.tick();
      stalled = member.isStalled();
      requestNext();
    });
  }

  /** A stopping broker ends a stream that has not joined: no coordinator may be left to answer. */
  private void endIfStopping() {
    if (broker.isStopping()) {
      fail(Errors.stopping(broker.brokerId()));
    }
  }

  private void handle(ConsumeRequest request) {
    if (state == State.ENDED) {
      return;
    }
    owesRequest = true;
    if (request.hasOpen()) {
      if (state == State.NEW) {
        open(request.getOpen());
      } else {
        fail(Errors.invalid("message", "open", "must be the first message, sent only once"));
      }
    } else if (member == null) {
      fail(Errors.invalid("message", nameOf(request), "the first must be open"));
    } else {
      member.handle(request);
      requestNext();
    }
  }

  private static String nameOf(ConsumeRequest request) {
    return request.getMessageCase().name().toLowerCase(Locale.ROOT);
  }

  private void open(ConsumeOpen request) {
    Decision<ConsumeOpen> decision =
        RedriveGroups.checkOrdinary(request.getGroup(), broker.image())
            .then(ok -> MemberOptions.of(request));
    if (decision.isRefused()) {
      fail(decision.error());
      return;
    }
    ConsumeOpen options = decision.value();
    boolean isNamed = !options.getMemberId().isEmpty();
    ConsumeOpen named = isNamed ? options : options.toBuilder().setMemberId(newMemberId()).build();
    SessionContext context =
        new SessionContext(
            broker, services.reads(), services.decisions(), call, named, outbox, executor);
    state = State.JOINING;
    if (missingTopics(named).isEmpty()) {
      begin(context, isNamed);
      return;
    }
    Async.whenDone(
        broker.metadataBarrier(broker.deadlineAfter(BARRIER_MS)),
        (passed, thrown) ->
            executor.handOff(() -> {
              mayLackTopics = thrown != null;
              begin(context, isNamed);
            }));
  }

  private List<String> missingTopics(ConsumeOpen options) {
    return options.getTopicsList().stream()
        .filter(topic -> broker.image().topic(topic) == null)
        .toList();
  }

  private void begin(SessionContext context, boolean isNamed) {
    if (context.isExactlyOnce()) {
      Async.whenDone(
          services.decisions().begin(context.options().getGroup(), call),
          handle -> executor.handOff(() -> join(context, isNamed, handle)),
          error -> executor.handOff(() -> fail(error)));
    } else {
      join(context, isNamed, ByteString.EMPTY);
    }
  }

  private void join(SessionContext context, boolean isNamed, ByteString transaction) {
    if (state == State.ENDED) {
      return;
    }
    ConsumeOpen named = context.options();
    long beganNanos = broker.nanoTime();
    GroupCommand join =
        GroupCommand.newBuilder()
            .setGroup(named.getGroup())
            .setOwner(context.call().caller().principal())
            .setRemembersTopics(true)
            .setJoin(
                MemberOptions.join(named)
                    .addAllPrincipals(context.patternPrincipals())
                    .setBrokerId(broker.brokerId())
                    .setMetadataRevision(broker.image().revision()))
            .build();
    Async.whenDone(
        new GroupCommandSender(broker, services.calls(), CallRights.READER.get(call.context()))
            .change(
                join,
                () ->
                    state == State.JOINING
                        && !broker.isCutOff()
                        && broker.nanoTime() - beganNanos < JOIN_NANOS),
        result -> executor.handOff(() -> joined(context, isNamed, result, transaction)),
        error -> executor.handOff(() -> fail(error)));
  }

  private String newMemberId() {
    return String.format(
        Locale.ROOT,
        "member-%08x%08x",
        broker.random(Integer.MAX_VALUE),
        broker.random(Integer.MAX_VALUE));
  }

  private void joined(
      SessionContext context, boolean isNamed, GroupResult result, ByteString transaction) {
    if (result.hasFailure()) {
      fail(Statuses.errorOf(result.getFailure()));
      return;
    }
    Member joined = new Member(context, services, result, new MemberStream());
    if (state == State.ENDED) {
      // The client has disconnected meanwhile. It can resume only if it chose its member id.
      joined.disconnected(isNamed);
      return;
    }
    state = State.OPEN;
    member = joined;
    outbox.send(
        OpaqueConsumeResponse.newBuilder()
            .setOpened(
                ConsumeOpened.newBuilder()
                    .setMemberId(context.options().getMemberId())
                    .setMemberEpoch(result.getMemberEpoch())
                    .addAllMissingTopics(
                        mayLackTopics ? List.of() : missingTopics(context.options()))
                    .setTransaction(transaction)
                    .setIsNewMember(result.getIsNewMember())
                    .setSessionTimeoutMs(context.options().getSessionTimeoutMs())
                    .setPartitionCreditBytes(context.options().getPartitionCreditBytes())
                    .setResumeWindowMs(context.options().getResumeWindowMs()))
            .build());
    joined.begin();
    if (halfClosed) {
      joined.halfClosed();
    }
    requestNext();
  }

  private void requestNext() {
    Member present = member;
    if (owesRequest
        && state == State.OPEN
        && present != null
        && outbox.waitingBytes() + present.unansweredBytes() < UNANSWERED_BYTES_MAX) {
      owesRequest = false;
      requestedNanos = broker.nanoTime();
      out.request(1);
    }
  }

  private void ready() {
    outbox.flush();
    if (state == State.OPEN && member != null) {
      member.ready();
      requestNext();
    }
  }

  private void disconnected() {
    if (state != State.ENDED) {
      state = State.ENDED;
      outbox.close();
      if (member != null) {
        member.disconnected(true);
      }
    }
  }

  private void complete() {
    if (state != State.ENDED) {
      state = State.ENDED;
      outbox.complete();
    }
  }

  private void fail(BrokerError error) {
    if (state != State.ENDED) {
      state = State.ENDED;
      outbox.fail(Statuses.toException(error));
      if (member != null) {
        member.disconnected(true);
      }
    }
  }

  /** The member's access to the stream. */
  private final class MemberStream implements Member.Stream {
    @Override
    public void fail(BrokerError error) {
      ConsumeSession.this.fail(error);
    }

    @Override
    public void complete() {
      ConsumeSession.this.complete();
    }

    @Override
    public void answered() {
      requestNext();
    }
  }
}
