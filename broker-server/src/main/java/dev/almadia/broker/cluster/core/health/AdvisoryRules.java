// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.codec.text.Quantities;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.LatencyReport;
import dev.almadia.internal.v1.LoadReport;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.Finding;
import dev.almadia.v1.LagSummary;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds problems of load, trend and security. The thresholds match the alerts of the same codes in
 * {@code deploy/prometheus}.
 */
public final class AdvisoryRules {
  private static final long LAG_MS_MAX = 300_000;
  private static final double SYNC_MS_MAX = 100;
  private static final double PRODUCE_MS_MAX = 1_000;
  private static final long REFUSALS_PER_MINUTE_MAX = 60;
  private static final long DISK_SECONDS_MIN = TimeUnit.DAYS.toSeconds(3);
  private static final long CERTIFICATE_WARNING_SECONDS = TimeUnit.DAYS.toSeconds(30);
  private static final long CERTIFICATE_CRITICAL_SECONDS = TimeUnit.DAYS.toSeconds(7);

  /** A percentile of fewer measurements means little. */
  private static final long MEASUREMENTS_MIN = 20;

  private static final Comparator<Map.Entry<String, LagSummary>> FURTHEST_BEHIND =
      Comparator.comparingLong((Map.Entry<String, LagSummary> one) -> -one.getValue().getTimeMs())
          .thenComparing(Map.Entry::getKey);

  /** A group without members and commits for so long was abandoned, and is not reported. */
  private static final long ABANDONED_MS = TimeUnit.DAYS.toMillis(1);

  private AdvisoryRules() {}

  /** Selects the lagging groups for a broker's report. */
  public static LoadReport laggingOf(Map<String, LagSummary> lags) {
    List<Map.Entry<String, LagSummary>> lagging =
        lags.entrySet().stream()
            .filter(one -> one.getValue().getRising() && one.getValue().getTimeMs() > LAG_MS_MAX)
            .filter(one -> one.getValue().getIdleMs() < ABANDONED_MS)
            .sorted(FURTHEST_BEHIND)
            .toList();
    int named = Math.min(lagging.size(), FindingList.NAMED_MAX);
    LoadReport.Builder report =
        LoadReport.newBuilder().setMoreLaggingGroups(lagging.size() - named);
    lagging.subList(0, named).forEach(one -> report.putLaggingGroups(one.getKey(), one.getValue()));
    return report.build();
  }

  /**
   * Returns the advisories.
   *
   * @param readings by broker
   * @param flapping the resources whose leader changes too often
   */
  public static List<Finding> apply(
      NavigableMap<Integer, BrokerReading> readings, List<String> flapping) {
    FindingList found = new FindingList();
    // For one round after a coordinator has moved, two brokers may report the same group.
    Map<String, LagSummary> lagging = new HashMap<>();
    int moreLagging = 0;
    for (Map.Entry<Integer, BrokerReading> one : readings.entrySet()) {
      LoadReport load = one.getValue().status().getLoad();
      checkBroker(found, one.getKey(), one.getValue());
      checkClients(found, one.getKey(), load);
      checkSecurity(found, one.getKey(), one.getValue().status());
      lagging.putAll(load.getLaggingGroupsMap());
      moreLagging += load.getMoreLaggingGroups();
    }
    checkSharedSettings(found, readings);
    checkPlaintextListeners(found, readings);
    lagging.entrySet().stream()
        .sorted(FURTHEST_BEHIND)
        .forEach(one -> addLagging(found, one.getKey(), one.getValue()));
    found.addUnnamed("GROUP_LAGGING", moreLagging);
    for (String resource : flapping) {
      found.add(
          "LEADER_FLAPPING",
          resource,
          "the leader changed more than 3 times in 10 minutes",
          "almadia cluster watch --recent 200");
    }
    return found.toList();
  }

  /** Names the topics that report {@code cleanup.policy=compact} and keep all their records. */
  public static List<Finding> ofUncompactedTopics(MetadataImage image) {
    FindingList found = new FindingList();
    for (TopicImage topic : image.topics().values()) {
      if (TopicCompaction.isOnlyLabelled(topic.config(), topic.labels())) {
        found.add(
            Severity.SEVERITY_UNSPECIFIED,
            "COMPACTION_OFF",
            "topics/" + topic.name(),
            "topic '"
                + topic.name()
                + "' has cleanup.policy=compact from an earlier version, and keeps all its records",
            "to compact it: almadia topics alter " + topic.name() + " --config compaction=on");
      }
    }
    return found.toList();
  }

