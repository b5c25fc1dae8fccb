// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.ErrorReason;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One call's rule and credentials. Each check uses the current mode and rights. Immutable.
 *
 * @param identity the caller, or why its credentials are invalid
 */
record Permit(
    BrokerContext broker,
    AccessRule rule,
    AccessControl.Origin origin,
    Decision<Caller> identity,
    boolean isEncrypted) {
  /** Invalid credentials count as none, for the modes that serve such a call. */
  Caller caller() {
    return identity.isRefused() ? Caller.ANONYMOUS : identity.value();
  }

  /**
   * The caller for the services. In no mode does an expired or refused certificate make an
   * administrator.
   */
  Caller validCaller() {
    Caller caller = caller();
    return caller.kind() == Caller.Kind.ANONYMOUS || access().isValid(caller)
        ? caller
        : Caller.ANONYMOUS;
  }

  AccessControl access() {
    return broker.access();
  }

  /** Checks TLS, credentials and, if there is one, a request message. */
  Decision<Ok> check(@Nullable Message request) {
    if (access().isOff()) {
      return Decision.ok();
    }
    Decision<Ok> verdict = access().verifyCaller(identity, isEncrypted);
    if (!verdict.isRefused() && request != null) {
      verdict = RuleCheck.verify(broker, caller(), rule, request, origin.method());
    }
    return access().enforce(verdict, caller(), origin);
  }

  /** A copy that accepts a plain connection. */
  Permit withoutTlsCheck() {
    return new Permit(broker, rule, origin, identity, true);
  }

  /** A copy whose credentials end only if they are deleted or refused. */
  Permit withoutExpiry() {
    return new Permit(broker, rule, origin, identity.map(Caller::withoutExpiry), isEncrypted);
  }

  /** Audits an allowed call if it manages something. Such requests hold no records. */
  void auditIfChange(Message request, Status status, Metadata trailers, CallRights rights) {
    if ((access().isOff() && !rule.isAboutAccess()) || !isChange(request)) {
      return;
    }
    BrokerError error = errorOf(status, trailers);
    // A call that lost its right midway may have changed something. One that its handler denied has
    // not.
    if (error != null
        && error.reason() == ErrorReason.ERROR_REASON_ACCESS_DENIED
        && !rights.check().isRefused()) {
      if (rule.isAboutAccess()) {
        // These rules apply in every mode. Other handlers have audited their refusal.
        access().auditRefusal(error, caller(), origin);
      }
      return;
    }
    access()
        .auditChange(
            caller(),
            origin,
            RequestText.of(request),
            error == null ? status.getCode().name() : Statuses.nameOf(error));
  }

  private boolean isChange(Message request) {
    if (request instanceof AbortTransactionRequest abort) {
      return abort.getTransaction().isEmpty();
    }
    if (!rule.isManagement()) {
      return false;
    }
    FieldDescriptor dryRun = request.getDescriptorForType().findFieldByName("validate_only");
    return dryRun == null || !(Boolean) request.getField(dryRun);
  }

  /**
   * Closes a call. While security is enforced, services suggest no topic names, so this adds one
   * that the caller may see.
   */
  void close(ServerCall<?, ?> call, Status status, Metadata trailers) {
    BrokerError error = access().isEnforced() ? errorOf(status, trailers) : null;
    String topic = error == null ? "" : error.metadata().getOrDefault("topic", "");
    if (error == null || !error.message().equals(TopicErrors.notFound(topic).message())) {
      call.close(status, trailers);
      return;
    }
    BrokerError suggesting =
        TopicNames.notFound(broker.image(), topic, access().visibleTo(caller())::seesTopic);
    for (Map.Entry<String, String> detail : error.metadata().entrySet()) {
      suggesting = suggesting.with(detail.getKey(), detail.getValue());
    }
    refuse(call, suggesting);
  }

  static void refuse(ServerCall<?, ?> call, BrokerError error) {
    StatusRuntimeException status = Statuses.toException(error);
    call.close(status.getStatus(), Objects.requireNonNull(status.getTrailers()));
  }

  private static @Nullable BrokerError errorOf(Status status, Metadata trailers) {
    if (status.isOk()) {
      return null;
    }
    Throwable cause = status.getCause();
    return Statuses.errorOf(cause == null ? status.asRuntimeException(trailers) : cause);
  }
}
