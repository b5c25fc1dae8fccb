// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.core.LeaderTable.Leader;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A broker's view of the cluster at one moment.
 *
 * @param image its metadata
 * @param leaders by Raft group, including the metadata group; missing if nothing is known
 * @param connected the brokers that it is connected to, including itself
 */
public record ClusterSnapshot(
    MetadataImage image, NavigableMap<Long, Leader> leaders, NavigableSet<Integer> connected) {
  public ClusterSnapshot {
    leaders = Collections.unmodifiableNavigableMap(new TreeMap<>(leaders));
    connected = Collections.unmodifiableNavigableSet(new TreeSet<>(connected));
  }
}
