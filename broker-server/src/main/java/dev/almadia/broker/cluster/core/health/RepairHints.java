// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;

/** The ways out for damaged replicas and directories. Each text is true on any broker. Pure. */
public final class RepairHints {
  private static final String WAIT =
      "wait a minute, because the broker tries again; check the disk and its free space";

  private RepairHints() {}

  /** The command that salvages a directory. */
  public static String repair(String directory) {
    return "almadia repair --data " + directory;
  }

  /** The command that plans to go on without a broker's replicas. */
  public static String recover(int brokerId) {
    return "almadia partitions unsafe-recover --lost " + brokerId + " --dry-run";
  }

  public static String ofPartition(int brokerId) {
    return "check the disk; the replica is rebuilt once the others have a majority without it, so start them; if they cannot have one: "
        + recover(brokerId);
  }

  /**
   * The way out for a damaged replica of the metadata.
   *
   * @param isAlone whether the cluster has no other broker
   * @param needsUpgrade whether the cluster's feature level is known to be too low for a rebuild
   */
  public static String ofMetadata(int brokerId, boolean isAlone, boolean needsUpgrade) {
    if (isAlone) {
      return "no other broker has a copy; stop it, and run: " + repair("DIR");
    }
    if (needsUpgrade) {
      return "it is rebuilt once the upgrade is finished: almadia cluster upgrade finish";
    }
    return "it is rebuilt once the other voters have a majority without it, so start them; if they cannot have one: "
        + recover(brokerId);
  }

  /** The command that plans to give up what no replica can read. */
  public static String giveUp(PartitionOfTopic placed) {
    return "almadia partitions give-up "
        + placed.topic().name()
        + " "
        + placed.partition().partition()
        + " --dry-run";
  }

  /** The steps for unreadable entries, the least destructive one first. */
  static String ofEntries(MetadataImage image, PartitionOfTopic placed) {
    return WAIT
        + (placed.partition().present().size() > 1
            ? "; start the brokers of the other replicas, which may have copies"
            : "")
        + (Features.isUsed(Feature.LOST_BATCHES, image)
            ? ""
            : "; if it stays, finish the upgrade: almadia cluster upgrade finish")
        + "; if no replica can read these records: "
        + giveUp(placed);
  }

  /** The steps for unreadable entries of the metadata. */
  public static String ofMetadataEntries(boolean isAlone) {
    return WAIT
        + (isAlone
            ? "; if it stays, stop the broker, and run: " + repair("DIR")
            : "; start the other brokers, which have copies");
  }
}
