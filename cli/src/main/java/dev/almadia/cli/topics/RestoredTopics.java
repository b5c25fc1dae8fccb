// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.StoreHistory;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Shows what a restore brings back, and what it lacks. */
public final class RestoredTopics {
  /** The help text of {@code --history}. */
  public static final String HISTORY_HELP =
      "Which diverged timeline to read, if brokers were cloned or restored from a disk snapshot (default 1)";

  private static final int PAUSE_SECONDS = 10;
  private static final int PARTITIONS_SHOWN_MAX = 20;

  private RestoredTopics() {}

  public static Table table(List<RestoredTopic> topics) {
    boolean isRebuilt = topics.stream().anyMatch(topic -> topic.getRebuiltPartitionsCount() > 0);
    String records = isRebuilt ? OffsetCounts.heading("RECORDS") : "RECORDS";
    Table table = new Table("TOPIC", "PARTITIONS", records, "SIZE", "NEWEST RECORD");
    topics.forEach(topic ->
        table.row(
            topic.getTopic(),
            topic.getPartitions(),
            topic.getRecords(),
            Units.bytes(topic.getBytes()),
            topic.getNewestAppendMs() == 0
                ? (topic.getGapsCount() == 0 ? "none is in object storage" : "none is left")
                : Units.instant(topic.getNewestAppendMs())));
    return table;
  }

  /** Whether a person watches who could stop the command. */
  public static boolean isWatched(Console console) {
    return console.inIsTerminal() && console.errIsTerminal();
  }

  /** Refuses a wrong value of {@code --history}. */
  public static void checkHistory(int history) {
    if (history < 1) {
      throw CliException.usage("--history is a number from 1");
    }
  }

  /** Names the histories if there are several. */
  public static void sayHistories(int chosen, List<StoreHistory> histories, Console console) {
    if (histories.size() > 1) {
      console.say(
          "almadia: the object store has "
              + histories.size()
              + " diverged timelines of this source, and this is timeline "
              + chosen
              + "; choose with --history N");
      for (StoreHistory one : histories) {
        console.say(
            "  timeline "
                + one.getNumber()
                + (one.getLastWriteMs() == 0
                    ? ": nothing written yet"
                    : ": last written " + Units.instant(one.getLastWriteMs())));
      }
    }
  }

  /**
   * Warns of a dry run's retention, and leaves time to stop. It asks nothing, because a script may
   * run at a terminal too.
   */
  public static void pauseForRetention(List<RestoredTopic> planned, Console console)
      throws InterruptedException {
    if (sayRetention(planned, false, console)) {
      console.say(
          "almadia: nothing is created yet; press Ctrl-C within " + PAUSE_SECONDS + " s to stop");
      TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
    }
  }

  /** Warns of each topic whose retention removes restored records. Says whether there is one. */
  private static boolean sayRetention(
      List<RestoredTopic> topics, boolean isCreated, Console console) {
    List<RestoredTopic> expired =
        topics.stream().filter(topic -> topic.getExpiredRecords() > 0).toList();
    for (RestoredTopic topic : expired) {
      console.say(
          "almadia: warning: retention "
              + (isCreated ? "removes" : "would remove")
              + " about "
              + topic.getExpiredRecords()
              + (topic.getRebuiltPartitionsCount() > 0 ? " of up to " : " of the ")
              + topic.getRecords()
              + " records of topic '"
              + topic.getTopic()
              + "' at once; to keep them, "
              + (isCreated ? "delete it and restore it again with " : "add ")
              + topic.getExpiredByList().stream()
                  .map(key ->
                      "--config "
                          + key
                          + (key.equals(TopicConfigs.RETENTION_TIME) ? "=forever" : "=unlimited"))
                  .collect(Collectors.joining(" ")));
    }
    return !expired.isEmpty();
  }

  /** Says what follows from a restore or its dry run, and returns the exit code. */
  public static int finish(List<RestoredTopic> topics, boolean isCreated, Console console) {
    if (isCreated && topics.stream().anyMatch(topic -> topic.getBytes() > 0)) {
      console.say(
          "keep the source in the object store until 'almadia topics describe' shows nothing left to copy");
    }
    TopicWarnings.ofRestore(topics).forEach(console::say);
    boolean _ = sayRetention(topics, isCreated, console);
    int exitCode = exitCode(topics, console);
    if (topics.stream().anyMatch(RestoredTopics::hasLostObject)) {
      console.say(
          "almadia: reads of a lost object fail with DATA_CORRUPTION until it is restored; skip it with 'consume --offset' or 'groups seek'");
    }
    return exitCode;
  }

  private static boolean hasLostObject(RestoredTopic topic) {
    return topic.getGapsList().stream()
        .anyMatch(gap ->
            gap.getToOffset() > 0
                && !topic.getRebuiltPartitionsList().contains(gap.getPartition()));
  }

  /**
   * Prints the warnings and what the topics lack. If they lack anything, the command is partly
   * done.
   */
  public static int exitCode(List<RestoredTopic> topics, Console console) {
    for (RestoredTopic topic : topics) {
      topic.getWarningsList().forEach(warning -> console.say("almadia: warning: " + warning));
      String name = " of topic '" + topic.getTopic() + "' ";
      if (topic.getRebuiltPartitionsCount() > 0) {
        console.say(
            "almadia: partitions "
                + shown(topic.getRebuiltPartitionsList())
                + name
                + "have no readable newest manifest, so their segments are taken as found; trimmed records may be among them");
      }
      Set<Integer> others = new TreeSet<>(topic.getIncompletePartitionsList());
      for (RestoreGap gap : topic.getGapsList()) {
        others.remove(gap.getPartition());
        console.say("almadia: partition " + gap.getPartition() + name + gap.getMessage());
      }
      if (!others.isEmpty()) {
        console.say(
            "almadia: partitions "
                + shown(List.copyOf(others))
                + name
                + (topic.getGapsCount() == 0
                    ? "may lack keys, because compaction had used records that were not uploaded"
                    : "are incomplete too"));
      }
      topic.getProblemsList().forEach(problem -> console.say("almadia: " + problem));
    }
    return topics.stream()
            .anyMatch(topic -> topic.getIncompletePartitionsCount() + topic.getProblemsCount() > 0)
        ? ExitCode.PARTLY_DONE
        : ExitCode.OK;
  }

  private static String shown(List<Integer> partitions) {
    return partitions.size() <= PARTITIONS_SHOWN_MAX
        ? partitions.toString()
        : partitions.subList(0, PARTITIONS_SHOWN_MAX)
            + " and "
            + (partitions.size() - PARTITIONS_SHOWN_MAX)
            + " more";
  }
}
