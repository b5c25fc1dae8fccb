// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.Units;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that choose idle producers. They are those of {@code groups prune}. */
public final class ProducerPruning {
  @Option(
      names = {"--idle-for", "--idle"},
      required = true,
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Time since the producer was last active, such as 30d")
  private Duration idleFor;

  @Option(names = "--filter", paramLabel = "TEXT", description = "Only names that contain this")
  private String filter = "";

  /** Whether the options choose a producer that was last active at this time. */
  public boolean chooses(String name, long activeMs, long nowMs) {
    return name.contains(filter) && activeMs <= nowMs - idleFor.toMillis();
  }
}
