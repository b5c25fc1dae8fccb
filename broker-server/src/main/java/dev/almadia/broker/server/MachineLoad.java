// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.base.Splitter;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how busy all processors of a Linux machine are. One thread.
 *
 * <p>In a container with a CPU request and no limit, the JVM reports only the container's own part
 * of the machine. But the request holds a container back exactly when the machine is full.
 */
final class MachineLoad {
  private static final Logger LOG = LoggerFactory.getLogger(MachineLoad.class);

  // The first line of /proc/stat is "cpu user nice system idle iowait irq softirq steal ...".
  private static final int IDLE = 4;
  private static final int IO_WAIT = 5;
  private static final int STEAL = 8;

  private final Path stat;
  private long allTicks;
  private long idleTicks;
  private boolean isUnknown;

  MachineLoad(Path stat) {
    this.stat = stat;
  }

  /** The share of the time since the last call in which they worked; 0 if that is unknown. */
  double next() {
    if (isUnknown) {
      return 0;
    }
    try (BufferedReader lines = Files.newBufferedReader(stat)) {
      String first = Objects.requireNonNullElse(lines.readLine(), "");
      List<String> words = Splitter.on(' ').omitEmptyStrings().splitToList(first);
      long all = words.subList(1, STEAL + 1).stream().mapToLong(Long::parseLong).sum();
      long idle = Long.parseLong(words.get(IDLE)) + Long.parseLong(words.get(IO_WAIT));
      double load = all > allTicks ? 1 - (double) (idle - idleTicks) / (all - allTicks) : 0;
      allTicks = all;
      idleTicks = idle;
      return load;
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      LOG.debug("only the JVM reports the load of the processors", e);
      isUnknown = true;
      return 0;
    }
  }
}
