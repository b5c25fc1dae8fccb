// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import picocli.CommandLine.Option;

/** The {@code --dry-run} option of commands that change something. Filled in by picocli. */
public final class DryRunOption {
  @Option(names = "--dry-run", description = "Check and print the plan; change nothing")
  public boolean dryRun;
}
