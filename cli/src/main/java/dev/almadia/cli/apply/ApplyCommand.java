// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.schemas.SchemaHints;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.FeatureWarnings;
import dev.almadia.cli.topics.RetentionChange;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Makes the cluster's topics match files. */
@Command(
    name = "apply",
    description = {
      "Create and change topics so that they match YAML files.",
      "Prints a plan, then carries it out. Only keys that are in the files are compared. Nothing is deleted without --prune."
    },
    footer = {
      "  almadia topics export > topics.yaml",
      "  almadia apply -f topics.yaml --dry-run",
      "  almadia apply -f topics.yaml",
      "  almadia apply -f topics/ --prune team=shop --yes",
      ""
    })
public final class ApplyCommand extends ClientCommand {
  @Option(
      names = {"-f", "--file"},
      paramLabel = "PATH",
      required = true,
      arity = "1..*",
      description = "Files, folders, or - for standard input; repeatable")
  private List<String> sources;

  @Mixin private DryRunOption planned;

  @Option(names = "--check", description = "Like --dry-run, with exit code 4 if anything differs")
  private boolean check;

  @Option(
      names = "--prune",
      paramLabel = "KEY=VALUE",
      description =
          "Delete the topics that have this label and are not in the files; if repeated, all labels must match")
  private Map<String, String> prune = new LinkedHashMap<>();

  @Option(
      names = "--yes",
      description = "Do not ask before topics, records or replicas are removed")
  private boolean yes;

  @Mixin private WaitOptions waiting;

  @Override
  public Integer call() {
    // Refuses contradicting options before anything is changed.
    boolean _ = waiting.isWanted(console);
    Map<String, DeclaredTopic> declared = new TopicFiles(console).read(sources);
    try (AlmadiaClient client = global.connect()) {
      List<TopicChange> changes =
          new ApplyPlanner(console, global, client.admin()).plan(declared, prune);
      PlanView view = new PlanView(changes, declared.size());
      output().tree(view.json(), view::text);
      if (changes.isEmpty()) {
        console.say("nothing to do: " + Units.count(declared.size(), "topic") + " unchanged");
        return ExitCode.OK;
      }
      SchemaHints hints = new SchemaHints(client, console);
      for (TopicChange change : changes) {
        hints.warnOfSettings(change.after(), change.changedSettings());
        FeatureWarnings.ofSettings(change.after(), change.changedSettings(), console);
        if (change.startsCompaction()) {
          FeatureWarnings.ofGaps(change.after(), console);
          FeatureWarnings.ofCompaction(client.admin(), change.after().getTopic(), console);
        }
      }
      if (check || planned.dryRun) {
        console.say(view.summary() + "; nothing was changed");
        return check ? ExitCode.PRECONDITION : ExitCode.OK;
      }
      console.say(view.summary());
      confirm(client.admin(), changes);
      return new PlanExecution(console, global, waiting, client.admin()).run(changes);
    }
  }

  private void confirm(Admin admin, List<TopicChange> changes) {
    List<TopicChange> destructive = changes.stream().filter(TopicChange::isDestructive).toList();
    if (yes || destructive.isEmpty()) {
      return;
    }
    boolean isOne = destructive.size() == 1;
    String typed = isOne ? destructive.get(0).name() : destructive.size() + " topics";
    String what = "removes data or replicas of " + (isOne ? "topic '" + typed + "'" : typed);
    Confirmation.ask(
        console,
        "This " + what + ".",
        typed,
        "this " + what + ", and needs --yes; nothing was changed");
    // Records may have arrived while the question waited.
    for (TopicChange change : changes) {
      if (change.action() == TopicChange.Action.UPDATE
          && change.changedSettings().stream().anyMatch(TopicConfigs::isRetention)) {
        new RetentionChange(console, global).confirm(admin, change.update(), change.loss());
      }
    }
  }
}
