// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.common.base.CharMatcher;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.quota.Pace;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets a request wait for its principal's quota while it has only sent its headers. It counts as
 * one call and one request, however many RPCs it makes. Those are charged, but wait no more. Any
 * thread.
 */
final class QuotaWait {
  private static final String ACCESS = ConnectRoute.PREFIX + "AccessService/";

  private QuotaWait() {}

  /** An administrator can always correct a quota. */
  static boolean appliesTo(Exchange exchange, AccessControl access) {
    return Quotas.appliesTo(exchange.caller())
        && !(exchange.request().path().startsWith(ACCESS) && access.isAdmin(exchange.caller()));
  }

  /** Completes when the body may be read, or throws the quota's refusal. */
  static CompletableFuture<?> begin(Exchange exchange, Quotas quotas, Rpcs rpcs) {
    Request request = exchange.request();
    Quotas.Usage usage =
        quotas.begin(exchange.caller().principal(), exchange.connection().quota()).value();
    exchange.chargeTo(usage);
    List<Pace> paces = pacesOf(methodOf(request, rpcs), usage);
    long waitMsMax = Math.min(QuotaGate.WAIT_MS_MAX, HttpCall.timeoutMs(request, false));
    paces.forEach(pace -> usage.checkWait(pace, waitMsMax).require());
    usage.requests.reserve();
    if (paces.contains(usage.in)) {
      if (request.declaredBytes() > 0
          && ContentEncodings.isPlain(request.token("content-encoding"))) {
        usage.in.reserve(request.declaredBytes());
      } else {
        usage.in.reserve();
      }
    }
    CompletableFuture<Boolean> due = new CompletableFuture<>();
    completeIfDue(paces, due);
    return due.thenRun(() -> usage.requests.charge(1));
  }

  /** The RPC whose rates apply; null if the route waits only for the rate of requests. */
  private static @Nullable MethodDescriptor<?, ?> methodOf(Request request, Rpcs rpcs) {
    String path = CharMatcher.is('/').trimFrom(request.path());
    if (!path.startsWith("v1/")) {
      Rpc rpc = rpcs.find(path);
      return rpc == null ? null : rpc.definition().getMethodDescriptor();
    }
    return switch (path.substring(path.lastIndexOf('/') + 1)) {
      case "records" -> request.is("POST") ? DataMethods.PRODUCE : DataMethods.SUBSCRIBE;
      case "latest" -> ConsumerServiceGrpc.getGetLatestMethod();
      case "receive" -> QueueServiceGrpc.getReceiveMethod();
      default -> null;
    };
  }

  /** A stream of records waits before each of its messages instead. */
  private static List<Pace> pacesOf(@Nullable MethodDescriptor<?, ?> method, Quotas.Usage usage) {
    if (method != null && QuotaGate.isWrite(method)) {
      return List.of(usage.requests, usage.in);
    }
    boolean isUnaryRead =
        method != null && QuotaGate.isRead(method) && method.getType().serverSendsOneMessage();
    return isUnaryRead ? List.of(usage.requests, usage.out) : List.of(usage.requests);
  }

  private static void completeIfDue(List<Pace> paces, CompletableFuture<Boolean> due) {
    if (paces.stream().allMatch(pace -> pace.mayProceed(() -> completeIfDue(paces, due)))) {
      due.complete(true);
    }
  }
}
