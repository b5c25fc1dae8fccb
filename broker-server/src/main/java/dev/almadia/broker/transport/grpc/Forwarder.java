// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.v1.ErrorReason;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a unary call to another broker's internal port. A header keeps that broker from
 * forwarding it again. Any thread; nothing blocks.
 *
 * <p>If the connection breaks before a write's headers were sent, the write was not applied and the
 * caller may try the next leader. After that, the result is OUTCOME_UNKNOWN. An error with a reason
 * is passed on unchanged.
 *
 * <p>A request that was corrupted in transit had no effect and is resent. After a corrupted
 * response, the call is resent if that is safe; otherwise its outcome is unknown.
 */
public final class Forwarder {
  /** Marks a call that another broker forwarded; the value is that broker's id. */
  public static final Metadata.Key<String> FORWARDED =
      Metadata.Key.of("almadia-forwarded", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * Id of the topic that the forwarding broker means. Names are used again: without it a call that
   * is under way while its topic is deleted and created anew would reach another topic than the one
   * that it was checked against.
   */
  public static final Metadata.Key<String> TOPIC_ID =
      Metadata.Key.of("almadia-topic-id", Metadata.ASCII_STRING_MARSHALLER);

  /** The original caller, for display; see {@link CallContext#requestedBy}. */
  static final Metadata.Key<String> REQUESTED_BY =
      Metadata.Key.of("almadia-requested-by", Metadata.ASCII_STRING_MARSHALLER);

  /** A forwarded call waits this long if its caller set no deadline. */
  private static final long DEFAULT_DEADLINE_MS = 30_000;

  private static final long RETRY_AFTER_MS = 50;

  /** Most immediate resends of a call whose request or response was corrupted. */
  private static final int RESENDS_MAX = 4;

  /** Whether a call changes something. */
  public enum Effect {
    /** A read, which may be repeated. */
    READ,
    /** An idempotent write. A lost response leaves its outcome unknown. */
    WRITE_ONCE,
    /** A write that must not be repeated. A lost response leaves its outcome unknown. */
    WRITE
  }

  /**
   * Where a call goes, and for whom.
   *
   * @param brokerId the broker
   * @param topicId the topic that it is about, 0 if it is about none or any
   * @param caller required for a method of the public API; with an internal one, only {@link
   *     Caller#SYSTEM} matters, and says that no client has asked
   */
  public record Destination(int brokerId, long topicId, @Nullable Caller caller) {
    /** A broker, for a call that is not about a topic. */
    public static Destination of(int brokerId) {
      return new Destination(brokerId, 0, null);
    }

    /** A copy for a call that this caller asked for. */
    public Destination onBehalfOf(Caller original) {
      return new Destination(brokerId, topicId, original);
    }
  }

  private final int self;
  private final @Nullable AccessControl access;
  private final Deadline.Ticker ticker;
  private final IntFunction<@Nullable ManagedChannel> channels;

  /**
   * A forwarder that names no callers, for internal methods.
   *
   * @param self this broker's id
   * @param ticker the broker's clock
   * @param channels way to a broker's internal port, null if it is not known
   */
  public Forwarder(
      int self, Deadline.Ticker ticker, IntFunction<@Nullable ManagedChannel> channels) {
    this(self, ticker, channels, null);
  }

  private Forwarder(
      int self,
      Deadline.Ticker ticker,
      IntFunction<@Nullable ManagedChannel> channels,
      @Nullable AccessControl access) {
    this.access = access;
    this.self = self;
    this.ticker = ticker;
    this.channels = channels;
  }

  /** A forwarder that also names the callers of public methods. */
  public Forwarder withCallers(AccessControl control) {
    return new Forwarder(self, ticker, channels, control);
  }

  /**
   * Forwards a unary call.
   *
   * @param deadline of the caller's call, null if it has none
   * @return fails with a {@link BrokerException}; completed on a transport thread, so what follows
   *     must not block
   */
  public <Q, R> CompletableFuture<R> unary(
      Destination to,
      MethodDescriptor<Q, R> method,
      Q request,
      Effect effect,
      @Nullable Deadline deadline) {
    if (to.caller() == null && isPublic(method)) {
      throw new IllegalArgumentException(method.getFullMethodName() + " needs a caller");
    }
    Sending<Q, R> sending =
        new Sending<>(
            to,
            method,
            request,
            effect,
            deadline == null
                ? Deadline.after(DEFAULT_DEADLINE_MS, TimeUnit.MILLISECONDS, ticker)
                : deadline);
    sending.run();
    return sending.answer;
  }

  private static boolean isPublic(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().startsWith(ErrorInterceptor.PUBLIC_API);
  }

  /** One call, which is sent again where bits flipped. One step at a time. */
  private final class Sending<Q, R> {
    private final Destination to;
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Effect effect;
    private final Deadline deadline;
    private final String requestedBy = CallContext.current().requestedBy();
    private final CompletableFuture<R> answer = new CompletableFuture<>();
    private int resends;

    /** Whether an earlier attempt with a corrupted response may have been applied. */
    private boolean inDoubt;

    private Sending(
        Destination to,
        MethodDescriptor<Q, R> method,
        Q request,
        Effect effect,
        Deadline deadline) {
      this.to = to;
      this.method = method;
      this.request = request;
      this.effect = effect;
      this.deadline = deadline;
    }

    private void run() {
      ManagedChannel channel = channels.apply(to.brokerId());
      if (channel == null) {
        fail(unreachable(to.brokerId()));
        return;
      }
      SentTracer sent = new SentTracer();
      ClientCall<Q, R> call =
          channel.newCall(
              method, CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(sent));
      call.start(
          new ClientCall.Listener<>() {
            private @Nullable R message;

            @Override
            public void onMessage(R received) {
              message = received;
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              R received = message;
              if (status.isOk() && received != null) {
                answer.complete(received);
              } else {
                ended(status, trailers, sent.headersSent);
              }
            }
          },
          headers());
      call.request(2);
      call.sendMessage(request);
      call.halfClose();
    }

    private Metadata headers() {
      Metadata headers = new Metadata();
      headers.put(FORWARDED, Integer.toString(self));
      if (!requestedBy.isEmpty()) {
        headers.put(REQUESTED_BY, requestedBy);
      }
      if (to.topicId() != 0) {
        headers.put(TOPIC_ID, Long.toString(to.topicId()));
      }
      Caller caller = namedCaller();
      if (access != null && caller != null && access.isForwarded(caller)) {
        headers.put(
            ForwardedCallers.HEADER,
            ForwardedCallers.encode(caller, access.revision(), access.isListedAdmin(caller)));
      }
      return headers;
    }

    private @Nullable Caller namedCaller() {
      Caller caller = to.caller();
      if (isPublic(method)) {
        return caller;
      }
      boolean isOwnWork = caller != null && caller.kind() == Caller.Kind.SYSTEM;
      return ForwardedCallers.isCheckedBySender(method) && !isOwnWork ? Caller.ANONYMOUS : null;
    }

    private void ended(Status status, Metadata trailers, boolean wasSent) {
      BrokerError known = reasonOf(status, trailers);
      boolean nothingDone = isDamagedRequest(status, known);
      boolean isDamaged = nothingDone || status.getCause() instanceof DamagedMessageException;
      if (isDamaged && (nothingDone || effect != Effect.WRITE) && resends < RESENDS_MAX) {
        resends++;
        inDoubt |= !nothingDone && effect == Effect.WRITE_ONCE;
        run();
      } else if (nothingDone) {
        fail(damaged(to.brokerId()));
      } else if (known != null && PeerIdentity.isRefusal(known)) {
        // The client's credentials are not at fault, so it should retry.
        fail(
            new BrokerError(
                ErrorReason.ERROR_REASON_NO_LEADER,
                known.message(),
                known.metadata(),
                RETRY_AFTER_MS,
                null));
      } else {
        boolean isWrite = wasSent && effect != Effect.READ;
        fail(known == null ? errorOf(to.brokerId(), status, isWrite) : known);
      }
    }

    private void fail(BrokerError error) {
      answer.completeExceptionally(
          new BrokerException(inDoubt ? outcomeUnknown(to.brokerId()) : error));
    }
  }

  /** The error that the other broker sent; null if there is none or it is unreadable. */
  private static @Nullable BrokerError reasonOf(Status status, Metadata trailers) {
    try {
      return Statuses.errorOf(status.asRuntimeException(trailers));
    } catch (IllegalArgumentException e) {
      return null; // of a broker that makes no checksums
    }
  }

  /**
   * Whether the peer rejected the request as corrupted, without applying it. A peer without message
   * checksums detects that by the records' checksum, which was valid when they were sent.
   */
  private static boolean isDamagedRequest(Status status, @Nullable BrokerError known) {
    return (status.getCause() instanceof DamagedMessageException damage && damage.isRequest())
        || (known != null && known.reason() == ErrorReason.ERROR_REASON_CHECKSUM_MISMATCH);
  }

  private static BrokerError errorOf(int brokerId, Status status, boolean isWrite) {
    if (isWrite) {
      return outcomeUnknown(brokerId);
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return BrokerError.of(
              ErrorReason.ERROR_REASON_READ_TIMEOUT,
              "Broker " + brokerId + " did not answer in time",
              "broker_id",
              brokerId)
          .retryAfter(RETRY_AFTER_MS);
    }
    return unreachable(brokerId);
  }

  private static BrokerError outcomeUnknown(int brokerId) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "No complete response from broker "
            + brokerId
            + " arrived; the write may have been applied",
        "broker_id",
        brokerId);
  }

  private static BrokerError damaged(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "What is sent to broker " + brokerId + ", which should lead, arrives damaged",
            "broker_id",
            brokerId)
        .retryAfter(RETRY_AFTER_MS);
  }

  private static BrokerError unreachable(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "Broker " + brokerId + ", which should lead, cannot be reached",
            "broker_id",
            brokerId)
        .retryAfter(RETRY_AFTER_MS);
  }

  /** Notes whether the call's headers reached the transport. One per call. */
  private static final class SentTracer extends ClientStreamTracer.Factory {
    // Written by the transport thread before it reports the end of the call on the same thread;
    // volatile because a call that never got a transport ends on another one.
    private volatile boolean headersSent;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundHeaders() {
          headersSent = true;
        }
      };
    }
  }
}
