// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.v1.ReplicaAssignment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/** Validates replica assignments that a client has chosen. */
final class ManualAssignments {
  private ManualAssignments() {}

  /**
   * Each partition needs this many different active brokers, and a majority of them must be
   * reachable.
   */
  static Decision<List<Assignment>> check(
      MetadataImage image,
      List<ReplicaAssignment> wanted,
      int replicationFactor,
      IntPredicate isReachable) {
    List<Assignment> checked = new ArrayList<>();
    for (ReplicaAssignment replicas : wanted) {
      List<Integer> ids = replicas.getBrokerIdsList();
      if (ids.isEmpty()
          || ids.size() != replicationFactor
          || ids.stream().filter(image::isActive).distinct().count() != ids.size()) {
        return Decision.refuse(
            Errors.invalid(
                "assignments",
                ids.toString(),
                "must name " + Math.max(1, replicationFactor) + " different active brokers"));
      }
      if (ids.stream().filter(isReachable::test).count() <= replicationFactor / 2) {
        return Decision.refuse(
            Errors.invalid(
                "assignments", ids.toString(), "a majority of these brokers must be reachable"));
      }
      checked.add(Assignment.newBuilder().addAllBrokerIds(ids).build());
    }
    return Decision.accept(checked);
  }
}
