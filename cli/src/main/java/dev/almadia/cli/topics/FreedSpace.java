// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Partition;
import java.util.List;

/** Says in a preview how much disk space comes back. Stateless. */
final class FreedSpace {
  private FreedSpace() {}

  static String text(long bytes) {
    return Units.bytes(bytes) + " of disk per replica";
  }

  /** A line for the plan of a topic's deletion, after a line break. */
  static String ofDeletion(Admin admin, String topic) {
    List<Partition> partitions;
    try {
      partitions = admin.listPartitions(topic);
    } catch (AlmadiaException e) {
      // The deletion needs no right to list them.
      return "\nIts size is unknown: " + e.getMessage();
    }
    long bytes =
        partitions.stream()
            .mapToLong(
                one -> one.getLogBytes() - one.getUploadedBytes() + one.getUploadedLocalBytes())
            .sum();
    boolean areAllLed = partitions.stream().allMatch(one -> one.getLeaderBrokerId() != 0);
    return "\nIt frees " + (areAllLed ? "about " : "at least ") + text(Math.max(0, bytes));
  }
}
