// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Message;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.ForwardedCallers;
import dev.almadia.v1.Permission;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Wraps services, so that each call is authenticated and checked against its {@link AccessRule}.
 * Any thread; nothing blocks.
 *
 * <p>A client without valid credentials is refused at its headers, before a body is read. Calls are
 * wrapped in every mode, because the mode may change while they are open.
 *
 * <p>The internal port serves brokers only. A forwarded public call names its caller. It is checked
 * again, unless the forwarding broker knows newer rights. So a grant or a change of mode fails no
 * call while it spreads. An internal RPC that carries a client's request is refused if its sender
 * has missed a revocation.
 *
 * <p>Only gRPC's health service is not wrapped: probes have no credentials.
 */
public final class AccessGate {
  /**
   * Replaces TLS for a transport inside this process. A call with this attribute counts as
   * encrypted, and the value as the caller of its client certificate.
   */
  public static final Attributes.Key<Caller> KNOWN_CALLER =
      Attributes.Key.create("almadia-certificate-caller");

  /**
   * The Kafka API that makes a call inside this process. ACLs then apply as they do to that API.
   */
  public static final Attributes.Key<String> KAFKA_API = Attributes.Key.create("almadia-kafka-api");

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final String INTERNAL_API = "almadia.internal.v1.";
  private static final long TICK_MS = 200;

  /** The calls that a stream forwards. */
  private static final Set<String> STREAM_CALLS =
      Set.of(
          DataMethods.PRODUCE.getFullMethodName(),
          DataMethods.FETCH.getFullMethodName(),
          DataMethods.FETCH_PARTITIONS.getFullMethodName(),
          DataMethods.RESOLVE.getFullMethodName());

  private static final Set<String> RECORD_CALLS =
      Set.of(DataMethods.PRODUCE.getFullMethodName(), DataMethods.FETCH.getFullMethodName());

  private final BrokerContext broker;
  private final AccessControl access;
  private final Loop ticker;
  private final Queue<GuardedStream<?, ?>> streams = new ConcurrentLinkedQueue<>();
  private final Set<RevocableCall<?, ?>> running =
      Collections.synchronizedSet(new LinkedHashSet<>());

  // The end of the grace period of plain streams on other brokers. The timer writes it.
  private volatile Deadline graceUntil;

  /** Starts the periodic check of open streams and running calls. */
  public AccessGate(BrokerContext broker) {
    this.broker = broker;
    this.access = broker.access();
    graceUntil = broker.deadlineAfter(0);
    ticker = Loop.every("the check of open streams", broker.timers(), TICK_MS, this::tick);
    ticker.start();
  }

  private void tick() {
    if (broker.isStopping()) {
      ticker.close();
    }

    if (!access.isEnforced()) {
      graceUntil = broker.deadlineAfter(GuardedStream.GRACE_MS);
    }
    streams.removeIf(GuardedStream::tick);
    List.copyOf(running).forEach(call -> Answers.quietly(call::tick));
  }

  /**
   * Wraps a service for the public or the HTTP port.
   *
   * @throws IllegalStateException if one of its RPCs lacks a complete rule
   */
  public ServerServiceDefinition forClients(ServerServiceDefinition service) {
    return wrap(service, this::forClients);
  }

  private <Q, R> ServerMethodDefinition<Q, R> forClients(ServerMethodDefinition<Q, R> method) {
    AccessRule rule = ruleOf(method);
    return method.withServerCallHandler(
        (call, headers) -> authenticate(rule, call, headers, method.getServerCallHandler()));
  }

  /** Wraps a public or internal service for the internal port. */
  public ServerServiceDefinition forBrokers(ServerServiceDefinition service) {
    return wrap(service, this::forBrokers);
  }

  private <Q, R> ServerMethodDefinition<Q, R> forBrokers(ServerMethodDefinition<Q, R> method) {
    AccessRule rule =
        method.getMethodDescriptor().getFullMethodName().startsWith(INTERNAL_API)
            ? null
            : ruleOf(method);
    return method.withServerCallHandler(
        (call, headers) -> startForBroker(rule, call, headers, method.getServerCallHandler()));
  }

  private static ServerServiceDefinition wrap(
      ServerServiceDefinition service, UnaryOperator<ServerMethodDefinition<?, ?>> guard) {
    ServerServiceDefinition.Builder guarded =
        ServerServiceDefinition.builder(service.getServiceDescriptor());
    service.getMethods().forEach(method -> guarded.addMethod(guard.apply(method)));
    return guarded.build();
  }

  private static AccessRule ruleOf(ServerMethodDefinition<?, ?> method) {
    if (method.getMethodDescriptor().getSchemaDescriptor()
        instanceof ProtoMethodDescriptorSupplier schema) {
      return AccessRules.of(schema.getMethodDescriptor());
    }
    throw new IllegalStateException(
        method.getMethodDescriptor().getFullMethodName() + " has no proto, and so no access rule");
  }

