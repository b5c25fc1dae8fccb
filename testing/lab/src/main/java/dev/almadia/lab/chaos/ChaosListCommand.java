// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.chaos.fault.FaultKind;
import dev.almadia.chaos.fault.FaultKinds;
import dev.almadia.chaos.run.ChaosPlan;
import dev.almadia.chaos.run.Evidence;
import dev.almadia.chaos.run.Plans;
import dev.almadia.chaos.site.Site;
import dev.almadia.chaos.site.SiteSpec;
import dev.almadia.chaos.site.Sites;
import dev.almadia.chaos.workload.WorkloadKind;
import dev.almadia.chaos.workload.Workloads;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Lists the plans, workloads and faults of chaos runs. */
@Command(
    name = "list",
    description =
        "List plans, workloads and faults, and any prerequisites that this machine lacks.",
    footer = {"  almadia chaos list", "  almadia chaos list -o json", ""})
@SuppressWarnings("unused") // Filled in by picocli.
final class ChaosListCommand extends ConsoleCommand {
  private static final int BROKERS = 3;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table (human-readable), json, jsonl or yaml")
  private GlobalOptions.Format format = GlobalOptions.Format.table;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Override
  public Integer call() throws IOException {
    Table table = new Table("WHAT", "NAME", "IS");
    JsonObject tree = new JsonObject();
    JsonArray plans = new JsonArray();
    for (ChaosPlan plan : Plans.all()) {
      plans.add(item(plan.name(), plan.text()));
      table.row("plan", plan.name(), plan.text());
    }
    JsonArray workloads = new JsonArray();
    for (WorkloadKind kind : Workloads.all()) {
      workloads.add(item(kind.name(), kind.text()));
      table.row("workload", kind.name(), kind.text());
    }
    tree.add("plans", plans);
    tree.add("workloads", workloads);
    tree.add("faults", faults(table));
    new Output(console, format).tree(tree, table);
    return ExitCode.OK;
  }

  /** Only a site can tell which faults it lacks, so one is made without starting brokers. */
  private static JsonArray faults(Table table) throws IOException {
    JsonArray faults = new JsonArray();
    Path directory = Files.createTempDirectory("almadia-chaos-");
    List<String> command = BrokerCommandLine.get(0);
    SiteSpec spec =
        new SiteSpec(
            BROKERS, directory, command, Map.of(), false, null, /* hasObjectStore= */ true);
    try (Site site = Sites.open(spec)) {
      for (FaultKind kind : FaultKinds.all()) {
        String missing = kind.missing(site).orElse("");
        JsonObject item = item(kind.name(), kind.text());
        item.addProperty("missing", missing);
        faults.add(item);
        String text = kind.text();
        table.row("fault", kind.name(), missing.isEmpty() ? text : text + "; not here: " + missing);
      }
    } finally {
      Evidence.remove(directory);
    }
    return faults;
  }

  private static JsonObject item(String name, String text) {
    JsonObject item = new JsonObject();
    item.addProperty("name", name);
    item.addProperty("text", text);
    return item;
  }
}
