// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who may use the API and the console on the HTTP port. Metrics obey only the hosts.
 *
 * @param mode the allowed calls
 * @param enforcedMode the allowed calls while security is enforced
 * @param origins origins of other sites whose pages may call, in lower case
 * @param hosts allowed names in the Host header, in lower case; "*.example.org" allows subdomains
 * @param registry the allowed calls on the schema registry's routes; null for the same as elsewhere
 */
public record HttpAccess(
    Mode mode, Mode enforcedMode, Set<String> origins, Set<String> hosts, @Nullable Mode registry) {
  /** Health and metrics only. */
  public static final HttpAccess NONE =
      new HttpAccess(Mode.OFF, Mode.OFF, Set.of(), Set.of(), null);

  /** Copies the sets. */
  public HttpAccess {
    origins = Set.copyOf(origins);
    hosts = Set.copyOf(hosts);
  }

  /** The allowed calls in a cluster that does or does not enforce security. */
  public Mode mode(boolean isEnforced) {
    return isEnforced ? enforcedMode : mode;
  }

  /** The same for the schema registry's routes. */
  public Mode registryMode(boolean isEnforced) {
    return registry == null ? mode(isEnforced) : registry;
  }

  /** The allowed calls. */
  public enum Mode {
    ON,
    /** Methods without side effects. */
    READ,
    /** No method, and no console. */
    OFF;

    /** The value of the setting. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
