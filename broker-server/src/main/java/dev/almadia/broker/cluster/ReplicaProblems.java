// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.NewerVersions;
import dev.almadia.broker.routing.BrokerContext;
import org.jspecify.annotations.Nullable;

/** Describes to operators why a local replica does not run. */
public final class ReplicaProblems {
  private ReplicaProblems() {}

  /** What is wrong with a group here, and which version it needs if that is it; null if nothing. */
  public static @Nullable String of(BrokerContext context, long groupId) {
    String problem = context.groups().problem(groupId);
    return problem != null && context.groups().isNewer(groupId)
        ? problem + ", " + NewerVersions.advice(context.image().featureVersion(), Version.current())
        : problem;
  }
}
