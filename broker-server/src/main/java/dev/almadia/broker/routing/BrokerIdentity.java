// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A broker's identity, as stored on its disk. Any thread. */
public interface BrokerIdentity {
  /** The life of the data on this disk: a broker that lost its disk comes back as another. */
  String incarnation();

  /** The cluster that the data belong to; empty if it is not known yet. */
  String clusterId();

  /** Writes down the cluster's id; durable when it returns. */
  void setClusterId(String clusterId);

  /** Brokers that this one formed the cluster with and their incarnations, itself included. */
  SortedMap<Integer, String> formedWith();

  /** Writes down who forms the cluster; durable when it returns. */
  void setFormedWith(SortedMap<Integer, String> incarnations);

  /** A metadata revision at which the cluster enforced security; 0 if it does not enforce it. */
  long securedRevision();

  /** Stores the security mark; durable when it returns. */
  void setSecuredRevision(long revision);

  /** The note stored under this name; null if there is none. */
  byte @Nullable [] note(String name);

  /** Stores a small note durably. One thread at a time per name. */
  void keepNote(String name, byte[] content);

  /** Stores a file durably in the folder {@code set-aside-replicas}, for an operator. It blocks. */
  void setAside(String name, byte[] content);

  /**
   * Whether its broker has ever begun or joined a cluster with this disk. The disk alone says so:
   * while the broker starts, or if its metadata are damaged, nothing else does.
   */
  default boolean hasEntered() {
    return !clusterId().isEmpty() || !formedWith().isEmpty();
  }
}
