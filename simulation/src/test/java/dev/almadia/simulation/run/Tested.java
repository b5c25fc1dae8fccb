// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

/** The simulator used by the fresh-seed and cross-JVM tests. */
final class Tested {
  private Tested() {}

  static SeedRunner runner() {
    return new Simulator();
  }
}
