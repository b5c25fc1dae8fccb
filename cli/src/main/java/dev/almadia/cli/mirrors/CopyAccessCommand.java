// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AccessAdmin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.kafka.mirror.AccessListing;
import dev.almadia.kafka.mirror.ClientSettings;
import dev.almadia.kafka.mirror.SourceAccess;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Permission;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.WhoAmIResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "copy-access",
    description = {
      "Copy the source's ACLs, roles and quotas, and set its users' passwords.",
      "It shows its plan and asks. You can repeat it. If something is left out, it copies the rest and exits with 7; a dry run then exits with 4."
    },
    footer = {
      "  almadia mirrors copy-access old --command-config admin.properties --dry-run",
      "  almadia mirrors copy-access old --from kafka-1:9092 --passwords users.txt",
      ""
    })
final class CopyAccessCommand extends MirrorCommand {
  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description = "Settings of a Kafka client that may list the source's ACLs and quotas")
  private @Nullable Path settings;

  @Option(
      names = "--from",
      paramLabel = "HOST:PORT",
      description = "Kafka ports of the source (default: those in that file, or the mirror's)")
  private String servers = "";

  @Option(
      names = "--passwords",
      paramLabel = "FILE",
      description = "A line USER=PASSWORD for each user")
  private @Nullable Path passwordFile;

  @Option(
      names = "--replace-passwords",
      description = "Also replace passwords that exist here. Their connections end")
  private boolean replacesPasswords;

  @Option(
      names = "--common-names",
      description = "Accept that User:CN=app names each certificate with that common name")
  private boolean acceptsCommonNames;

  @Option(
      names = "--prune",
      description =
          "Remove ACLs and quotas that the source lacks; if it is Almadia, also roles and passwords")
  private boolean prunes;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Mixin private DryRunOption dry;

  @Override
  public Integer call() {
    Map<String, PasswordFile.Entry> passwords =
        passwordFile == null ? Map.of() : PasswordFile.read(passwordFile);
    try (AlmadiaClient client = connect()) {
      SourceAccess source = readSource(describe(client, List.of(), false).getMirror());
      AccessPlan plan =
          new AccessPlan(source, readHere(client.access()), passwords, prunes, replacesPasswords);
      show(plan, source);
      if (dry.dryRun || plan.steps.isEmpty()) {
        console.say("nothing was changed");
      } else {
        apply(plan, client.access());
      }
      if (!plan.leftOut.isEmpty()) {
        throw new CliException(
            dry.dryRun ? ExitCode.PRECONDITION : ExitCode.PARTLY_DONE,
            "the plan leaves out " + Units.count(plan.leftOut.size(), "item") + ", and says why");
      }
      return ExitCode.OK;
    }
  }

  private SourceAccess readSource(Mirror mirror) {
    Map<String, String> config = new HashMap<>(readSettings(settings));
    String address =
        servers.isEmpty()
            ? config.getOrDefault(ClientSettings.SERVERS, mirror.getBootstrapServers())
            : servers;
    if (address.isBlank()) {
      throw CliException.usage(
          "name the source with --from, or with bootstrap.servers in the file of --command-config");
    }
    config.put(ClientSettings.SERVERS, address);
    try {
      return AccessListing.read(mirror, config, acceptsCommonNames);
    } catch (IOException e) {
      throw new CliException(
          e instanceof AccessListing.Refused ? ExitCode.PRECONDITION : ExitCode.UNAVAILABLE,
          "cannot read the source's access, so nothing was changed: "
              + Errors.oneLine(String.valueOf(e.getMessage())));
    }
  }

  private AccessPlan.Here readHere(AccessAdmin access) {
    WhoAmIResponse me = access.whoAmI();
    if (me.getMode() != SecurityMode.SECURITY_MODE_ENFORCED) {
      console.say(
          "warning: this cluster serves everybody until you run 'almadia security enforce'");
    }
    Set<String> caller = new TreeSet<>(me.getGroupPrincipalsList());
    caller.add(me.getPrincipal());
    return new AccessPlan.Here(
        access.acls(""),
        access.bindings(""),
        access.quotas(),
        new TreeSet<>(access.passwordNames()),
        caller,
        principal ->
            access.explain(principal, Permission.PERMISSION_CLUSTER_ADMINISTER, "").getAllowed());
  }

  private void show(AccessPlan plan, SourceAccess source) {
    record Section(String field, String heading, List<String> lines) {}
    JsonObject tree = new JsonObject();
    StringBuilder text = new StringBuilder();
    for (Section section :
        List.of(
            new Section("changes", "Changes", plan.changes()),
            new Section("onlyHere", "Only here, and kept (see --prune)", plan.onlyHere),
            new Section(
                "keptPasswords",
                "Users who keep their password (see --replace-passwords)",
                plan.keptPasswords),
            new Section(
                "withoutPassword",
                "Users without a password here (see --passwords)",
                plan.withoutPassword),
            new Section("leftOut", "Left out", plan.leftOut),
            new Section("notes", "Notes", source.notes()))) {
      JsonArray lines = new JsonArray();
      tree.add(section.field(), lines);
      text.append(section.lines().isEmpty() ? "" : section.heading() + ":\n");
      for (String line : section.lines()) {
        lines.add(line);
        text.append("  ").append(Errors.oneLine(line)).append('\n');
      }
    }
    output().tree(tree, () -> text.toString());
  }

  private void apply(AccessPlan plan, AccessAdmin access) {
    String all = Units.count(plan.changes().size(), "change");
    if (!yes) {
      Confirmation.ask(
          console,
          "This makes " + all + ".",
          name,
          "nothing was changed; give --yes to apply this plan");
    }
    Set<Integer> unconfirmed = new TreeSet<>();
    int made = 0;
    for (AccessPlan.Step step : plan.steps) {
      try {
        unconfirmed.addAll(step.call().apply(access));
      } catch (AlmadiaException e) {
        if (made == 0) {
          throw e;
        }
        console.say(Errors.line("the next change", e));
        throw new CliException(
            ExitCode.PARTLY_DONE,
            "made the first " + made + " of " + all + "; run it again for the rest");
      }
      made += step.lines().size();
    }
    console.say("made " + all);
    unconfirmed.forEach(id ->
        console.say("warning: broker " + id + " uses the old permissions until it has caught up"));
  }
}
