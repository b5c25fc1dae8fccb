// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageLite;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.quota.Pace;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.StoredBatch;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies quotas to the calls of authenticated clients, at the broker that they are connected to.
 *
 * <p>No response is held back. Instead the next request is not read until the earlier ones are paid
 * for, and flow control slows the client. Streams of records ask {@link #sendPermit}, so that their
 * heartbeats and commit responses still flow.
 */
public final class QuotaGate implements ServerInterceptor {
  /**
   * The transport's connection. Calls without one come from inside the broker and are not charged.
   */
  public static final Attributes.Key<Quotas.Connection> CONNECTION =
      Attributes.Key.create("almadia-quota-connection");

  /** The usage of a call that has waited for its quota already. Its port closes it. */
  public static final Attributes.Key<Quotas.Usage> ADMITTED =
      Attributes.Key.create("almadia-quota-admitted");

  /** Bounds the unread requests of a client that starts calls faster than its rate. */
  public static final long WAIT_MS_MAX = 10_000;

  private static final Context.Key<Quotas.Usage> USAGE = Context.key("almadia-quota-usage");
  private static final Set<String> WRITES =
      names(DataMethods.PRODUCE, DataMethods.PRODUCE_STREAM, DataMethods.PRODUCE_ATOMIC);

  private static final Set<Descriptor> RECORD_TYPES =
      Set.of(
          dev.almadia.v1.Record.getDescriptor(),
          StoredBatch.getDescriptor(),
          DeadLetter.getDescriptor());

  private static final Map<String, Boolean> READS = new ConcurrentHashMap<>();

  private final Quotas quotas;
  private final Supplier<Caller> callers;
  private final Predicate<Caller> isAdmin;

  /** {@code callers} returns the caller of the call that is starting. */
  public QuotaGate(Quotas quotas, Supplier<Caller> callers, Predicate<Caller> isAdmin) {
    this.quotas = quotas;
    this.callers = callers;
    this.isAdmin = isAdmin;
  }

  private static Set<String> names(MethodDescriptor<?, ?>... methods) {
    return Stream.of(methods)
        .map(MethodDescriptor::getFullMethodName)
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Tells whether a stream may send records now. After a no, {@code retry} runs later on the timer
   * thread.
   */
  public static BooleanSupplier sendPermit(Context call, Runnable retry) {
    Quotas.Usage usage = usageOf(call);
    return () -> usage == null || usage.out.mayProceed(retry);
  }

  /** The most that one read of a call may ask for; Long.MAX_VALUE without a quota. */
  public static long readBytesMax(Context call) {
    Quotas.Usage usage = usageOf(call);
    return usage == null ? Long.MAX_VALUE : usage.readBytesMax();
  }

  /** Whether a method's requests count against the rate of writes. */
  public static boolean isWrite(MethodDescriptor<?, ?> method) {
    return WRITES.contains(method.getFullMethodName());
  }

  /**
   * Whether a method's responses count against the rate of reads: they have records. The registry
   * returns only its own rows, and the records of the request.
   */
  public static boolean isRead(MethodDescriptor<?, ?> method) {
    return READS.computeIfAbsent(
        method.getFullMethodName(),
        name ->
            method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                && hasRecords(schema.getMethodDescriptor().getOutputType(), new HashSet<>())
                && !SchemaServiceGrpc.SERVICE_NAME.equals(method.getServiceName()));
  }

  private static boolean hasRecords(Descriptor type, Set<Descriptor> seen) {
    return RECORD_TYPES.contains(type)
        || (seen.add(type)
            && type.getFields().stream()
                .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                .anyMatch(field -> hasRecords(field.getMessageType(), seen)));
  }

  /** Null if quotas do not apply to the call. */
  public static Quotas.@Nullable Usage usageOf(Context call) {
    return USAGE.get(call);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Quotas.Usage admitted = call.getAttributes().get(ADMITTED);
    if (admitted != null) {
      return start(new PacedCall<>(call, admitted, true), headers, next);
    }
    Caller caller = callers.get();
    Quotas.Connection connection =
        isCharged(caller, call) ? call.getAttributes().get(CONNECTION) : null;
    if (connection == null) {
      return next.startCall(call, headers);
    }
    Quotas.Usage usage = quotas.begin(caller.principal(), connection).value();
    Context context = Context.current();
    // The context ends with the call, however it ends.
    context.addListener(ended -> usage.close(), Runnable::run);
    PacedCall<Q, R> paced = new PacedCall<>(call, usage, false);
    paced.admit(context.getDeadline());
    return start(paced, headers, next);
  }

  private static <Q, R> ServerCall.Listener<Q> start(
      PacedCall<Q, R> paced, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(
            Context.current().withValue(USAGE, paced.usage), paced, headers, next)) {
      @Override
      public void onMessage(Q message) {
        paced.received(message);
        super.onMessage(message);
      }
    };
  }

  /** An administrator can always correct a quota. */
  private boolean isCharged(Caller caller, ServerCall<?, ?> call) {
    return Quotas.appliesTo(caller)
        && !(AccessServiceGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
            && isAdmin.test(caller));
  }

  private static final class PacedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Quotas.Usage usage;
    private final boolean isWrite;
    private final boolean isRead;
    private final boolean isAdmitted;

    /** The rates that the next request waits for. */
    private final List<Pace> paces;

    /** Messages that the handler has requested, and the transport not yet. */
    private final AtomicInteger wanted = new AtomicInteger();

    PacedCall(ServerCall<Q, R> call, Quotas.Usage usage, boolean isAdmitted) {
      super(call);
      this.isAdmitted = isAdmitted;
      this.usage = usage;
      MethodDescriptor<Q, R> method = call.getMethodDescriptor();
      isWrite = isWrite(method);
      isRead = isRead(method);
      boolean isFetch = isRead && method.getType().serverSendsOneMessage();
      paces =
          isWrite || isFetch
              ? List.of(usage.requests, isWrite ? usage.in : usage.out)
              : List.of(usage.requests);
    }

    void admit(@Nullable Deadline deadline) {
      long waitMsMax =
          deadline == null
              ? WAIT_MS_MAX
              : Math.min(WAIT_MS_MAX, deadline.timeRemaining(TimeUnit.MILLISECONDS));
      paces.forEach(pace -> usage.checkWait(pace, waitMsMax).require());
      usage.requests.reserve();
      if (isWrite && getMethodDescriptor().getType().clientSendsOneMessage()) {
        usage.in.reserve();
      }
    }

    @Override
    public void request(int messages) {
      wanted.addAndGet(messages);
      requestIfDue();
    }

    private void requestIfDue() {
      for (Pace pace : paces) {
        if (!isAdmitted && !pace.mayProceed(this::requestIfDue)) {
          return;
        }
      }
      int messages = wanted.getAndSet(0);
      if (messages > 0) {
        super.request(messages);
      }
    }

    void received(Q message) {
      if (!isAdmitted) {
        usage.requests.charge(1);
      }
      if (isWrite) {
        usage.in.charge(((MessageLite) message).getSerializedSize());
      }
    }

    @Override
    public void sendMessage(R message) {
      if (isRead) {
        usage.out.charge(((MessageLite) message).getSerializedSize());
      }
      super.sendMessage(message);
    }

    /** The call's place is free before the client hears of its end. */
    @Override
    public void close(Status status, Metadata trailers) {
      if (!isAdmitted) {
        usage.close();
      }
      super.close(status, trailers);
    }
  }

  /** Gives each connection of a gRPC port its {@link #CONNECTION}. */
  static final class Connections extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes attributes) {
      return attributes.toBuilder().set(CONNECTION, new Quotas.Connection()).build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
      Quotas.Connection connection = attributes == null ? null : attributes.get(CONNECTION);
      if (connection != null) {
        connection.close();
      }
    }
  }
}
