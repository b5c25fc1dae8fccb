// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.List;

/**
 * The committed records that one broker stores after healing. Its log may be shorter than the
 * others.
 *
 * @param call client and times
 * @param partition the partition
 * @param broker number of the broker
 * @param records in log order; also empty if reading failed
 */
public record ReplicaLog(Call call, PartitionId partition, int broker, List<Seen> records)
    implements Operation {

  public ReplicaLog {
    records = List.copyOf(records);
  }

  public static ReplicaLog begun(Call call, PartitionId partition, int broker) {
    return new ReplicaLog(call, partition, broker, List.of());
  }

  public ReplicaLog answered(List<Seen> all) {
    return new ReplicaLog(call, partition, broker, all);
  }

  @Override
  public boolean succeeded() {
    return call.completed();
  }

  @Override
  public ReplicaLog with(Call other) {
    return new ReplicaLog(other, partition, broker, records);
  }
}