  private <Q, R> ServerCall.Listener<Q> authenticate(
      AccessRule rule, ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    AccessControl.Origin origin = originOf(call);
    boolean isEncrypted = isEncrypted(call);
    CallContext context = CallContext.current();
    String api = Objects.requireNonNullElse(call.getAttributes().get(KAFKA_API), "");
    Function<Decision<Caller>, ServerCall.Listener<Q>> start =
        identity ->
            startForClient(
                new Permit(
                    broker,
                    rule,
                    origin,
                    origin.locate(identity).map(caller -> caller.through(api)),
                    isEncrypted),
                context,
                call,
                headers,
                next);
    String authorization = headers.get(AUTHORIZATION);
    // A proxy in front of an unsecured cluster may pass its own tokens on.
    if (authorization == null || (!isEncrypted && access.isOff() && !rule.isAboutAccess())) {
      return start.apply(certificateOf(call));
    }
    CompletableFuture<Decision<Caller>> identity = access.identify(authorization, null, origin);
    if (identity.isDone()) {
      return start.apply(identity.join());
    }
    DelayedListener<Q> delayed = new DelayedListener<>(call);
    Async.whenDone(identity, (known, thrown) -> delayed.start(() -> start.apply(identity.join())));
    return delayed;
  }

  private <Q, R> ServerCall.Listener<Q> startForClient(
      Permit permit,
      CallContext context,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    if (access.isEnforced()) {
      permit.check(null).require();
    }
    Caller caller = permit.validCaller();
    Context identified =
        caller.kind() == Caller.Kind.ANONYMOUS ? context.context() : context.contextWith(caller);
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      return new GuardedUnaryCall<>(call, permit, running).start(identified, headers, next);
    }
    GuardedStream<Q, R> stream = new GuardedStream<>(call, permit);
    // A refused reader gets nothing more, and a failed read would keep a member from leaving in
    // order.
    boolean isReader = permit.rule().needs(Permission.PERMISSION_TOPIC_READ);
    identified =
        identified.withValue(isReader ? CallRights.READER : CallRights.KEY, stream::checkRights);
    ServerCall.Listener<Q> listener =
        stream.guard(Contexts.interceptCall(identified, stream, headers, next));
    streams.add(stream);
    return listener;
  }

  private <Q, R> ServerCall.Listener<Q> startForBroker(
      @Nullable AccessRule rule,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    checkBroker(call);
    boolean isCheckedBySender = ForwardedCallers.isCheckedBySender(call.getMethodDescriptor());
    ForwardedCallers.Mark mark =
        (rule != null || isCheckedBySender) && isEncrypted(call) && !verifyBroker(call).isRefused()
            ? ForwardedCallers.decode(headers)
            : null;
    Caller caller = mark == null ? Caller.ANONYMOUS : mark.caller();
    Context context = mark == null ? Context.current() : CallContext.current().contextWith(caller);
    CallRights sender =
        mark != null && (isCheckedBySender || isForDeadLetters(mark, call))
            ? () -> access.checkSender(mark.revision())
            : Decision::ok;
    RevocableCall<Q, R> revocable = rule == null ? null : new RevocableCall<>(call, broker, rule);
    return new SimpleForwardingServerCallListener<>(
        revocable == null
            ? next.startCall(
                ForwardedKafkaFetch.isOne(call) ? new ForwardedKafkaFetch<>(call, sender) : call,
                headers)
            : revocable.start(context, headers, next)) {
      // The mark is checked with the message, whose checksum covers it.
      @Override
      public void onMessage(Q message) {
        if (access.isEnforced()) {
          checkBroker(call);
        }
        sender.check().require();
        if (revocable != null) {
          revocable.admit(caller, () -> check((Message) message)).require();
        }
        super.onMessage(message);
      }

      private Decision<Ok> check(Message request) {
        return rule == null || !access.isEnforced() || (mark != null && isVouchedFor(mark, call))
            ? Decision.ok()
            : new Permit(broker, rule, originOf(call), Decision.accept(caller), true)
                .check(request);
      }
    };
  }

  /**
   * A broker writes and reads dead letters in its own name, after it has checked a client's rights.
   */
  private static boolean isForDeadLetters(ForwardedCallers.Mark mark, ServerCall<?, ?> call) {
    return mark.caller().kind() == Caller.Kind.SYSTEM
        && RECORD_CALLS.contains(call.getMethodDescriptor().getFullMethodName());
  }

  /** Whether the forwarding broker has allowed the call for a reason that this one cannot check. */
  private boolean isVouchedFor(ForwardedCallers.Mark mark, ServerCall<?, ?> call) {
    return (access.isReplayed() && mark.revision() > access.revision())
        || (mark.isListedAdmin() && access.isValid(mark.caller()))
        || (mark.caller().kind() == Caller.Kind.ANONYMOUS
            && !graceUntil.isExpired()
            && STREAM_CALLS.contains(call.getMethodDescriptor().getFullMethodName()));
  }

  private void checkBroker(ServerCall<?, ?> call) {
    if (!access.isOff()) {
      access.enforce(verifyBroker(call), peerOf(call), originOf(call)).require();
    }
  }

  private Decision<Ok> verifyBroker(ServerCall<?, ?> call) {
    return access.verifyBroker(peerOf(call), isEncrypted(call));
  }

  private static Caller peerOf(ServerCall<?, ?> call) {
    Decision<Caller> peer = certificateOf(call);
    return peer.isRefused() ? Caller.ANONYMOUS : peer.value();
  }

  private static Decision<Caller> certificateOf(ServerCall<?, ?> call) {
    Caller inProcess = call.getAttributes().get(KNOWN_CALLER);
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    return inProcess == null && session != null
        ? CertificateNames.callerOf(session)
        : Decision.accept(Objects.requireNonNullElse(inProcess, Caller.ANONYMOUS));
  }

  private static boolean isEncrypted(ServerCall<?, ?> call) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null
        || call.getAttributes().get(KNOWN_CALLER) != null;
  }

  private static AccessControl.Origin originOf(ServerCall<?, ?> call) {
    return new AccessControl.Origin(
        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
        call.getMethodDescriptor().getFullMethodName());
  }
}