  /** Names the topics that Kafka's clients wait for, because they expect automatic creation. */
  public static List<Finding> ofMissingTopics(
      MetadataImage image, Map<Integer, BrokerReading> readings) {
    Map<String, String> clients = new TreeMap<>();
    readings.values().forEach(one -> clients.putAll(one.status().getLoad().getMissingTopicsMap()));
    clients.keySet().removeIf(topic -> image.topic(topic) != null);
    FindingList found = new FindingList();
    clients.forEach((topic, clientId) ->
        found.add(
            Severity.SEVERITY_UNSPECIFIED,
            "TOPIC_MISSING",
            "topics/" + topic,
            missingTopicMessage(topic, clientId),
            missingTopicHint(topic)));
    return found.toList();
  }

  public static String missingTopicMessage(String topic, String clientId) {
    return "Kafka client '"
        + clientId
        + "' keeps asking for the missing topic '"
        + topic
        + "', which is not created because kafka-auto-create-partitions is 0";
  }

  public static String missingTopicHint(String topic) {
    return "set kafka-auto-create-partitions on all brokers, or run: almadia topics create "
        + topic;
  }

  /** Reports a cluster that has certificates but still serves everybody. */
  public static List<Finding> ofSecurityMode(MetadataImage image) {
    FindingList found = new FindingList();
    SecurityMode mode = image.access().mode();
    if (mode != SecurityMode.SECURITY_MODE_ENFORCED
        && image.brokers().values().stream().anyMatch(BrokerImage::tls)) {
      String next =
          mode == SecurityMode.SECURITY_MODE_OFF
              ? "almadia security observe"
              : "almadia security report, then: almadia security enforce";
      found.add(
          "SECURITY_NOT_ENFORCED",
          "cluster",
          "brokers have certificates, but callers without credentials are still served",
          image.brokersWithoutTls().isEmpty() ? next : "restart the other brokers with 'certs'");
    }
    return found.toList();
  }

  private static void checkSharedSettings(
      FindingList found, NavigableMap<Integer, BrokerReading> readings) {
    Map<String, Map<String, List<Integer>>> brokersByValue = new TreeMap<>();
    readings.forEach((id, reading) ->
        reading
            .status()
            .getSharedSettingsMap()
            .forEach((name, value) ->
                brokersByValue
                    .computeIfAbsent(name, absent -> new TreeMap<>())
                    .computeIfAbsent(value, absent -> new ArrayList<>())
                    .add(id)));
    brokersByValue.forEach((name, brokers) -> {
      if (brokers.size() > 1) {
        StringJoiner values = new StringJoiner(", ");
        brokers.forEach((value, ids) -> values.add(value + " on " + ids));
        found.add(
            "SETTINGS_DIFFER",
            "brokers",
            name + " differs between brokers: " + values,
            "set the same value on all brokers, and restart those that change");
      }
    });
  }

  /** One finding names them all, because people are shown only the first finding of a code. */
  private static void checkPlaintextListeners(
      FindingList found, NavigableMap<Integer, BrokerReading> readings) {
    Map<String, List<Integer>> brokersByListener = new TreeMap<>();
    readings.forEach((id, reading) -> {
      for (String listener : reading.status().getPlaintextListenersList()) {
        brokersByListener.computeIfAbsent(listener, absent -> new ArrayList<>()).add(id);
      }
    });
    if (!brokersByListener.isEmpty()) {
      StringJoiner listeners = new StringJoiner(", ");
      brokersByListener.forEach((listener, ids) -> listeners.add(listener + " on " + ids));
      found.add(
          "KAFKA_PLAINTEXT",
          "brokers",
          "these Kafka listeners take SCRAM without TLS: " + listeners,
          "make sure that only an encrypted network, such as a service mesh, reaches them");
    }
  }

  private static void addLagging(FindingList found, String group, LagSummary lag) {
    String behind =
        Quantities.count(lag.getRecords(), "record")
            + " and "
            + Quantities.seconds(lag.getTimeMs() / 1_000);
    found.add(
        "GROUP_LAGGING",
        "groups/" + group,
        "group '" + group + "' is up to " + behind + " behind, and does not catch up",
        "almadia groups describe " + ShellWords.quote(group));
  }

