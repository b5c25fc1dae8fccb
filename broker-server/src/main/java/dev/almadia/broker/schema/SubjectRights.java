// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.v1.Permission;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Decides what a caller may do with a subject. Any thread. */
record SubjectRights(AccessControl access) {
  boolean mayRead(Caller caller, String subject) {
    String topic = TopicSchemas.ownerOf(subject);
    return topic == null || access.allows(caller, Permission.PERMISSION_TOPIC_DESCRIBE, topic);
  }

  /** Checks a permission for topics, and audits a refusal. */
  Decision<Ok> check(
      CallContext call, MethodDescriptor<?, ?> method, Permission permission, String subject) {
    String topic = TopicSchemas.ownerOf(subject);
    if (topic != null) {
      return access.check(call.caller(), permission, topic, call.origin(method));
    }
    return permission == Permission.PERMISSION_TOPIC_DESCRIBE
        ? Decision.ok()
        : access.checkSubject(call.caller(), permission, subject, call.origin(method));
  }

  /** Checks the right to read a subject and all that a schema refers to, before any look-up. */
  Decision<Ok> checkRead(
      CallContext call, MethodDescriptor<?, ?> method, String subject, Schema schema) {
    return Stream.concat(
            Stream.of(subject),
            schema.getReferencesList().stream()
                .limit(SchemaLimits.REFERENCES)
                .map(SchemaReference::getSubject))
        .distinct()
        .map(name -> check(call, method, Permission.PERMISSION_TOPIC_DESCRIBE, name))
        .filter(Decision::isRefused)
        .findFirst()
        .orElse(Decision.ok());
  }

  Decision<Ok> checkAdmin(CallContext call, MethodDescriptor<?, ?> method) {
    return access.check(
        call.caller(), Permission.PERMISSION_CLUSTER_ADMINISTER, "", call.origin(method));
  }

  /** Writes a change to the audit log when it has ended. */
  <T> CompletableFuture<T> audited(
      CallContext call, MethodDescriptor<?, ?> method, String what, CompletableFuture<T> change) {
    return access.isOff()
        ? change
        : change.whenComplete(
            Cleanup.of((answer, thrown) ->
                access.auditChange(
                    call.caller(),
                    call.origin(method),
                    what,
                    thrown == null ? "OK" : Statuses.nameOf(Async.errorOf(thrown)))));
  }
}
