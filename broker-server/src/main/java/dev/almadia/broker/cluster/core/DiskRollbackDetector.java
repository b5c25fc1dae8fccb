// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.DiskRun;
import dev.almadia.internal.v1.DiskRuns;

/**
 * Tells a disk that was put back to an older state (a backup, a snapshot) from one that only
 * stopped. The broker on it has forgotten votes that it gave and records that it confirmed, and
 * must not be counted for them; nothing on the disk itself says so. So brokers tell each other how
 * far their disks are, and remember it.
 *
 * <p>How far is a number of rounds, which only grows. The number alone is not enough: a broker that
 * runs on its old disk writes other rounds with the same numbers. So each start has an id, and the
 * disk knows at which round each of them began.
 *
 * <pre>
 *   told in run b: 70 rounds     the disk says: a from 0, b from 50              it has 51 to 70 of b
 *                                a from 0, c from 40, or a from 0, c 40, d 90    51 to 70 are of c
 * </pre>
 *
 * <p>Pure; any thread.
 */
public final class DiskRollbackDetector {
  /** Who was away for more starts than that is not asked. */
  private static final int RUNS_MAX = 64;

  private DiskRollbackDetector() {}

  /**
   * What the disk knows of itself after another start.
   *
   * @param openedRound last round that was there
   */
  public static DiskRuns started(DiskRuns before, long runId, long openedRound) {
    int from = Math.max(0, before.getRunsCount() - RUNS_MAX + 1);
    return DiskRuns.newBuilder()
        .addAllRuns(before.getRunsList().subList(from, before.getRunsCount()))
        .addRuns(DiskRun.newBuilder().setId(runId).setOpenedRound(openedRound))
        .build();
  }

  /**
   * Whether the disk does not hold what it was known to hold. Unknown means no: of a run from
   * before those that it knows nothing can be said, nor of a broker of the first version.
   */
  public static boolean hasForgotten(DiskRuns disk, DiskPosition known) {
    DiskRun writer = null;
    for (DiskRun run : disk.getRunsList()) {
      writer = run.getOpenedRound() < known.getSyncedRound() ? run : writer;
    }
    return writer != null && writer.getId() != known.getRunId();
  }

  /**
   * How far a disk is at least whose broker has just said this: each start writes and syncs a round
   * before anybody is spoken to.
   */
  public static DiskPosition atStart(int brokerId, String incarnation, DiskRuns disk) {
    DiskRun present = disk.getRuns(disk.getRunsCount() - 1);
    return DiskPosition.newBuilder()
        .setBrokerId(brokerId)
        .setIncarnation(incarnation)
        .setRunId(present.getId())
        .setSyncedRound(present.getOpenedRound() + 1)
        .build();
  }

  /** The newer one of what was told of a disk; a disk of another incarnation is another one. */
  public static DiskPosition newest(DiskPosition known, DiskPosition told) {
    boolean isOlder =
        known.getIncarnation().equals(told.getIncarnation())
            && known.getSyncedRound() >= told.getSyncedRound();
    return isOlder ? known : told;
  }
}
