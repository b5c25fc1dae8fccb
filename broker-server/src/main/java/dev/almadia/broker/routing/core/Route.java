// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing.core;

import dev.almadia.broker.core.BrokerError;

/** The destination of a call about one partition or the metadata. */
public sealed interface Route {
  /** Here: this broker leads the Raft group and may serve. */
  record Local(long raftGroupId, long term) implements Route {}

  /** On another broker, which is thought to lead. */
  record Forward(int brokerId, long raftGroupId) implements Route {}

  /** There is no leader now, but a retry may find one. A call that cannot wait gets the error. */
  record NoLeader(BrokerError error) implements Route {}

  /** The call is refused, and a retry cannot help. */
  record Refused(BrokerError error) implements Route {}
}
