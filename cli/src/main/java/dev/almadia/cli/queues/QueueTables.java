// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.JobState;
import dev.almadia.v1.ListDeadLettersResponse;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueRates;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.QueueWorker;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Shows queue groups to people. */
final class QueueTables {
  private static final int PREVIEW_CHARS = 30;

  private QueueTables() {}

  static Table settings(QueueGroup group) {
    QueueConfig config = group.getConfig();
    List<String> topics = group.getQueuesList().stream().map(QueueInfo::getTopic).toList();
    return new Table("FIELD", "VALUE")
        .row("group", group.getGroup())
        .row("state", state(group))
        .row(
            "topics",
            (topics.isEmpty() ? "none" : String.join(", ", topics))
                + (config.getFollowsSubscriptions() ? "; Kafka's share consumers add theirs" : ""))
        .row("lease", Units.exactTime(config.getLeaseMs()))
        .row(
            "max deliveries",
            config.getMaxDeliveries() == 0 ? "no limit" : Units.count(config.getMaxDeliveries()))
        .row(
            "back-off",
            Units.exactTime(config.getBackoffMinMs())
                + " to "
                + Units.exactTime(config.getBackoffMaxMs()))
        .row(
            "dead-letter topic",
            config.getDeadLetterTopic().isEmpty()
                ? config.getFollowsSubscriptions()
                    ? "none; records that use up their deliveries are kept"
                    : "none; dead records are discarded"
                : config.getDeadLetterTopic())
        .row("key order", config.getKeyOrder() ? "yes" : "no")
        .row("scheduled", config.getScheduled() ? "yes" : "no")
        .row("max open", Units.count(config.getMaxOpen()));
  }

  private static String state(QueueGroup group) {
    return group.getConfig().getPaused() ? "paused" : "active";
  }

  static Table summaries(List<QueueGroup> groups) {
    Table table = queueTable("GROUP", "STATE", "TOPIC");
    for (QueueGroup group : groups) {
      if (group.getQueuesCount() == 0) {
        addQueue(table, QueueInfo.getDefaultInstance(), group.getGroup(), state(group), "-");
      }
      for (QueueInfo queue : group.getQueuesList()) {
        addQueue(table, queue, group.getGroup(), state(group), queue.getTopic());
      }
    }
    return table;
  }

  static String describe(QueueGroup group, boolean withPartitions, int columnsMax) {
    Table figures = queueTable("TOPIC");
    Table workers = new Table("WORKER", "TOPIC", "LEASED", "LAST-SEEN");
    Table totals =
        new Table("TOPIC", "DELIVERIES", "ACCEPTED", "DEAD-LETTERED", "DISCARDED", "LOST");
    Table partitions =
        new Table(
                "PARTITION",
                "FINISHED-BELOW",
                "END",
                OffsetCounts.heading("BACKLOG"),
                "LEASED",
                "WAITING",
                "DEAD",
                "OLDEST")
            .withOptional("DEAD", "WAITING");
    for (QueueInfo queue : group.getQueuesList()) {
      QueueStats stats = queue.getStats();
      addQueue(figures, queue, queue.getTopic());
      addWorkers(workers, queue);
      totals.row(
          queue.getTopic(),
          Units.count(stats.getDeliveries()),
          Units.count(stats.getAccepted()),
          Units.count(stats.getDeadLettered()),
          Units.count(stats.getDiscarded()),
          Units.count(stats.getLost()));
      for (QueuePartition one : queue.getPartitionsList()) {
        String name = queue.getTopic() + "/" + one.getPartition();
        if (one.hasFailure()) {
          partitions.row(name, "-", "-", "-", "-", "-", "-", one.getFailure().getReason());
        } else {
          QueueStats own = one.getStats();
          partitions.row(
              name,
              one.getOldestOffset(),
              one.getEndOffset(),
              Units.count(own.getBacklog()),
              Units.count(own.getLeased()),
              Units.count(own.getWaiting()),
              Units.count(own.getDead()),
              oldest(own));
        }
      }
    }
    boolean hasWorkers = group.getQueuesList().stream().anyMatch(one -> one.getWorkersCount() > 0);
    return Stream.of(settings(group), figures, totals)
            .map(table -> table.render(columnsMax))
            .collect(Collectors.joining("\n"))
        + (hasWorkers ? "\n" + workers.render(columnsMax) : "")
        + (withPartitions ? "\n" + partitions.render(columnsMax) : "");
  }

  private static Table queueTable(String... first) {
    Stream<String> figures =
        Stream.of(
            OffsetCounts.heading("BACKLOG"),
            "LEASED",
            "WAITING",
            "OLDEST",
            "WORKERS",
            "IN/S",
            "ACCEPTED/S",
            "FAILED/S",
            "DEAD-LETTERS");
    return new Table(Stream.concat(Stream.of(first), figures).toArray(String[]::new))
        .withOptional("WAITING", "IN/S", "LEASED", "FAILED/S", "ACCEPTED/S");
  }

