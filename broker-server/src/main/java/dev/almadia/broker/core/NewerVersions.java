// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import java.util.ArrayList;
import java.util.List;

/** Advice for operators about data that only a newer version can read. */
public final class NewerVersions {
  private NewerVersions() {}

  /**
   * Tells an operator which version to install.
   *
   * @param needed the first version that knows all that the cluster uses, as far as known; else
   *     empty
   * @param own this version
   */
  public static String advice(String needed, String own) {
    return "written by a newer version: install "
        + (isAbove(needed, own) ? needed + " or later" : "the version that the other brokers run");
  }

  /** Whether a version is newer than another; false for an invalid version. */
  static boolean isAbove(String version, String other) {
    List<Integer> numbers = numbersOf(version);
    List<Integer> others = numbersOf(other);
    for (int i = 0; i < numbers.size(); i++) {
      int than = i < others.size() ? others.get(i) : 0;
      if (!numbers.get(i).equals(than)) {
        return numbers.get(i) > than;
      }
    }
    return false;
  }

  /** The numbers of a version: 1, 3 and 0 for 1.3.0-SNAPSHOT. */
  private static List<Integer> numbersOf(String version) {
    List<Integer> numbers = new ArrayList<>();
    for (String part : version.split("[^0-9]", -1)) {
      if (part.isEmpty() || part.length() > 9) {
        break;
      }
      numbers.add(Integer.parseInt(part));
    }
    return numbers;
  }
}
