// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.DiskFailureMode;
import dev.almadia.chaos.site.Site;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Partition;
import dev.almadia.v1.VerifyPartitionRequest;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Full, slow, corrupt and lost disks, and power losses. */
final class DiskFaults {
  private static final Kind.Need POWER = site -> site.disk(any(site)).powerCutMissing();

  private static final long SERVES_MILLIS = 3_000;
  private static final Duration VERIFY_TIME = Duration.ofSeconds(10);

  private DiskFaults() {}

  static List<FaultKind> all() {
    Kind.Need three = Kind.Need.brokers(3);
    return List.of(
        trouble("disk-full", "no space is left on the disk of a broker", DiskFailureMode.FULL),
        trouble("disk-stall", "all writes to a broker's disk hang", DiskFailureMode.STALLED),
        trouble("disk-hang", "all writes and reads of a broker's disk hang", DiskFailureMode.HUNG),
        trouble("disk-slow", "writes of a broker take 20 ms longer", DiskFailureMode.SLOW),
        trouble("sync-failure", "syncs of a broker fail", DiskFailureMode.SYNCS_FAIL),
        new Kind(
                "sync-power",
                "syncs of a broker fail, it starts again, and then loses power",
                POWER.and(site -> site.disk(any(site)).missing(DiskFailureMode.SYNCS_FAIL)),
                DiskFaults::failedSyncAndPowerLoss)
            .withDiskAtRisk(),
        trouble(
            "wrong-reads",
            "reads from a broker's disk return flipped bits",
            DiskFailureMode.WRONG_READS),
        trouble("read-errors", "reads from a broker's disk fail", DiskFailureMode.READS_FAIL),
        new Kind(
                "damaged-entries",
                "a bit changes in the stored records of a broker, which keeps its disk",
                three,
                DiskFaults::damagedEntries)
            .withDiskAtRisk(),
        new Kind(
                "bit-flip",
                "a bit changes on the disk of a broker while it is down",
                three,
                DiskFaults::bitFlip)
            .withDiskAtRisk(),
        new Kind(
                "lost-disk",
                "a broker loses its disk and gets an empty one",
                three,
                DiskFaults::lostDisk)
            .withDiskAtRisk(),
        new Kind(
            "power-loss",
            "all brokers lose power at once; unsynced writes are lost",
            POWER,
            DiskFaults::powerLoss));
  }

  private static int any(Site site) {
    return site.brokers().get(0);
  }

  private static Kind trouble(String name, String text, DiskFailureMode trouble) {
    return new Kind(
            name,
            text,
            site -> site.disk(any(site)).missing(trouble),
            (random, context) -> draw(context, Victim.draw(random, context), text, trouble))
        .withDiskAtRisk();
  }

  private static Fault draw(
      FaultContext context, Victim victim, String text, DiskFailureMode trouble) {
    Site site = context.site();
    int[] hit = {0};
    return ScriptedFault.of(
            site,
            text,
            () -> {
              hit[0] = victim.find();
              site.disk(hit[0]).begin(trouble);
              return text + ": " + hit[0];
            })
        .then(down -> "; it " + Recovery.revive(site, hit[0], down.contains(hit[0])));
  }

  /**
   * The next process still sees the pages of a failed sync, and a power loss then drops them. The
   * fault does not repair a broker that fails to start, because the run must report that.
   */
  private static Fault failedSyncAndPowerLoss(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    String text = "syncs of a broker fail";
    int[] hit = {0};
    return ScriptedFault.of(
            site,
            text,
            () -> {
              hit[0] = victim.find();
              site.disk(hit[0]).begin(DiskFailureMode.SYNCS_FAIL);
              return text + ": " + hit[0];
            })
        .then(down -> {
          String became = Recovery.revive(site, hit[0], down.contains(hit[0]));
          // So that it acknowledges records behind what it found.
          RepeatingTask.pause(SERVES_MILLIS);
          site.kill(hit[0]);
          site.disk(hit[0]).cutPower();
          site.start(hit[0]);
          return "; it " + became + ", and lost power";
        });
  }

  private static Fault bitFlip(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    SplittableRandom own = random.split();
    int[] hit = {0};
    return ScriptedFault.of(
            site,
            "a bit changes on the disk of a broker",
            () -> {
              hit[0] = victim.find();
              site.kill(hit[0]);
              String where = site.disk(hit[0]).flipBit(own);
              site.start(hit[0]);
              return "broker " + hit[0] + " was killed, and its disk damaged: " + where;
            })
        .then(down -> "; it " + Recovery.replaceDisk(site, hit[0], down.contains(hit[0])));
  }

  /** Nobody replaces the disk, so the run fails unless the brokers repair it. */
  private static Fault damagedEntries(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    SplittableRandom own = random.split();
    return ScriptedFault.of(
            site,
            "a bit changes in the stored records of a broker",
            () -> {
              int broker = victim.find();
              return "the disk of broker "
                  + broker
                  + " was damaged: "
                  + site.disk(broker).flipBitOfEntries(own);
            })
        .then(down -> readAllReplicas(context.admin()));
  }

  /** Lets the brokers find the damage before the next fault can hit another copy. */
  private static String readAllReplicas(Admin admin) {
    String where = "";
    try {
      for (Partition partition : admin.listPartitions("")) {
        where = partition.getTopic() + "/" + partition.getPartition() + ": ";
        var _ =
            admin.verifyPartition(
                VerifyPartitionRequest.newBuilder()
                    .setTopic(partition.getTopic())
                    .setPartition(partition.getPartition())
                    .build(),
                VERIFY_TIME);
      }
      return "";
    } catch (AlmadiaException e) {
      return "; not all replicas could be read afterwards: " + where + e.getMessage();
    }
  }

  private static Fault lostDisk(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    return ScriptedFault.of(
        site,
        "a broker loses its disk",
        () -> {
          int broker = victim.find();
          site.kill(broker);
          site.disk(broker).empty();
          return "broker " + broker + " was killed and lost its disk";
        });
  }

  private static Fault powerLoss(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    return ScriptedFault.of(
        site,
        "all brokers lose power",
        () -> {
          site.killAll();
          site.brokers().forEach(broker -> site.disk(broker).cutPower());
          return "all brokers lost power";
        });
  }
}
