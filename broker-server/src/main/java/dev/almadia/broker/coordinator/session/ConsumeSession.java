// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.core.MemberOptions;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.GoAwayNotifier;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.GoingAway;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Counter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Consume stream: joins the group, and is the member until it ends. Everything happens in the
 * synchronization context, one step at a time, on whichever thread brought the step.
 *
 * <p>A message of the client is asked for only when the one before is taken and not too much is
 * unanswered, so a client that commits without reading the answers is held by gRPC.
 */
final class ConsumeSession implements StreamObserver<ConsumeRequest> {
  private static final Logger LOG = LoggerFactory.getLogger(ConsumeSession.class);

  /** Commits without an answer, and answers that the client has not read, in bytes. */
  private static final long UNANSWERED_BYTES_MAX = 1 << 20;

  /** How long a join is tried. */
  private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private enum State {
    /** Nothing was asked for. */
    NEW,
    /** The group is being asked. */
    JOINING,
    /** The client is a member. */
    OPEN,
    /** It is over. */
    ENDED
  }

  /**
   * What sessions are made of.
   *
   * @param delivered counts records that were sent
   */
  record Surroundings(
      BrokerContext broker, PartitionReads reads, GroupCalls calls, Counter delivered) {}

  private final Surroundings around;
  private final BrokerContext broker;
  private final CallContext call;
  private final ServerCallStreamObserver<OpaqueConsumeResponse> out;
  private final Outbox outbox;
  private final GoAwayNotifier farewell;
  private final SynchronizationContext sync =
      new SynchronizationContext((thread, thrown) -> broke(thrown));
  private @Nullable Member member;
  private boolean owesRequest;
  private boolean halfClosed;
  // Written in the synchronization context; others look at it to forget the session.
  private volatile State state = State.NEW;
  private volatile boolean stalled;

  ConsumeSession(
      Surroundings around, CallContext call, ServerCallStreamObserver<OpaqueConsumeResponse> out) {
    this.around = around;
    this.broker = around.broker();
    // Reads go to the leaders for the client, wherever it is connected.
    this.call = call.ofSession();
    this.out = out;
    this.outbox = new Outbox(out);
    this.farewell = new GoAwayNotifier(broker);
  }

  boolean ended() {
    return state == State.ENDED;
  }

  /** Whether the client holds records and gives no sign. */
  boolean isStalled() {
    return stalled;
  }

  /** Asks for the first message; in the method's handler. */
  void begin() {
    out.disableAutoRequest();
    out.setOnCancelHandler(() -> sync.execute(this::gone));
    out.setOnReadyHandler(() -> sync.execute(this::ready));
    out.request(1);
  }

  @Override
  public void onNext(ConsumeRequest request) {
    sync.execute(() -> take(request));
  }

  @Override
  public void onError(Throwable thrown) {
    sync.execute(this::gone);
  }

  /** As if the client had sent leave. */
  @Override
  public void onCompleted() {
    sync.execute(
        () -> {
          halfClosed = true;
          if (state == State.NEW) {
            complete();
          } else if (member != null) {
            member.leave();
          }
        });
  }

  /** To be called a few times a second. */
  void tick() {
    sync.execute(
        () -> {
          if (state != State.OPEN || member == null) {
            endIfStopping();
            return;
          }
          GoingAway message = farewell.turn();
          if (message != null) {
            outbox.say(OpaqueConsumeResponse.newBuilder().setGoingAway(message).build());
          } else if (farewell.isOver()) {
            fail(Errors.stopping(broker.brokerId()));
            return;
          }
          member.tick();
          stalled = member.isStalled();
          requestNext();
        });
  }

  /** There is no membership to wind up yet, and there may be nobody who could grant one. */
  private void endIfStopping() {
    if (broker.isStopping()) {
      fail(Errors.stopping(broker.brokerId()));
    }
  }

  private void take(ConsumeRequest request) {
    if (state == State.ENDED) {
      return;
    }
    owesRequest = true;
    if (request.hasOpen()) {
      if (state == State.NEW) {
        open(request.getOpen());
      } else {
        fail(Errors.invalid("message", "open", "must be the first message, and only that"));
      }
    } else if (member == null) {
      fail(Errors.invalid("message", nameOf(request), "the first must be open"));
    } else {
      member.take(request);
      requestNext();
    }
  }

  private static String nameOf(ConsumeRequest request) {
    return request.getMessageCase().name().toLowerCase(Locale.ROOT);
  }

  private void open(ConsumeOpen request) {
    Decision<ConsumeOpen> decision = MemberOptions.of(request);
    if (decision instanceof Decision.Refused<ConsumeOpen> refused) {
      fail(refused.error());
      return;
    }
    ConsumeOpen terms = ((Decision.Accepted<ConsumeOpen>) decision).value();
    boolean isNamed = !terms.getMemberId().isEmpty();
    ConsumeOpen named = isNamed ? terms : terms.toBuilder().setMemberId(newMemberId()).build();
    SessionParts parts = new SessionParts(broker, around.reads(), call, named, outbox, sync);
    state = State.JOINING;
    long beganNanos = broker.nanoTime();
    GroupCommand join =
        GroupCommand.newBuilder()
            .setGroup(named.getGroup())
            .setJoin(
                MemberOptions.join(named)
                    .setBrokerId(broker.brokerId())
                    .setMetadataRevision(broker.image().revision()))
            .build();
    Later.whenDone(
        new GroupChanges(broker, around.calls())
            .change(
                join,
                () ->
                    state == State.JOINING
                        && !broker.isCutOff()
                        && broker.nanoTime() - beganNanos < JOIN_NANOS),
        result -> parts.enter(() -> joined(parts, isNamed, result)),
        error -> parts.enter(() -> fail(error)));
  }

  private String newMemberId() {
    return String.format(
        Locale.ROOT,
        "member-%08x%08x",
        broker.random(Integer.MAX_VALUE),
        broker.random(Integer.MAX_VALUE));
  }

  private void joined(SessionParts parts, boolean isNamed, GroupResult result) {
    if (result.hasFailure()) {
      fail(Statuses.errorOf(result.getFailure()));
      return;
    }
    Member joined = new Member(parts, around, result, new EndOfStream());
    if (state == State.ENDED) {
      // The client went meanwhile. Without a name of its own it cannot come back.
      joined.gone(isNamed);
      return;
    }
    state = State.OPEN;
    member = joined;
    outbox.say(
        OpaqueConsumeResponse.newBuilder()
            .setOpened(
                ConsumeOpened.newBuilder()
                    .setMemberId(parts.terms().getMemberId())
                    .setMemberEpoch(result.getMemberEpoch())
                    .setResumeWindowMs(parts.terms().getResumeWindowMs()))
            .build());
    joined.begin();
    if (halfClosed) {
      joined.leave();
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

  /** The client broke off. */
  private void gone() {
    if (state != State.ENDED) {
      state = State.ENDED;
      outbox.close();
      if (member != null) {
        member.gone(true);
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
        member.gone(true);
      }
    }
  }

  private void broke(Throwable thrown) {
    LOG.error("a consumer's session broke", thrown);
    sync.execute(() -> fail(Errors.internal(broker.brokerId())));
  }

  /** What the member may do to the stream. */
  private final class EndOfStream implements Member.Stream {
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
