// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.Permission;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * One request on the Kafka port. Any thread, unless a method says otherwise.
 *
 * <p>A connection's requests start in order. Consecutive Produce requests overlap, and so do
 * consecutive OffsetCommits. Any other request runs alone, as in Kafka.
 */
public interface RequestContext {
  /** The version of the request and of its response. */
  short version();

  /** The client's name for itself; empty if it gave none. */
  String clientId();

  /** The client's address as Kafka shows it: {@code /10.0.0.7}. */
  String clientHost();

  /** Whether the connection can send from files now. Event loop only. */
  boolean takesFiles();

  Caller caller();

  boolean isSecurityOff();

  /**
   * Checks access to a resource that the request names. A refusal is audited. For ACLs, {@code
   * Actions} says which operation a permission stands for in this API.
   */
  boolean allows(Permission permission, String resource);

  /** Whether a list may show a resource that the request does not name. Nothing is audited. */
  boolean shows(Permission permission, String resource);

  /** Whether the caller may do one action, whatever the API. Nothing is audited. */
  boolean shows(Action action, String resource);

  /** Checks that the caller has the permission for at least one resource. */
  boolean allowsAny(Permission permission);

  /** Writes a change to the audit log. Calls through {@link #invoke} are audited already. */
  void auditChange(String resource);

  /**
   * The context for the broker's services. Its hop is DIRECT, or PROXY with {@code kafka-route:
   * proxy}. It has no deadline and is cancelled when the connection closes.
   */
  CallContext call();

  /**
   * Calls a unary method of the public API as this caller, with the checks of the gRPC port. The
   * call is forwarded if necessary.
   *
   * @return fails with a {@code BrokerException}
   */
  <Q, R> CompletableFuture<R> invoke(MethodDescriptor<Q, R> method, Q request);

  /** The connection's event loop. */
  ScheduledExecutorService executor();

  /** The connection's one object of this type, created at the first use. Event loop only. */
  <T> T connectionState(Class<T> type, Supplier<T> create);

  /** Completes when the response has left the broker or was dropped. It never fails. */
  CompletionStage<?> finished();

  /** Lowers the size of a fetch to what the caller's quota allows at once; at least 1. */
  int withinReadQuota(int wantedBytes);

  /** Counts the response until it has left. A handler may reserve bytes in it before it reads. */
  FairShares.Holding responseMemory();
}
