// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The simulator inside one class loader. Only JDK types cross the boundary, because project classes
 * differ on each side. Any thread.
 */
final class LoadedSimulator {
  /**
   * What runs a seed: {@code public static String run(long seed, String scenario)}, which gives
   * null or the first broken promise in a line that starts with its number.
   */
  static final String ENTRY = OneSeed.class.getName();

  /** How the text begins if it did not run to its end. */
  static final String THROWN = "thrown ";

  private final Method run;

  /**
   * A simulator.
   *
   * @param entry class with the method
   * @param changed classes that carry a planted bug; empty for the code as it is
   */
  LoadedSimulator(String entry, Map<String, byte[]> changed) {
    try {
      Class<?> loaded = Class.forName(entry, true, new MutantLoader(changed));
      run = loaded.getMethod("run", long.class, String.class);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot run " + entry, e);
    }
  }

  /** The first broken promise, null if none is. */
  @Nullable String run(long seed, String scenario) {
    try {
      return (String) run.invoke(null, seed, scenario);
    } catch (InvocationTargetException e) {
      return THROWN + e.getCause();
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
