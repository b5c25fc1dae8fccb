// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.Broker;
import dev.almadia.v1.BrokerLoad;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.Operation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds risks in a cluster that works. Each check adds its warnings and returns the summary of its
 * area. A warning makes {@code almadia doctor} fail, so a new rule belongs in {@link
 * AdvisoryRules}.
 */
public final class WarningRules {
  /** A smaller difference of clocks has no noticeable effect. */
  private static final long CLOCK_MS_MAX = 500;

  private static final long DISK_FREE_PART_MIN = 10;

  private final HealthFacts facts;
  private final List<Broker> brokers;
  private final GetClusterHealthResponse.Builder response;

  /** The warnings of the current area. */
  private FindingList found = new FindingList();

  private WarningRules(HealthFacts facts) {
    this.facts = facts;
    this.brokers = facts.cluster().getBrokersList();
    this.response = facts.health().toBuilder();
  }

  /** Returns the facts' health with warnings and checks added. */
  public static GetClusterHealthResponse apply(HealthFacts facts) {
    return new WarningRules(facts).run();
  }

  private GetClusterHealthResponse run() {
    endArea("brokers", checkBrokers());
    endArea("links", checkLinks());
    endArea("versions", checkVersions());
    endArea("clocks", checkClocks());
    endArea("disks", checkDisks());
    endArea("zones", checkZones());
    endArea("metadata", checkMetadata());
    endArea("partitions", Quantities.count(facts.cluster().getPartitions(), "partition"));
    endArea("leaders", checkLeaders(facts.balancing()));
    endArea("operations", checkOperations());
    facts
        .transactions()
        .ifPresent(unfinished ->
            endArea(
                "transactions",
                unfinished
                    .listed()
                    .map(new TransactionRules(facts, unfinished.nowMs(), found)::check)
                    .orElse("")));
    return response.build();
  }

  private void endArea(String name, String summary) {
    List<Finding> warnings = found.toList();
    response
        .addAllWarnings(warnings)
        .addChecksBuilder()
        .setName(name)
        .setSummary(summary)
        .addAllWarningCodes(warnings.stream().map(Finding::getCode).distinct().toList());
    found = new FindingList();
  }

  private static String name(int brokerId) {
    return "brokers/" + brokerId;
  }

  private String checkBrokers() {
    for (Broker broker : brokers) {
      int id = broker.getBrokerId();
      if (broker.getState() == BrokerState.BROKER_STATE_DRAINING) {
        found.add(
            "BROKER_DRAINING",
            name(id),
            "broker " + id + " is drained and leads nothing",
            "almadia brokers undrain " + id);
      }
    }
    return facts.readings().size() + " of " + brokers.size() + " answer";
  }

  private String checkLinks() {
    facts
        .readings()
        .forEach((from, reading) -> {
          for (Broker to : brokers) {
            int id = to.getBrokerId();
            if (facts.readings().containsKey(id)
                && reading.status().getLoad().getUnreachableBrokerIdsList().contains(id)) {
              found.add(
                  "BROKER_LINK_DOWN",
                  name(from),
                  String.format(
                      Locale.ROOT,
                      "broker %d cannot reach broker %d at %s, although it is running",
                      from,
                      id,
                      to.getInternalEndpoint()),
                  "check the network between their internal addresses");
            }
          }
        });
    return "all responding brokers reach each other";
  }

  private String checkVersions() {
    Map<String, Set<Integer>> byVersion = new TreeMap<>();
    for (Broker broker : brokers) {
      byVersion
          .computeIfAbsent(broker.getVersion(), _ -> new TreeSet<>())
          .add(broker.getBrokerId());
    }
    List<String> parts = new ArrayList<>();
    byVersion.forEach((version, ids) -> parts.add(version + " on " + ids));
    boolean isUpgrading =
        facts.health().getNotesList().stream()
            .anyMatch(note -> note.getCode().equals("UPGRADE_UNFINISHED"));
    if (parts.size() > 1 && !isUpgrading) {
      found.add(
          "BROKER_VERSION_DIFFERS",
          "brokers",
          "brokers run different versions: " + String.join(", ", parts),
          "upgrade them to the same version, one by one");
    }
    return parts.size() == 1 ? "all run " + brokers.get(0).getVersion() : String.join(", ", parts);
  }

  private String checkClocks() {
    long medianMs = BrokerReading.median(facts.readings().values()).clockAheadMs();
    facts
        .readings()
        .forEach((id, reading) -> {
          long offMs = reading.clockAheadMs() - medianMs;
          if (Math.abs(offMs) - reading.clockErrorMs() > CLOCK_MS_MAX) {
            found.add(
                "CLOCK_DIFFERS",
                name(id),
                String.format(
                    Locale.ROOT,
                    "the clock of broker %d is %,d ms %s the others",
                    id,
                    Math.abs(offMs),
                    offMs > 0 ? "ahead of" : "behind"),
                "check that NTP runs there");
          }
        });
    LongSummaryStatistics clocks =
        facts.readings().values().stream()
            .mapToLong(BrokerReading::clockAheadMs)
            .summaryStatistics();
    return "within " + Quantities.count(clocks.getMax() - clocks.getMin()) + " ms";
  }

