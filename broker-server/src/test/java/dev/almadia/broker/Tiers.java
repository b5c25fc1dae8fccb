// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker;

/** Keeps clusters out of the unit tests, so that those stay quick. */
public final class Tiers {
  private Tiers() {}

  /** Fails if the build runs only the unit tests. */
  public static void requireIntegration() {
    if ("integration".equals(System.getProperty("almadia.test.excludedTag"))) {
      throw new AssertionError("a test that starts brokers needs @Tag(\"integration\")");
    }
  }
}
