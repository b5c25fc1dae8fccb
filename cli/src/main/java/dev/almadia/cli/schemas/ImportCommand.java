// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ImportSchemasResponse;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code schemas import}. */
@Command(
    name = "import",
    description = {
      "Copy a registry that has Confluent's API, with its ids.",
      "It copies versions, soft-deleted versions, GUIDs, metadata, rules and settings, but no modes. New schemas get ids above the source's. If anything cannot be copied, it lists that, writes nothing, and exits with 4.",
      "Repeat it to copy what was registered since."
    },
    footer = {
      "  almadia schemas import --from https://old:8081 --from-credentials old.txt --dry-run",
      "  almadia schemas import --from http://old:8081 --exclude 'test-*'",
      "  almadia schemas import --from http://apicurio:8080/apis/ccompat/v7",
      ""
    })
final class ImportCommand extends ClientCommand {
  /** For one request. A broker parses up to a thousand schemas in it. */
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(60);

  /** The conflicts with an id, a GUID or a version number that is in use here. */
  private static final Pattern TAKEN =
      Pattern.compile("(names|belongs to) another schema here|has the id [0-9]+ here");

  private static final String FREE_IDS =
      ". If test registrations took the ids, and no record needs them: run 'almadia schemas delete"
          + " SUBJECT' for each such subject here, run it again with --permanent, and then import"
          + " with --reuse-deleted-ids";

  @Mixin private DryRunOption dry;

  @Option(
      names = "--from",
      required = true,
      paramLabel = "URL",
      description = "The other registry: Confluent's, Karapace, Redpanda, Apicurio or Almadia")
  private String url;

  @Option(
      names = "--from-credentials",
      paramLabel = "FILE",
      description = "Log in there with this file's line: USER:PASSWORD, or a bearer token")
  private @Nullable Path credentialsFile;

  @Option(
      names = "--from-ca",
      paramLabel = "FILE",
      description = "Trust the CAs in this file for its certificate (default: Java's CAs)")
  private @Nullable Path caFile;

  @Option(
      names = "--exclude",
      paramLabel = "SUBJECT",
      description = "Leave out this subject, or with a final * all with that prefix; repeatable")
  private List<String> excluded = new ArrayList<>();

  @Option(
      names = "--skip-unknown-settings",
      description =
          "Copy subjects without the settings that Almadia lacks, such as compatibilityGroup")
  private boolean skipsUnknownSettings;

  @Option(
      names = "--reuse-deleted-ids",
      description =
          "Let a schema take the id of one that was permanently deleted here. Records that still have this id are then misread")
  private boolean reusesDeletedIds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Duration timeout = global.timeoutOr(TIMEOUT_DEFAULT);
    SourceHttp http = new SourceHttp(url, SourceLogin.read(credentialsFile), caFile, timeout);
    if (credentialsFile != null && !http.isPrivate()) {
      console.say("almadia: warning: http:// sends the credentials without encryption");
    }
    try (AlmadiaClient client = global.connect(timeout)) {
      SchemaClient schemas = client.schemas();
      // A missing right shows before the source is read.
      var _ =
          schemas.importSchemas(ImportSchemasRequest.newBuilder().setValidateOnly(true).build());
      ImportFindings findings = new ImportFindings();
      SourceRegistry source = new SourceRegistry(http, excluded, skipsUnknownSettings, findings);
      SourceRegistry.Content content;
      try (Progress progress = progress("read", -1, source::versionsRead)) {
        content = source.read(progress::update);
      }
      SubjectConfig here = schemas.config("").getEffective();
      content.configs().stream()
          .filter(config -> config.getSubject().isEmpty())
          .forEach(config -> warnOfGlobalChanges(here, config, findings));
      ImportPlan plan = new ImportPlan(content, reusesDeletedIds, findings);
      ImportRun run = new ImportRun(schemas, plan, findings);
      try (Progress progress = progress("check", plan.versions().size(), run::checked)) {
        run.check(dry.dryRun, progress::update);
      }
      findings.warnings().forEach(line -> console.say("almadia: warning: " + line));
      if (!findings.conflicts().isEmpty()) {
        throw refuse(findings.conflicts());
      }
      if (!dry.dryRun) {
        try (Progress progress = progress("copy", plan.versions().size(), run::written)) {
          run.write(progress::update);
        }
      }
      report(content, run.copied());
      return ExitCode.OK;
    }
  }

  private Progress progress(String task, long total, LongSupplier done) {
    return new Progress(
        console,
        global.color,
        new Progress.Work(task, total > 0 ? total : -1, "versions", done, () -> ""));
  }

  /** A change of a global setting also affects the subjects that are here already. */
  private static void warnOfGlobalChanges(
      SubjectConfig here, SubjectConfig imported, ImportFindings findings) {
    for (SubjectSetting setting : SubjectSetting.OF_CONFIG) {
      String from = setting.wordIn(here);
      String to = setting.wordIn(imported);
      if (setting.isIn(imported) && !from.equals(to)) {
        findings.warn("the import changes the global " + setting + " from " + from + " to " + to);
      }
    }
  }

  private CliException refuse(List<String> conflicts) {
    output()
        .tree(
            Json.of(ImportSchemasResponse.newBuilder().addAllConflicts(conflicts).build()),
            () -> String.join("\n", conflicts) + "\n");
    return new CliException(
        ExitCode.PRECONDITION,
        "nothing was written because of "
            + Units.count(conflicts.size(), "conflict")
            + "; remove the causes, or leave subjects out with --exclude"
            + (conflicts.stream().anyMatch(TAKEN.asPredicate()) ? FREE_IDS : ""));
  }

  private void report(SourceRegistry.Content content, int copied) {
    List<SchemaVersion> versions = content.versions();
    int known = versions.size() - copied;
    long subjects = versions.stream().map(SchemaVersion::getSubject).distinct().count();
    String verb = dry.dryRun ? "would be copied" : "copied";
    String all =
        Units.count(versions.size(), "version") + " of " + Units.count(subjects, "subject");
    String line =
        (known == 0
                ? all + " " + verb + " with their ids"
                : all
                    + ": "
                    + Units.count(copied)
                    + " "
                    + verb
                    + ", "
                    + Units.count(known)
                    + " here already")
            + (content.leftOut() == 0
                ? ""
                : "; " + Units.count(content.leftOut(), "subject") + " left out");
    output()
        .tree(
            Json.of(
                ImportSchemasResponse.newBuilder()
                    .setCopiedVersions(copied)
                    .setKnownVersions(known)
                    .build()),
            () -> line + "\n");
    if (dry.dryRun) {
      console.say("dry run: nothing was changed");
    }
  }
}