  private String checkDisks() {
    List<Broker> measured = brokers.stream().filter(broker -> broker.getDiskBytes() > 0).toList();
    for (Broker broker : measured) {
      if (broker.getFreeBytes() < broker.getDiskBytes() / DISK_FREE_PART_MIN) {
        found.add(
            "DISK_NEARLY_FULL",
            name(broker.getBrokerId()),
            "broker "
                + broker.getBrokerId()
                + " has "
                + Quantities.bytes((double) broker.getFreeBytes())
                + " free of "
                + Quantities.bytes((double) broker.getDiskBytes()),
            "free space, or move partitions away");
      }
    }
    return measured.isEmpty() ? "" : "each has more than a tenth free";
  }

  private String checkZones() {
    Map<String, Integer> sizes = new TreeMap<>();
    brokers.forEach(broker -> sizes.merge(broker.getZone(), 1, Integer::sum));
    int without = sizes.getOrDefault("", 0);
    sizes.remove("");
    if (sizes.isEmpty()) {
      return "none are set";
    }
    int most = sizes.values().stream().mapToInt(n -> n).max().orElse(0);
    int least = sizes.values().stream().mapToInt(n -> n).min().orElse(0);
    if (without > 0) {
      found.add(
          "ZONES_UNEVEN",
          "brokers",
          without + " of " + brokers.size() + " brokers have no zone",
          "set zone on every broker");
    } else if (most - least > 1) {
      found.add(
          "ZONES_UNEVEN",
          "brokers",
          "brokers are spread unevenly over zones: " + sizes,
          "give each zone a similar number of brokers");
    }
    return sizes.size() + " zones: " + sizes;
  }

  private String checkMetadata() {
    List<Broker> voters = brokers.stream().filter(Broker::getMetadataVoter).toList();
    for (Broker voter : voters) {
      if (facts.hasFinding("BROKER_UNREACHABLE", name(voter.getBrokerId()))) {
        found.add(
            "METADATA_VOTER_DOWN",
            name(voter.getBrokerId()),
            "broker " + voter.getBrokerId() + " is a metadata voter and does not answer",
            "bring it back as BROKER_UNREACHABLE says; otherwise a spare broker, if any, replaces it after some minutes");
      }
    }
    long staying =
        brokers.stream()
            .filter(b -> b.getState() != BrokerState.BROKER_STATE_DECOMMISSIONING)
            .count();
    long wanted = staying >= 5 ? 5 : Math.min(3, staying);
    if (voters.size() < wanted) {
      found.add(
          "METADATA_VOTERS_FEW",
          "metadata",
          (voters.size() == 1 ? "1 broker votes" : voters.size() + " brokers vote")
              + " on metadata; "
              + wanted
              + " should",
          "wait some minutes; check that enough brokers are active and connected");
    }
    return "led by broker "
        + facts.cluster().getMetadataLeaderBrokerId()
        + ", "
        + Quantities.count(voters.size(), "voter");
  }

  private String checkLeaders(Balancing balancing) {
    if (balancing.getMisplacedLeaders() > 0) {
      found.add(
          "LEADER_MISPLACED",
          "partitions",
          balancing.getMisplacedLeaders() == 1
              ? "1 partition is not led by its preferred leader"
              : balancing.getMisplacedLeaders()
                  + " partitions are not led by their preferred leader",
          "wait a minute; then see: almadia cluster balance status");
    }
    if (!balancing.getLeaderBalancing()) {
      found.add(
          "BALANCING_PAUSED",
          "cluster",
          "leadership is not moved back to the preferred leaders",
          "almadia cluster balance resume");
    }
    checkLoad(balancing);
    return "each partition is led by its preferred leader";
  }

  private void checkLoad(Balancing balancing) {
    Set<Integer> active = new HashSet<>();
    for (Broker broker : brokers) {
      if (broker.getState() != BrokerState.BROKER_STATE_DECOMMISSIONING) {
        active.add(broker.getBrokerId());
      }
    }
    List<BrokerLoad> loads =
        balancing.getBrokersList().stream()
            .filter(load -> active.contains(load.getBrokerId()))
            .toList();
    int most = loads.stream().mapToInt(BrokerLoad::getReplicas).max().orElse(0);
    int least = loads.stream().mapToInt(BrokerLoad::getReplicas).min().orElse(0);
    // A few more do no harm where there are few at all.
    if (most - least > Math.max(3, most / 5)) {
      found.add(
          "LOAD_UNEVEN",
          "brokers",
          "brokers hold between " + least + " and " + most + " replicas",
          "almadia cluster balance run --dry-run");
    }
  }

  private String checkOperations() {
    for (Operation operation : facts.running()) {
      operation.getBlockersList().stream()
          .filter(Operations::needsOperator)
          .collect(Collectors.groupingBy(Blocker::getCode, LinkedHashMap::new, Collectors.toList()))
          .values()
          .forEach(blockers -> addBlocked(operation, blockers));
    }
    return facts.running().isEmpty()
        ? "none are running"
        : facts.running().size() + " running, none blocked";
  }

  private void addBlocked(Operation operation, List<Blocker> blockers) {
    Blocker first = blockers.get(0);
    String title = (operation.getKind() + " " + operation.getResource()).strip();
    String where =
        first.getResource()
            + (blockers.size() == 1 ? "" : " and " + (blockers.size() - 1) + " more");
    found.add(
        "OPERATION_BLOCKED",
        operation.getName(),
        title + " waits: " + first.getCode() + " " + where + ": " + first.getMessage(),
        first.getHint());
  }
}
