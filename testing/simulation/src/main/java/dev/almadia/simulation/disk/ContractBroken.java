// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A caller violated the store's contract, for example by leaving a gap in a log. This is always a
 * bug above the store, never the result of a fault. It is an error so that no code handles it as a
 * disk failure; {@link SimDisk#contractBroken} reports it too.
 */
public final class ContractBroken extends Error {
  private static final long serialVersionUID = 1L;

  ContractBroken(String what) {
    super("contract of the store broken: " + what);
  }

  /**
   * The parts of the rule are put together only when it is broken: this is called for each write.
   */
  static void check(boolean holds, long groupId, @Nullable Object... rule) {
    if (!holds) {
      String text = Arrays.stream(rule).map(String::valueOf).collect(Collectors.joining());
      throw new ContractBroken("group " + groupId + ": " + text);
    }
  }
}
