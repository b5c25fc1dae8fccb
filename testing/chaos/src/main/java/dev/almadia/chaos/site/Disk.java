// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** A broker's disk, with fault injection. Any thread. */
public interface Disk {
  Path directory();

  /**
   * The sizes of the files in the data directory. Look at the disk only through this method: an
   * open directory makes {@link #cutPower} fail.
   */
  Map<Path, Long> files();

  /** The reason and remedy if this failure is unsupported; otherwise empty. */
  Optional<String> missing(DiskFailureMode trouble);

  /**
   * Injects a failure, whether or not the broker runs. Requires that nothing is {@link #missing}.
   */
  void begin(DiskFailureMode trouble);

  /** Ends all failures. Lost or corrupt data is not restored. */
  void heal();

  /** The reason and remedy if power cuts are unsupported; otherwise empty. */
  Optional<String> powerCutMissing();

  /**
   * Discards unsynced data, including pages of a failed sync that were not rewritten. The broker
   * must be down.
   */
  void cutPower();

  /** Loses all data. The broker must be down. */
  void empty();

  /**
   * Flips a bit in a non-empty file. The broker must be down.
   *
   * @return a description of the location
   */
  String flipBit(SplittableRandom random);

  /**
   * Flips a bit in a table file, a payload file or a segment. The broker may run.
   *
   * @return a description of the location
   */
  String flipBitOfEntries(SplittableRandom random);
}
