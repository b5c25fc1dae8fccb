// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.NewerVersions;
import dev.almadia.broker.routing.BrokerContext;
import org.jspecify.annotations.Nullable;

/** Describes to operators why a local replica does not run. */
public final class ReplicaProblems {
  private ReplicaProblems() {}

  /** The local replica's problem, with the version that it needs, if any; null if it is healthy. */
  public static @Nullable String of(BrokerContext context, long raftGroupId) {
    String problem = context.raft().problem(raftGroupId);
    return problem != null && context.raft().isNewer(raftGroupId)
        ? problem + ", " + NewerVersions.advice(context.image().featureVersion(), Version.current())
        : problem;
  }
}
