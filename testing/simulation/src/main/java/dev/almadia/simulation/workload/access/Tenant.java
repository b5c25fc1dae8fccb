// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.access;

import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.v1.AccessRole;
import java.util.Set;
import java.util.TreeSet;

/**
 * A principal that gets one API key and one role, and then loses one of them for good. Names are
 * not reused, so a delayed grant cannot undo a revocation.
 */
final class Tenant {
  private final String name;
  private final String token;
  private final AccessRole role;
  private final Set<Integer> grantedAt;
  private final Set<Integer> revokedAt = new TreeSet<>();
  private boolean isRevoking;

  /**
   * A tenant whose grant was answered.
   *
   * @param grantedAt the brokers that confirmed the grant
   */
  Tenant(String name, String token, AccessRole role, Set<Integer> grantedAt) {
    this.name = name;
    this.token = token;
    this.role = role;
    this.grantedAt = grantedAt;
  }

  String name() {
    return name;
  }

  String token() {
    return token;
  }

  AccessRole role() {
    return role;
  }

  /** Notes that a revocation is sent. From now on any broker may refuse the tenant. */
  void beginRevocation() {
    isRevoking = true;
  }

  /** Notes brokers that confirmed the revocation. */
  void revoked(Set<Integer> brokers) {
    revokedAt.addAll(brokers);
  }

  /** Whether this broker must not refuse a call of the tenant's role that ends now. */
  boolean mustBeServedBy(int broker) {
    return !isRevoking && grantedAt.contains(broker);
  }

  /** Whether every broker must take the key for valid or answer with a retryable error. */
  boolean hasKey() {
    return !isRevoking;
  }

  /** The brokers that must serve no call that begins now. */
  Set<Integer> revokedAt() {
    return new TreeSet<>(revokedAt);
  }

  @Override
  public String toString() {
    return name + " (" + Roles.labelOf(role) + ", revocation confirmed by " + revokedAt + ")";
  }
}
