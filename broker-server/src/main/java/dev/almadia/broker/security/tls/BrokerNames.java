// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.core.Caller;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decides which certificates belong to brokers. A name that ends in a slash and a number belongs to
 * the broker with that id alone. All brokers may share any other name.
 *
 * @param patterns the setting broker-names
 */
public record BrokerNames(List<String> patterns) {
  private static final Pattern NUMBERED = Pattern.compile(".*/\\d+");

  /** Whether the caller has a broker's certificate. */
  public boolean isBroker(Caller caller) {
    if (caller.kind() != Caller.Kind.CERTIFICATE) {
      return false;
    }
    for (String pattern : patterns) {
      if (pattern.endsWith("*")
          ? caller.principal().regionMatches(0, pattern, 0, pattern.length() - 1)
          : caller.principal().equals(pattern)) {
        return true;
      }
    }
    return false;
  }

  /** Whether several brokers may use this name. */
  public static boolean isShared(String principal) {
    return !NUMBERED.matcher(principal).matches();
  }

  /** Whether this broker may use the name. */
  static boolean fits(String principal, int brokerId) {
    return isShared(principal) || principal.endsWith("/" + brokerId);
  }
}
