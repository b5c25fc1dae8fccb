// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.Message;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.tls.CallStream;
import dev.almadia.broker.transport.core.Hop;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what each call holds for its principal: itself, its parsed request, and the responses that
 * its client has not taken. It runs behind the access gate and before the wait for a quota. Any
 * thread.
 *
 * <p>The HTTP and Kafka ports count their calls and responses themselves, so only the parsed
 * request counts for them. A broker's own calls are not counted.
 */
public final class MemoryGate implements ServerInterceptor {
  /** Administrative calls have a share of their own, so that a remedy finds room. */
  static final String ADMINISTRATION = "system:administration";

  /** The heap of a waiting call, without its headers. */
  private static final int CALL_BYTES = 6 << 10;

  /** Smaller messages are not counted, so heartbeats and commits pass while memory is full. */
  public static final int FREE_BYTES = 2 << 10;

  /** gRPC calls a stream ready while less than this is unsent. */
  private static final int READY_BYTES = 32 << 10;

  /** A smaller request is estimated from its size, and a larger one field by field. */
  private static final int WALKED_BYTES_MIN = 32 << 10;

  private static final int PARSED_PER_WIRE_BYTE = 16;
  private static final int OBJECT_BYTES = 56;
  private static final int STALLED_TICKS_MAX = 5;

  public static final long TICK_MS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(MemoryGate.class);
  private static final Context.Key<CountedCall<?, ?>> CALL = Context.key("almadia-call-memory");

  private final MemoryBounds memory;
  private final AccessControl access;

  /** The calls of the public port that have had a counted response. */
  private final Map<CountedCall<?, ?>, CallStream> responding = new ConcurrentHashMap<>();

  public MemoryGate(MemoryBounds memory, AccessControl access) {
    this.memory = memory;
    this.access = access;
  }

  MemoryBounds memory() {
    return memory;
  }

  /**
   * Reserves room for a unary response, for a handler that must undo its effect if there is none.
   */
  public static boolean tryReserve(Context context, Message response) {
    CountedCall<?, ?> call = CALL.get(context);
    return call == null || call.tryReserve(response.getSerializedSize());
  }

  /** Ends calls whose clients have stopped reading, while their principal is short of memory. */
  public void tick() {
    int ended = 0;
    for (Map.Entry<CountedCall<?, ?>, CallStream> one : responding.entrySet()) {
      CountedCall<?, ?> call = one.getKey();
      if (call.tickStalled() && memory.of(Bound.RESPONSES).isShort(call.principal)) {
        call.responses.close();
        one.getValue().reset();
        ended++;
      }
    }
    if (ended > 0) {
      LOG.info(
          "ended {} calls whose clients do not read, because {} is nearly full",
          ended,
          Bound.RESPONSES.setting().key());
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    CallContext current = CallContext.current();
    Caller caller = current.caller();
    boolean isForwarded = current.hop() == Hop.FORWARDED;
    if (caller.kind() == Caller.Kind.SYSTEM || (isForwarded && isOfBroker(caller, headers))) {
      return next.startCall(call, headers);
    }
    String principal =
        isAdministration(caller, call.getMethodDescriptor()) ? ADMINISTRATION : caller.principal();
    CallStream stream = PartialMessages.assign(principal);
    if (stream != null && !(access.isEnforced() && caller.kind() == Caller.Kind.ANONYMOUS)) {
      stream.claimConnection(caller.principal().isEmpty() ? Caller.NOBODY : principal).require();
    }
    CountedCall<Q, R> counted =
        new CountedCall<>(call, principal, stream, stream != null || isForwarded);
    // The context ends when the transport has sent or dropped the last response.
    current.context().addListener(ended -> counted.release(), Runnable::run);
    if (counted.isOnGrpcPort && !counted.own.trySet(CALL_BYTES + bytesOf(headers))) {
      throw new BrokerException(memory.throttled(Bound.CALLS, principal));
    }
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(
            current.context().withValue(CALL, counted), counted, headers, next)) {
      @Override
      public void onMessage(Q message) {
        counted.received((Message) message);
        super.onMessage(message);
      }

      @Override
      public void onReady() {
        counted.drained();
        super.onReady();
      }
    };
  }

  /** Without TLS the access gate takes every forwarded call as anonymous. */
  private static boolean isOfBroker(Caller caller, Metadata headers) {
    ForwardedCallers.Mark mark =
        caller.kind() == Caller.Kind.ANONYMOUS ? ForwardedCallers.decode(headers) : null;
    return mark != null && mark.caller().kind() == Caller.Kind.SYSTEM;
  }

  private boolean isAdministration(Caller caller, MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        && !QuotaGate.isWrite(method)
        && !QuotaGate.isRead(method)
        && (caller.kind() == Caller.Kind.ANONYMOUS ? !access.isEnforced() : access.isAdmin(caller));
  }

  private static long bytesOf(Metadata headers) {
    long bytes = 0;
    for (byte[] part : InternalMetadata.serialize(headers)) {
      bytes += part.length;
    }
    return 2 * bytes;
  }

