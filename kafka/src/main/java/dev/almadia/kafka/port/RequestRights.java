// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.security.CallRights;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the checks that one request has passed. Any thread.
 *
 * <p>Its refusal is retriable, because it stops all parts of the request. The client's next request
 * gets the exact error for each part.
 */
final class RequestRights implements CallRights {
  private record Right(Permission permission, @Nullable String resource) {}

  private final Session session;
  private final ApiKeys api;
  private final Queue<Right> used = new ConcurrentLinkedQueue<>();

  RequestRights(Session session, ApiKeys api) {
    this.session = session;
    this.api = api;
  }

  /** As {@link Session#allows}. */
  boolean allows(Permission permission, @Nullable String resource) {
    return session.allows(api, permission, resource) && used.add(new Right(permission, resource));
  }

  /** A listener of the connection can keep the request's context, and so this object. */
  void forget() {
    used.clear();
  }

  @Override
  public Decision<Ok> check() {
    return !session.checkCaller(api).isRefused()
            && used.stream().allMatch(one -> session.allows(api, one.permission, one.resource))
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                ErrorReason.ERROR_REASON_NO_LEADER,
                "The caller's access changed during the request; send it again"));
  }
}
