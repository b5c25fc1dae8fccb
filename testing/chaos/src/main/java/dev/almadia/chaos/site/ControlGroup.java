// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Limits a broker's CPU and memory with cgroups: one cgroup in version 2, one per resource in
 * version 1. The limits affect only that broker, never the machine.
 */
final class ControlGroup {
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");
  private static final int PERIOD_MICROS = 100_000;

  /** A limit below what is in use is refused until the system has taken back enough. */
  private static final int MEMORY_ATTEMPTS = 20;

  private final Path processor;
  private final Path memory;
  private final boolean unified;

  private ControlGroup(Path processor, Path memory, boolean unified) {
    this.processor = processor;
    this.memory = memory;
    this.unified = unified;
  }

  /** Creates the control group, if this machine allows it. */
  static Optional<ControlGroup> create(CleanupLog cleanupLog, String name) {
    boolean unified = Files.exists(MOUNT.resolve("cgroup.controllers"));
    try {
      ControlGroup group =
          unified
              ? new ControlGroup(MOUNT.resolve(name), MOUNT.resolve(name), true)
              : new ControlGroup(
                  parent("cpu").resolve(name), parent("memory").resolve(name), false);
      if (unified) {
        Files.writeString(MOUNT.resolve("cgroup.subtree_control"), "+cpu +memory");
      }
      for (Path directory : List.of(group.processor, group.memory)) {
        cleanupLog.note(new HostResource(HostResource.Kind.CGROUP, directory.toString()));
        Files.createDirectories(directory);
      }
      return Files.exists(group.processorFile()) && Files.exists(group.memoryFile())
          ? Optional.of(group)
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Our own group: a limit that somebody has set for us holds for the brokers too. */
  private static Path parent(String controller) throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
      String[] fields = line.split(":", 3);
      if (List.of(fields[1].split(",")).contains(controller)) {
        Path own = MOUNT.resolve(controller).resolve(fields[2].substring(1));
        // In a container the path may be one that only the machine knows.
        return Files.isDirectory(own) ? own : MOUNT.resolve(controller);
      }
    }
    throw new IOException("no control groups for " + controller);
  }

  private Path processorFile() {
    return processor.resolve(unified ? "cpu.max" : "cpu.cfs_quota_us");
  }

  private Path memoryFile() {
    return memory.resolve(unified ? "memory.max" : "memory.limit_in_bytes");
  }

  /** Returns the prefix that makes a command run in this control group from its start. */
  List<String> entry() {
    List<String> entry = new ArrayList<>();
    entry.addAll(List.of("sh", "-c"));
    entry.add("echo $$ >\"$1/cgroup.procs\" && echo $$ >\"$2/cgroup.procs\"; shift 2; exec \"$@\"");
    entry.addAll(List.of("sh", processor.toString(), memory.toString()));
    return entry;
  }

  void limitProcessor(int percent) throws IOException {
    long quotaMicros = (long) PERIOD_MICROS * percent / 100;
    Files.writeString(
        processorFile(), unified ? quotaMicros + " " + PERIOD_MICROS : "" + quotaMicros);
  }

  void limitMemory(long moreBytes) throws IOException {
    long limitBytes = takenBytes() + moreBytes;
    for (int attempt = 1; ; attempt++) {
      try {
        Files.writeString(memoryFile(), "" + limitBytes);
        return;
      } catch (IOException e) {
        if (attempt == MEMORY_ATTEMPTS) {
          throw e;
        }
        Pause.millis(50);
      }
    }
  }

  /** Without what the system only keeps of files, and gives up when it must. */
  private long takenBytes() throws IOException {
    String key = unified ? "anon " : "rss ";
    for (String line : Files.readAllLines(memory.resolve("memory.stat"))) {
      if (line.startsWith(key)) {
        return Long.parseLong(line.substring(key.length()));
      }
    }
    throw new IOException("no " + key + "in " + memory);
  }

  void heal() throws IOException {
    Files.writeString(processorFile(), unified ? "max " + PERIOD_MICROS : "-1");
    Files.writeString(memoryFile(), unified ? "max" : "-1");
  }
}
