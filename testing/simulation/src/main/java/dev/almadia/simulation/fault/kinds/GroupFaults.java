// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.net.LateCalls;
import io.grpc.MethodDescriptor;
import java.util.List;

/**
 * Faults that aim at consumer groups. Each loses one kind of call between a member's broker and its
 * coordinator. A cut would lose both kinds, and mostly stop the records too.
 */
final class GroupFaults {
  private GroupFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "lost-watches",
                "members can commit, but do not hear that their partitions have moved",
                (random, shape) -> lose(CoordinatorServiceGrpc.getWatchMemberMethod()))
            .lasting(1_000, 8_000),
        Kind.of(
                "lost-commits",
                "members keep their partitions, but their commits and other changes are lost",
                (random, shape) -> lose(CoordinatorServiceGrpc.getChangeGroupMethod()))
            .lasting(1_000, 8_000));
  }

  private static Fault lose(MethodDescriptor<?, ?> lost) {
    String name = lost.getFullMethodName();
    return Fault.of(
        "lose calls of " + lost.getBareMethodName(),
        active -> active.holdCalls(method -> method.equals(name) ? LateCalls.NEVER : 0));
  }
}
