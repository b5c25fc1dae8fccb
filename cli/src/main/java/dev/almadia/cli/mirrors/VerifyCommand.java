// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "verify",
    description = {
      "Check that the copy is complete, and compare its records with those of the source.",
      "It reads both sides. Exit code 10 names the first difference of each partition, and 11 what is not copied or not compared."
    },
    footer = {"  almadia mirrors verify old", "  almadia mirrors verify old orders", ""})
final class VerifyCommand extends MirrorCommand {
  /** A partition's leader stores the outcome of a comparison after its next fetch. */
  private static final Duration CLEARING = Duration.ofSeconds(15);

  @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Names of topics (default: all)")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = "--wait-at-most",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "How long to wait first for a copy that is behind (default 1m)")
  private Duration limit = Duration.ofMinutes(1);

  private final Table table = new Table("TOPIC", "EQUAL RECORDS", "RESULT");
  private final JsonArray results = new JsonArray();
  private final StringBuilder differences = new StringBuilder();
  private long undecided;

  @Override
  public Integer call() throws InterruptedException {
    CopyWait.Result copy;
    try (AlmadiaClient client = connectForSource()) {
      copy = compareAll(client);
    }
    JsonObject tree = new JsonObject();
    tree.add("partitions", results);
    tree.add("completeness", Json.of(copy.described().getCompleteness()));
    output()
        .tree(
            tree,
            () ->
                table.render()
                    + (differences.isEmpty() ? "" : "\n" + differences)
                    + MirrorView.gaps(copy.described()));
    if (!differences.isEmpty()) {
      return ExitCode.UNHEALTHY;
    }
    if (!copy.gaps().isEmpty()) {
      throw new CliException(ExitCode.PROVES_NOTHING, MirrorView.incomplete(copy.gaps()));
    }
    if (undecided > 0) {
      throw new CliException(
          ExitCode.PROVES_NOTHING,
          "the source has compacted "
              + Units.records(undecided)
              + " whose successors are not here; verify again when the mirror has caught up");
    }
    return ExitCode.OK;
  }

  /** Compares the records, and returns what the copy lacks besides. */
  private CopyWait.Result compareAll(AlmadiaClient client) throws InterruptedException {
    CopyWait.Result before =
        CopyWait.until(
            client.mirrors(),
            requestOf(topics, false),
            (last, waited) -> !last.withoutDoubts().mayImprove() || waited.compareTo(limit) >= 0);
    CopyWait.Result copy = before.withoutDoubts();
    Set<String> lacking = copy.gaps().stream().map(MirrorGap::getTopic).collect(Collectors.toSet());
    // A gap without a topic concerns them all, and so may one that the answer had no room for.
    boolean mayAllLack =
        lacking.contains("")
            || (!lacking.isEmpty() && copy.described().getCompleteness().getOmitted() > 0);
    for (MirrorTopic topic : copy.described().getTopicsList()) {
      compare(client, topic, !mayAllLack && !lacking.contains(topic.getTopic()));
    }
    return before.doubts().isEmpty() || !differences.isEmpty() || undecided > 0
        ? copy
        : awaitClearing(client, copy);
  }

  /** Waits until the brokers no longer suspect missing tombstones, and keeps the other gaps. */
  private CopyWait.Result awaitClearing(AlmadiaClient client, CopyWait.Result compared)
      throws InterruptedException {
    CopyWait.Result after =
        CopyWait.until(
            client.mirrors(),
            requestOf(topics, false),
            (last, waited) -> last.doubts().isEmpty() || waited.compareTo(CLEARING) >= 0);
    return new CopyWait.Result(
        after.described(),
        Stream.concat(compared.gaps().stream(), after.doubts().stream()).toList());
  }

  private void compare(AlmadiaClient client, MirrorTopic topic, boolean isComplete) {
    long records = 0;
    String result = MirrorView.isSkipped(topic) ? "skipped" : isComplete ? "equal" : "INCOMPLETE";
    for (int partition = 0; partition < topic.getPartitionCount(); partition++) {
      VerifyMirrorResponse compared = client.mirrors().verify(name, topic.getTopic(), partition);
      JsonObject item = Json.of(compared).getAsJsonObject();
      item.addProperty("topic", topic.getTopic());
      item.addProperty("partition", partition);
      results.add(item);
      records += compared.getRecords();
      undecided += compared.getUndecidedRecords();
      if (!compared.getDifference().isEmpty()) {
        result = "DIFFERENT";
        differences.append(
            topic.getTopic()
                + "/"
                + partition
                + ": "
                + Errors.oneLine(compared.getDifference())
                + "\n");
      } else if (compared.getUndecidedRecords() > 0 && result.equals("equal")) {
        result = "undecided";
      }
    }
    boolean isPart = result.equals("equal") && MirrorView.endsEarly(topic);
    table.row(
        topic.getTopic(), Units.count(records), isPart ? "equal, as far as it is copied" : result);
  }
}