  /** Estimates the heap of a parsed value. Two bytes on the wire can make an object. */
  static long heapBytesOf(Object value) {
    if (value instanceof Message message) {
      return OBJECT_BYTES * (1L + message.getUnknownFields().getSerializedSize())
          + heapBytesOf(message.getAllFields().values());
    }
    if (value instanceof Collection<?> values) {
      return values.stream().mapToLong(MemoryGate::heapBytesOf).sum();
    }
    if (value instanceof ByteString bytes) {
      return (long) OBJECT_BYTES + bytes.size();
    }
    return value instanceof String text ? OBJECT_BYTES + text.length() : Long.BYTES;
  }

  private static boolean isReadOnly(MethodDescriptor<?, ?> method) {
    return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
        && schema.getMethodDescriptor().getOptions().getIdempotencyLevel()
            == IdempotencyLevel.NO_SIDE_EFFECTS;
  }

  private final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final String principal;
    private final @Nullable CallStream stream;
    private final boolean isOnGrpcPort;
    private final FairShares.Holding own;
    private final FairShares.Holding requests;
    private final FairShares.Holding responses;

    /** The handler's thread only. */
    private boolean isRefused;

    // The rest is under this object's lock.
    private long firstRequestBytes = -1;
    private long requestBytes;
    private long unsentBytes;
    private long lastResponseBytes;
    private int stalledTicks;
    private boolean isOver;

    CountedCall(
        ServerCall<Q, R> call,
        String principal,
        @Nullable CallStream stream,
        boolean isOnGrpcPort) {
      super(call);
      this.principal = principal;
      this.stream = stream;
      this.isOnGrpcPort = isOnGrpcPort;
      own = memory.of(Bound.CALLS).open(principal);
      requests = memory.of(Bound.REQUESTS).open(principal);
      responses = memory.of(Bound.RESPONSES).open(principal);
    }

    /**
     * The first request stays to the end. A later one counts until the handler asks for the next.
     */
    synchronized void received(Message request) {
      long bytes = request.getSerializedSize();
      if (QuotaGate.isWrite(getMethodDescriptor())) {
        bytes = isOnGrpcPort ? bytes : 0;
      } else {
        bytes = bytes < WALKED_BYTES_MIN ? bytes * PARSED_PER_WIRE_BYTE : heapBytesOf(request);
      }
      bytes = bytes > FREE_BYTES ? bytes : 0;
      if (firstRequestBytes < 0) {
        if (bytes > 0 && !requests.trySet(bytes)) {
          throw new BrokerException(memory.throttled(Bound.REQUESTS, principal));
        }
        firstRequestBytes = bytes;
        requestBytes = bytes;
      } else {
        countLaterRequest(bytes);
      }
    }

    private synchronized void countLaterRequest(long bytes) {
      if (firstRequestBytes >= 0 && requestBytes != firstRequestBytes + bytes) {
        requestBytes = firstRequestBytes + bytes;
        requests.set(requestBytes);
      }
    }

    @Override
    public void request(int messages) {
      countLaterRequest(0);
      super.request(messages);
    }

    boolean tryReserve(long bytes) {
      return !isOnGrpcPort || bytes <= FREE_BYTES || responses.trySet(bytes);
    }

    @Override
    public void sendMessage(R response) {
      int bytes = ((Message) response).getSerializedSize();
      if (isUnary() && !tryReserve(bytes) && isReadOnly(getMethodDescriptor())) {
        isRefused = true;
      } else {
        super.sendMessage(response);
        countUnsent(bytes);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      super.close(
          isRefused
              ? Status.UNKNOWN.withCause(
                  new BrokerException(memory.throttled(Bound.RESPONSES, principal)))
              : status,
          trailers);
    }

    private boolean isUnary() {
      return getMethodDescriptor().getType().serverSendsOneMessage();
    }

    /**
     * The handler may have sent again before gRPC's notice arrives, so the notice itself is the
     * proof.
     */
    synchronized void drained() {
      if (!isUnary() && unsentBytes > 0) {
        stalledTicks = 0;
        unsentBytes = isReady() ? 0 : READY_BYTES + lastResponseBytes;
        responses.set(unsentBytes);
      }
    }

    synchronized void countUnsent(int more) {
      if (isOver || !isOnGrpcPort) {
        return;
      }
      long before = unsentBytes;
      lastResponseBytes = more;
      if (isUnary()) {
        unsentBytes += more > FREE_BYTES ? more : 0;
      } else {
        unsentBytes = isReady() ? 0 : Math.max(unsentBytes, READY_BYTES) + more;
      }
      if (unsentBytes != before) {
        responses.set(unsentBytes);
        if (before == 0 && stream != null) {
          stalledTicks = 0;
          responding.put(this, stream);
        }
      }
    }

    synchronized boolean tickStalled() {
      return unsentBytes > 0 && ++stalledTicks > STALLED_TICKS_MAX;
    }

    synchronized void release() {
      isOver = true;
      responding.remove(this);
      own.close();
      requests.close();
      responses.close();
    }
  }
}