  private static void checkBroker(FindingList found, int id, BrokerReading reading) {
    LoadReport load = reading.status().getLoad();
    String resource = "brokers/" + id;
    if (isSlow(load.getLogSync(), SYNC_MS_MAX)) {
      found.add(
          "SYNC_SLOW",
          resource,
          slowest("log syncs", id, load.getLogSync()),
          "check the load and the limits of its disk");
    }
    if (isSlow(load.getProduce(), PRODUCE_MS_MAX)) {
      found.add(
          "WRITES_SLOW",
          resource,
          slowest("writes", id, load.getProduce()),
          "check the disks, processors and network of the brokers");
    }
    long refused = load.getRefusalsMap().values().stream().mapToLong(Long::longValue).sum();
    if (refused > REFUSALS_PER_MINUTE_MAX) {
      String reason =
          Collections.max(load.getRefusalsMap().entrySet(), Map.Entry.comparingByValue()).getKey();
      found.add(
          "WRITES_REFUSED",
          resource,
          String.format(
              Locale.ROOT,
              "broker %d refused %,d writes in the last minute, most often with %s",
              id,
              refused,
              reason),
          "almadia explain " + reason);
    }
    long seconds = load.getDiskFullInSeconds();
    if (seconds > 0 && seconds < DISK_SECONDS_MIN && !reading.isDiskLow()) {
      found.add(
          "DISK_FILLING",
          resource,
          "the disk of broker " + id + " will be full in about " + Quantities.seconds(seconds),
          "shorten the retention of large topics, or add disk space");
    }
  }

  private static void checkClients(FindingList found, int id, LoadReport load) {
    String resource = "brokers/" + id;
    if (load.getStalledMembers() > 0) {
      found.add(
          "MEMBER_STALLED",
          resource,
          "broker "
              + id
              + " serves "
              + Quantities.count(load.getStalledMembers(), "stalled group member"),
          "almadia groups list --lag, then: almadia groups members GROUP");
    }
    if (load.getTransactionsExpired()) {
      found.add(
          "TRANSACTIONS_EXPIRING",
          resource,
          "transactions expired on broker " + id + " in the last 10 minutes",
          "look for producers that crash or exceed their transaction timeout");
    }
    if (load.getTransactionRecordsLost()) {
      found.add(
          "TRANSACTION_RECORDS_LOST",
          resource,
          "records of a committed transaction were missing on broker " + id,
          "see the log of broker " + id);
    }
  }

  private static void checkSecurity(FindingList found, int id, GetBrokerStatusResponse status) {
    String resource = "brokers/" + id;
    BrokerCertificate certificate = status.getCertificate();
    boolean isCaFirst = certificate.getCaExpireTimeMs() <= certificate.getExpireTimeMs();
    long expireTimeMs = Math.min(certificate.getCaExpireTimeMs(), certificate.getExpireTimeMs());
    long seconds = (expireTimeMs - status.getClockMs()) / 1_000;
    if (expireTimeMs > 0 && seconds < CERTIFICATE_WARNING_SECONDS) {
      found.add(
          seconds < CERTIFICATE_CRITICAL_SECONDS
              ? Severity.SEVERITY_CRITICAL
              : Severity.SEVERITY_WARNING,
          "CERTIFICATE_EXPIRES",
          resource,
          (isCaFirst ? "the CA" : "the certificate") + " of broker " + id + expiry(seconds),
          isCaFirst
              ? "almadia certs replace-ca --help"
              : "almadia certs renew, then copy the files to the broker");
    }
    if (!certificate.getReloadError().isEmpty()) {
      found.add(
          "CERTIFICATE_RELOAD_FAILED",
          resource,
          "broker " + id + " keeps its old certificate: " + certificate.getReloadError(),
          "correct the files before the broker restarts");
    }
    if (status.getOpenToNetwork()) {
      found.add(
          "OPEN_TO_NETWORK",
          resource,
          "anyone who reaches broker " + id + " may read and delete all data",
          "almadia explain OPEN_TO_NETWORK");
    }
  }

  private static String expiry(long seconds) {
    if (seconds <= 0) {
      return " has expired";
    }
    long days = TimeUnit.SECONDS.toDays(seconds);
    return " expires in " + (days > 1 ? days + " days" : Quantities.seconds(seconds));
  }

  private static boolean isSlow(LatencyReport latency, double msMax) {
    return latency.getCount() >= MEASUREMENTS_MIN && latency.getP99Ms() > msMax;
  }

  private static String slowest(String what, int id, LatencyReport latency) {
    return String.format(
        Locale.ROOT,
        "the slowest 1 %% of the %s on broker %d take %,.0f ms or more",
        what,
        id,
        latency.getP99Ms());
  }
}
