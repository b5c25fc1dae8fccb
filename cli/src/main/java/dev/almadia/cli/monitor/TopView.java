// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.brokers.BrokersCommand;
import dev.almadia.cli.partitions.PartitionsCommand;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.Broker;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaState;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Formats a sample as tables or JSON, with rates since the previous sample. */
final class TopView {
  enum Order {
    rate,
    lag,
    name
  }

  /** The heading, the headings of both tables and the lines between them. */
  private static final int FRAME_LINES = 5;

  private final TopSample now;
  private final Map<Long, Double> rates;
  private final Order order;

  TopView(TopSample before, TopSample now, Order order) {
    this.now = now;
    this.rates = now.ratesSince(before);
    this.order = order;
  }

  /** Whether a topic is the brokers' own: nobody made it, and nobody can read it. */
  static boolean isInternal(String topic) {
    return topic.startsWith(".");
  }

  private List<Partition> visible() {
    return now.partitions().stream().filter(p -> !isInternal(p.getTopic())).toList();
  }

  /** The line above the tables. */
  String heading() {
    long reachable = now.brokers().stream().filter(Broker::getReachable).count();
    long leaderless = now.partitions().stream().filter(p -> p.getLeaderBrokerId() == 0).count();
    List<Partition> visible = visible();
    long topics = visible.stream().map(Partition::getTopic).distinct().count();
    return Instant.ofEpochMilli(now.epochMs()).truncatedTo(ChronoUnit.SECONDS)
        + "  "
        + reachable
        + "/"
        + now.brokers().size()
        + " brokers, "
        + Units.count(topics, "topic")
        + ", "
        + Units.count(visible.size(), "partition")
        + (leaderless == 0 ? "" : " (" + leaderless + " WITHOUT LEADER)")
        + ", "
        + rate(rates.values().stream().mapToDouble(r -> r).sum())
        + " records/s";
  }

  /** Heading, brokers, and the first partitions, together at most so many lines. */
  String text(int linesMax) {
    return text(linesMax, Integer.MAX_VALUE);
  }

  /** Formats the view for a terminal of this size. */
  String text(int linesMax, int columnsMax) {
    StringBuilder out = new StringBuilder(heading()).append("\n\n");
    out.append(brokers().render(columnsMax)).append('\n');
    int rowsMax = Math.max(1, linesMax - now.brokers().size() - FRAME_LINES);
    int rows = visible().size();
    if (rows == 0) {
      return out.append("no topics yet; almadia topics create NAME makes one\n").toString();
    }
    // The last line tells what is left out, if there is room for more than that.
    int shown = rows <= rowsMax ? rows : Math.max(1, rowsMax - 1);
    out.append(partitions(shown).render(columnsMax));
    if (shown < rows && rowsMax > 1) {
      out.append("… and ").append(Units.count(rows - shown, "more partition")).append('\n');
    }
    return out.toString();
  }

  private Table brokers() {
    Map<Integer, Double> byLeader = new HashMap<>();
    for (Partition partition : now.partitions()) {
      byLeader.merge(partition.getLeaderBrokerId(), rateOf(partition), Double::sum);
    }
    Table table =
        new Table(
            "BROKER",
            "ZONE",
            "STATE",
            "REACHABLE",
            "LEADERS",
            "REPLICAS",
            "RECORDS/S",
            "LOGS",
            "FREE");
    for (Broker broker : now.brokers()) {
      table.row(
          broker.getBrokerId(),
          BrokersCommand.orDash(broker.getZone()),
          BrokersCommand.state(broker.getState()),
          broker.getReachable() ? "yes" : "NO",
          broker.getLeaders(),
          broker.getReplicas(),
          rate(byLeader.getOrDefault(broker.getBrokerId(), 0.0)),
          BrokersCommand.bytesOrDash(broker.getLogBytes()),
          BrokersCommand.bytesOrDash(broker.getFreeBytes()));
    }
    return table.withOptional("REPLICAS", "LOGS");
  }

  private Table partitions(int rowsMax) {
    Table table =
        new Table("TOPIC", "PARTITION", "LEADER", "HIGH WATERMARK", "RECORDS/S", "LAG", "REPLICAS");
    for (Partition partition : sorted(visible()).subList(0, rowsMax)) {
      List<String> replicas = new ArrayList<>();
      partition.getReplicasList().forEach(r -> replicas.add(PartitionsCommand.shortState(r)));
      table.row(
          partition.getTopic(),
          partition.getPartition(),
          partition.getLeaderBrokerId() == 0 ? "none" : partition.getLeaderBrokerId(),
          partition.getHighWatermark(),
          rate(rateOf(partition)),
          lag(partition),
          String.join(" ", replicas));
    }
    return table.withOptional("REPLICAS", "LAG");
  }

  private List<Partition> sorted(List<Partition> partitions) {
    Comparator<Partition> byName =
        Comparator.comparing(Partition::getTopic).thenComparingInt(Partition::getPartition);
    List<Partition> sorted = new ArrayList<>(partitions);
    switch (order) {
      case name -> sorted.sort(byName);
      case rate -> sorted.sort(falling(this::rateOf).thenComparing(byName));
      case lag -> sorted.sort(falling(TopView::lag).thenComparing(byName));
    }
    return sorted;
  }

  private static Comparator<Partition> falling(ToDoubleFunction<Partition> value) {
    return Comparator.comparingDouble(value).reversed();
  }

  private double rateOf(Partition partition) {
    return rates.getOrDefault(partition.getGroupId(), 0.0);
  }

  private static long lag(Partition partition) {
    return partition.getReplicasList().stream()
        .mapToLong(ReplicaState::getLagEntries)
        .max()
        .orElse(0);
  }

  private static String rate(double perSecond) {
    return perSecond < 10
        ? String.format(Locale.ROOT, "%.1f", perSecond)
        : Units.count(Math.round(perSecond));
  }

  /** The messages of the API with the rates. */
  JsonObject json() {
    JsonObject tree = new JsonObject();
    tree.addProperty("timeMs", String.valueOf(now.epochMs()));
    JsonArray brokers = new JsonArray();
    now.brokers().forEach(broker -> brokers.add(Json.of(broker)));
    tree.add("brokers", brokers);
    JsonArray partitions = new JsonArray();
    for (Partition partition : sorted(now.partitions())) {
      JsonObject item = Json.of(partition).getAsJsonObject();
      item.addProperty("recordsPerSecond", rateOf(partition));
      partitions.add(item);
    }
    tree.add("partitions", partitions);
    return tree;
  }
}
