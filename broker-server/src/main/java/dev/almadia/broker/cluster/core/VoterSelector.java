// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataVoters;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the metadata voters: three, or five in a cluster of five or more, spread over zones. A
 * voter stays unless it is decommissioned, or has been down for long and a replacement is
 * available.
 */
final class VoterSelector {
  private final MetadataImage image;
  private final ClusterFacts facts;
  private final long goneMillis;

  VoterSelector(MetadataImage image, ClusterFacts facts, long goneMillis) {
    this.image = image;
    this.facts = facts;
    this.goneMillis = goneMillis;
  }

  /** Broker ids; the present ones, in their order, if nothing is to change. */
  List<Integer> wanted() {
    List<Integer> present = image.metadataGroup().voterBrokers();
    if (present.stream().anyMatch(this::mayStillRegister)) {
      return present;
    }
    List<Integer> chosen = new ArrayList<>();
    List<Integer> gone = new ArrayList<>();
    for (int id : present) {
      if (stays(id)) {
        (facts.isGoneFor(id, goneMillis) || !image.brokers().containsKey(id) ? gone : chosen)
            .add(id);
      }
    }
    int count = MetadataVoters.countFor(membersThatStay());
    while (chosen.size() > count) {
      chosen.remove(Integer.valueOf(leastUseful(chosen)));
    }
    while (chosen.size() < count) {
      int next = best(chosen);
      if (next == 0) {
        break;
      }
      chosen.add(next);
    }
    for (int id : gone) {
      if (chosen.size() < count) {
        chosen.add(id); // nobody else is there to take its place
      }
    }
    improveZones(chosen);
    return chosen.isEmpty() || sameAs(chosen, present) ? present : chosen;
  }

  /**
   * Any change of voters removes an unregistered founder, which must then copy the metadata anew.
   */
  private boolean mayStillRegister(int id) {
    return !image.brokers().containsKey(id)
        && !facts.isGoneFor(id, goneMillis)
        && !facts.isConnectedFor(id, goneMillis);
  }

  private static boolean sameAs(List<Integer> one, List<Integer> other) {
    return one.size() == other.size() && one.containsAll(other);
  }

  private boolean stays(int id) {
    BrokerImage broker = image.brokers().get(id);
    // One that formed the cluster and was not heard of yet counts as there.
    return broker == null
        ? image.metadataGroup().formedWith().containsKey(id)
        : !broker.isDecommissioning();
  }

  private int membersThatStay() {
    int unknown = image.metadataGroup().formedWith().size();
    return unknown
        + (int)
            image.brokers().values().stream().filter(broker -> !broker.isDecommissioning()).count();
  }

  /** The broker that improves the zone spread most, active before draining; 0 if none is left. */
  private int best(List<Integer> chosen) {
    int best = 0;
    int bestRank = Integer.MAX_VALUE;
    for (BrokerImage broker : image.brokers().values()) {
      int id = broker.brokerId();
      if (chosen.contains(id) || broker.isDecommissioning() || !facts.isConnected(id)) {
        continue;
      }
      int rank = 2 * inZone(chosen, id) + (broker.isActive() ? 0 : 1);
      if (rank < bestRank) {
        bestRank = rank;
        best = id;
      }
    }
    return best;
  }

  private int inZone(List<Integer> chosen, int id) {
    String zone = zoneOf(id);
    return (int) chosen.stream().filter(other -> zoneOf(other).equals(zone)).count();
  }

  private String zoneOf(int id) {
    BrokerImage broker = image.brokers().get(id);
    return broker == null ? "" : broker.zone();
  }

  /**
   * The voter to remove: a disconnected one, else one in the fullest zone; the last chosen first.
   */
  private int leastUseful(List<Integer> chosen) {
    int worst = chosen.get(chosen.size() - 1);
    int worstRank = -1;
    for (int i = chosen.size() - 1; i >= 0; i--) {
      int id = chosen.get(i);
      int rank = (facts.isConnected(id) ? 0 : 1000) + inZone(chosen, id);
      if (rank > worstRank) {
        worstRank = rank;
        worst = id;
      }
    }
    return worst;
  }

  /** Replaces at most one voter, and only after the Raft group has reached its previous target. */
  private void improveZones(List<Integer> chosen) {
    if (!image.metadataGroup().isSettled()) {
      return;
    }
    int next = best(chosen);
    if (next == 0 || chosen.isEmpty() || !image.isActive(next)) {
      return;
    }

    int worst = leastUseful(chosen);
    if (inZone(chosen, next) + 1 < inZone(chosen, worst)) {
      chosen.remove(Integer.valueOf(worst));
      chosen.add(next);
    }
  }
}