  /** A figure that the broker has not told is a dash, and never 0. */
  private static void addQueue(Table table, QueueInfo queue, Object... first) {
    QueueStats stats = queue.getStats();
    QueueRates rates = queue.getRates();
    List<Object> cells = new ArrayList<>(List.of(first));
    LongStream.of(stats.getBacklog(), stats.getLeased(), stats.getWaiting())
        .forEach(count -> cells.add(Units.count(count)));
    cells.add(oldest(stats));
    cells.add(
        queue.hasRates() || queue.getWorkerCount() > 0 ? Units.count(queue.getWorkerCount()) : "-");
    DoubleStream.of(rates.getAppended(), rates.getAccepted(), rates.getFailed())
        .forEach(rate -> cells.add(queue.hasRates() ? Units.rounded(rate) : "-"));
    cells.add(queue.hasDeadLetters() ? Units.count(queue.getDeadLetters()) : "-");
    table.row(cells.toArray());
  }

  private static String oldest(QueueStats stats) {
    return stats.getBacklog() == 0 ? "-" : Units.seconds(stats.getOldestAgeMs() / 1_000);
  }

  private static void addWorkers(Table table, QueueInfo queue) {
    for (QueueWorker worker : queue.getWorkersList()) {
      table.row(
          worker.getName().isEmpty() ? "(without a name)" : text(worker.getName()),
          queue.getTopic(),
          Units.count(worker.getLeased()),
          time(worker.getLastSeenMs()));
    }
    int unlisted = queue.getWorkerCount() - queue.getWorkersCount();
    if (unlisted > 0) {
      table.row("(" + Units.count(unlisted) + " more)", queue.getTopic(), "-", "-");
    }
  }

  static Table jobs() {
    return new Table(
            "TOPIC", "JOB", "STATE", "DELIVERIES", "HOLDER", "SINCE", "NEXT-ATTEMPT", "LAST-ERROR")
        .withOptional("SINCE");
  }

  static void addJob(Table table, String topic, OpenJob job) {
    table.row(
        topic,
        new Place(job.getPartition(), job.getOffset()),
        nameOf(job.getState()),
        Units.count(job.getDeliveryCount()),
        text(job.getHolder()),
        time(job.getLeaseTimeMs()),
        time(job.getNextAttemptMs()),
        text(job.getLastError()));
  }

  static String nameOf(JobState state) {
    return state.name().replace("JOB_STATE_", "").replace('_', '-').toLowerCase(Locale.ROOT);
  }

  static Table letters(ListDeadLettersResponse list) {
    Table table =
        new Table("LETTER", "DIED", "ORIGINAL", "DELIVERIES", "KEY", "VALUE", "REASON")
            .withOptional("DELIVERIES", "KEY", "VALUE");
    for (var letter : list.getDeadLettersList()) {
      table.row(
          (letter.getId().getTopic().isEmpty() ? "" : text(letter.getId().getTopic()) + "/")
              + new Place(letter.getId().getPartition(), letter.getId().getOffset()),
          time(letter.getAppendTimeMs()),
          text(letter.getTopic()) + "/" + new Place(letter.getPartition(), letter.getOffset()),
          Units.count(letter.getDeliveryCount()),
          preview(letter.getKey()),
          preview(letter.getValue()),
          text(letter.getReason()));
    }
    return table;
  }

  private static String time(long epochMs) {
    return Units.instant(epochMs - epochMs % 1_000);
  }

  private static String preview(ByteString bytes) {
    String text = text(bytes.toStringUtf8());
    return text.codePointCount(0, text.length()) <= PREVIEW_CHARS
        ? text
        : text.substring(0, text.offsetByCodePoints(0, PREVIEW_CHARS - 1)) + "…";
  }

  /** Users' text can neither break a row nor steer the terminal. */
  private static String text(String given) {
    String line = Errors.oneLine(given);
    return line.isEmpty() ? "-" : line;
  }

  /** What needs attention, one line each. */
  static List<String> remarks(QueueGroup group) {
    List<String> lines = new ArrayList<>();
    for (QueueInfo queue : group.getQueuesList()) {
      String name = "warning: '" + group.getGroup() + "' on '" + queue.getTopic() + "': ";
      QueueStats stats = queue.getStats();
      Stream.of(stats.getOpenLimitAdvice(), stats.getDeadLetterAdvice())
          .filter(advice -> !advice.isEmpty())
          .forEach(advice -> lines.add(name + Errors.oneLine(advice)));
      if (stats.getLost() > 0) {
        lines.add(
            name
                + OffsetCounts.records(stats.getLost())
                + " trimmed while unfinished, last at "
                + Units.instant(stats.getLastLossTimeMs())
                + "; add workers, or keep records longer");
      }
      if (queue.getUnavailablePartitions() > 0) {
        lines.add(
            name
                + "the figures lack "
                + Units.count(queue.getUnavailablePartitions(), "partition")
                + " that did not answer; see: almadia cluster health");
      }
    }
    return lines;
  }
}
