// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.FaultKind;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** All kinds of fault. */
public final class FaultKinds {
  private static final List<FaultKind> GENERAL =
      Stream.of(
              ProcessFaults.all(),
              MachineFaults.all(),
              DiskFaults.all(),
              MemberFaults.all(),
              CutFaults.all(),
              LinkFaults.all(),
              ClientFaults.all())
          .flatMap(List::stream)
          .toList();

  private static final List<FaultKind> ALL =
      Stream.of(
              forTransactions(),
              JournalFaults.all(),
              DamageFaults.all(),
              SwapFaults.all(),
              GroupFaults.all(),
              AccessFaults.all(),
              ElectionFaults.all(),
              StallFaults.all(),
              SchemaFaults.all())
          .flatMap(List::stream)
          .toList();

  private FaultKinds() {}

  /**
   * All but those that aim at disks, journals, transactions, consumer groups, access, elections or
   * schemas.
   */
  public static List<FaultKind> general() {
    return GENERAL;
  }

  /** The general kinds and those that aim at transactions. */
  public static List<FaultKind> forTransactions() {
    return Stream.concat(GENERAL.stream(), TransactionFaults.all().stream()).toList();
  }

  /** All, in the order in which people should read them. */
  public static List<FaultKind> all() {
    return ALL;
  }

  /**
   * Selects kinds by name, in the order of {@link #all}.
   *
   * @throws IllegalArgumentException if there is no such kind
   */
  public static List<FaultKind> named(Collection<String> names) {
    List<FaultKind> named = ALL.stream().filter(kind -> names.contains(kind.name())).toList();
    for (String name : names) {
      if (named.stream().noneMatch(kind -> kind.name().equals(name))) {
        throw new IllegalArgumentException("no kind of fault '" + name + "'");
      }
    }
    return named;
  }
}
