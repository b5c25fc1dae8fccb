// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** All kinds of faults. */
public final class FaultKinds {
  private static final List<FaultKind> ALL =
      Stream.of(
              ProcessFaults.all(),
              NetworkFaults.all(),
              DiskFaults.all(),
              MachineFaults.all(),
              StoreFaults.all(),
              AdminOperations.all(),
              SecurityFaults.all())
          .flatMap(List::stream)
          .toList();

  private FaultKinds() {}

  /**
   * Always in the same order, also those that no site here can have: see {@link FaultKind#missing}.
   */
  public static List<FaultKind> all() {
    return ALL;
  }

  public static Optional<FaultKind> named(String name) {
    return ALL.stream().filter(kind -> kind.name().equals(name)).findFirst();
  }
}
