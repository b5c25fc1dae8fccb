// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.monitor;

import dev.almadia.broker.cluster.core.health.AdvisoryRules;
import dev.almadia.broker.core.SafeText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The topics that Kafka's clients expect this broker to create, which it does not. Any thread. */
public final class MissingTopics {
  private static final Logger LOG = LoggerFactory.getLogger(MissingTopics.class);

  /** A client that only checks for a topic asks less often. */
  private static final int REQUESTS_MIN = 3;

  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final int TOPICS_MAX = 1_000;

  /** Also bounds the names of one request, which could otherwise push each other out. */
  private static final int NAMED_MAX = 100;

  private static final int LINES_PER_PERIOD_MAX = 20;

  /** The topic that was asked for last comes last. */
  private final Map<String, Demand> demands = new LinkedHashMap<>();

  private long periodStartNanos;
  private int lines;

  private static final class Demand {
    int requests;
    long lastNanos;
    String clientId = "";
    boolean isLogged;
  }

  /** Counts a request for these valid names. */
  public synchronized void add(List<String> topics, String clientId, long nowNanos) {
    for (String topic : topics.subList(0, Math.min(topics.size(), NAMED_MAX))) {
      Demand demand = demands.remove(topic);
      if (demand == null || nowNanos - demand.lastNanos > FORGET_NANOS) {
        demand = new Demand();
      }
      demand.requests = Math.min(demand.requests + 1, REQUESTS_MIN);
      demand.lastNanos = nowNanos;
      demand.clientId = SafeText.of(clientId);
      demands.put(topic, demand);
      if (demands.size() > TOPICS_MAX) {
        demands.remove(demands.keySet().iterator().next());
      }
      if (demand.requests == REQUESTS_MIN && !demand.isLogged) {
        demand.isLogged = maybeLog(topic, demand.clientId, nowNanos);
      }
    }
  }

  private boolean maybeLog(String topic, String clientId, long nowNanos) {
    if (lines == 0 || nowNanos - periodStartNanos > FORGET_NANOS) {
      periodStartNanos = nowNanos;
      lines = 0;
    }
    if (lines == LINES_PER_PERIOD_MAX) {
      return false;
    }
    lines++;
    LOG.warn(
        "{}; {}",
        AdvisoryRules.missingTopicMessage(topic, clientId),
        AdvisoryRules.missingTopicHint(topic));
    return true;
  }

  /** The id of a client for each topic that is still missing and still asked for. */
  synchronized Map<String, String> current(Predicate<String> exists, long nowNanos) {
    demands
        .entrySet()
        .removeIf(
            one -> nowNanos - one.getValue().lastNanos > FORGET_NANOS || exists.test(one.getKey()));
    Map<String, String> clients = new TreeMap<>();
    demands.forEach((topic, demand) -> {
      if (demand.requests == REQUESTS_MIN && clients.size() < NAMED_MAX) {
        clients.put(topic, demand.clientId);
      }
    });
    return clients;
  }
}
