// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metrics.Defects;
import java.util.function.BiConsumer;

/**
 * For the steps of {@code whenComplete}, whose exceptions a future drops if it has failed already.
 */
public final class Cleanup {
  private Cleanup() {}

  /** The same step, which also reports its own defect. */
  public static <T> BiConsumer<T, Throwable> of(BiConsumer<T, Throwable> step) {
    return (answer, thrown) -> {
      try {
        step.accept(answer, thrown);
      } catch (Throwable e) {
        Defects.current().report("the cleanup after a step", e);
        throw e;
      }
    };
  }
}
