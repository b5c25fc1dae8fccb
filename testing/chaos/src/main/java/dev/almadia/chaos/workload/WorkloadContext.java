// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.chaos.site.Disk;
import dev.almadia.chaos.site.SourceCluster;
import dev.almadia.client.ClientOptions;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The context of a workload.
 *
 * @param addresses all brokers by id, {@code host:port}
 * @param options the same brokers, and the credentials
 * @param adminOptions the same with the credentials of an administrator
 * @param kafkaAddresses the Kafka ports of the same brokers
 * @param disks the disks of the same brokers
 * @param sourceCluster gives a second cluster that these brokers can reach
 * @param prefix starts the names of its topics and groups, to keep workloads apart
 * @param seed the source of all random choices
 * @param ratePerSecond operations that its clients begin in a second, at the full pace
 * @param pace the share of that rate that applies now
 * @param clocksJump whether a fault of the episode moves the clocks of brokers
 */
public record WorkloadContext(
    SortedMap<Integer, String> addresses,
    ClientOptions options,
    ClientOptions adminOptions,
    List<String> kafkaAddresses,
    List<Disk> disks,
    Supplier<SourceCluster> sourceCluster,
    String prefix,
    long seed,
    int ratePerSecond,
    WorkloadPace pace,
    boolean clocksJump) {
  public WorkloadContext {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    kafkaAddresses = List.copyOf(kafkaAddresses);
    disks = List.copyOf(disks);
  }

  /** A copy whose clients have the credentials of an administrator. */
  WorkloadContext asAdmin() {
    return new WorkloadContext(
        addresses,
        adminOptions,
        adminOptions,
        kafkaAddresses,
        disks,
        sourceCluster,
        prefix,
        seed,
        ratePerSecond,
        pace,
        clocksJump);
  }
}
