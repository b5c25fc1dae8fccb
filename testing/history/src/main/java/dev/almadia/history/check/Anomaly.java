// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import java.util.List;

/**
 * A violation of a rule.
 *
 * @param name name of the rule, as in {@link Rule#title}
 * @param guarantee the violated guarantee, such as "G1"
 * @param text one line for people: what, where, who, when
 * @param operationIds the operations that prove it
 */
public record Anomaly(String name, String guarantee, String text, List<Long> operationIds) {
  public Anomaly {
    operationIds = List.copyOf(operationIds);
  }

  @Override
  public String toString() {
    return name + " (" + guarantee + "): " + text;
  }
}
