// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.Units;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and messages that all commands share which delete producers. */
public final class ProducerRemoval {
  private static final int NAMES_SHOWN = 10;

  @Mixin private DryRunOption planned;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  /**
   * Returns whether to delete so many producers, after asking if needed.
   *
   * @param word what the user must type
   * @param effect a sentence about what is lost
   */
  public boolean confirm(Console console, int producers, String word, String effect) {
    String count = Units.count(producers, "producer");
    if (planned.dryRun || producers == 0) {
      console.say(count + " to delete; nothing was changed");
      return false;
    }
    if (!yes) {
      Confirmation.ask(
          console,
          "This deletes " + count + ". " + effect,
          word,
          "deleting " + count + " needs --yes");
    }
    return true;
  }

  /** Says what a prune has done. It keeps the producers that were used after they were listed. */
  public static void reportPruned(Console console, List<String> deleted, List<String> kept) {
    console.say(
        "deleted "
            + Units.count(deleted.size(), "producer")
            + (kept.isEmpty() ? "" : "; kept because they became active: " + shown(kept)));
  }

  /** Says what a deletion by name has done, and fails if a producer is left. */
  public static void reportDeleted(Console console, List<String> deleted, List<String> kept) {
    console.say("deleted " + Units.count(deleted.size(), "producer"));
    if (!kept.isEmpty()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "still active: " + shown(kept) + "; stop or fence them, then delete them again");
    }
  }

  /** Names the unknown ones. They are no failure, so that a deletion can be repeated. */
  public static void reportUnknown(Console console, List<String> asked, List<String> known) {
    Set<String> found = Set.copyOf(known);
    List<String> unknown = asked.stream().filter(name -> !found.contains(name)).toList();
    if (!unknown.isEmpty()) {
      console.say("not known: " + shown(unknown));
    }
  }

  /** The first names of a list, for a message. */
  public static String shown(List<String> names) {
    return names.size() <= NAMES_SHOWN
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, NAMES_SHOWN))
            + " and "
            + (names.size() - NAMES_SHOWN)
            + " more";
  }
}
