// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.features;

import java.util.List;

/** The feature levels that this software has, and the versions that brought them. */
public final class FeatureLevels {
  /** First version of each level, from level 0 on. */
  private static final List<String> FIRST_VERSIONS =
      List.of("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0");

  /** Highest level that this software has. */
  public static final int NEWEST = FIRST_VERSIONS.size() - 1;

  /**
   * The floor: the level of the previous release. A broker refuses peers below it, and serves no
   * clients while its cluster is below it. So only the features above it need gates.
   */
  public static final int OLDEST = 5;

  private FeatureLevels() {}

  /** First version that has a level; the newest one that is known here for levels that are not. */
  public static String firstVersionOf(int level) {
    return FIRST_VERSIONS.get(Math.min(level, NEWEST));
  }
}
