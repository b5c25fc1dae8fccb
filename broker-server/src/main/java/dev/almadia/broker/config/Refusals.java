// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.core.BrokerError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The requests that this broker has lately refused for lack of room, for its log and for health.
 * Kafka's responses carry no explanation, and many programs hide their errors. Any thread.
 */
public final class Refusals {
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(5);

  private static final class OfResource {
    private String message = "";
    private long unloggedCount;
    private boolean isLogged;
    private long loggedNanos;
  }

  /** Resources are the few names of settings and limits. */
  private final Map<String, OfResource> byResource = new TreeMap<>();

  /** Notes an error under its metadata {@code resource}, and returns it. */
  public BrokerError note(BrokerError error) {
    note(error.metadata().getOrDefault("resource", ""), error.message());
    return error;
  }

  public synchronized void note(String resource, String message) {
    OfResource known = byResource.computeIfAbsent(resource, _ -> new OfResource());
    known.message = message;
    known.unloggedCount++;
  }

  /** Whether a resource had a refusal in about the last five minutes. */
  public synchronized boolean has(String resource) {
    return byResource.containsKey(resource);
  }

  /** Returns the warnings that are due: for each resource, at most one a minute. */
  public synchronized List<String> takeWarnings(long nowNanos) {
    List<String> warnings = new ArrayList<>();
    for (OfResource one : byResource.values()) {
      if (one.unloggedCount > 0
          && (!one.isLogged || nowNanos - one.loggedNanos >= WARNING_INTERVAL_NANOS)) {
        warnings.add(
            "A limit was reached "
                + (one.unloggedCount == 1 ? "once. " : one.unloggedCount + " times. ")
                + one.message);
        one.unloggedCount = 0;
        one.isLogged = true;
        one.loggedNanos = nowNanos;
      }
    }
    byResource.values().removeIf(one -> nowNanos - one.loggedNanos >= REMEMBERED_NANOS);
    return warnings;
  }
}
