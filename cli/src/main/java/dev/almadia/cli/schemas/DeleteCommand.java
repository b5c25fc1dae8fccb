// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.SchemaClient;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.SchemaVersion;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code schemas delete}. */
@Command(
    name = "delete",
    description = {
      "Delete a subject, or one of its versions.",
      "A delete is soft: records stay readable, because their ids remain. After that, --permanent removes the versions, and every id that no other version has."
    },
    footer = {
      "  almadia schemas delete orders-value --version 3 --yes",
      "  almadia schemas delete orders-value --dry-run",
      "  almadia schemas delete orders-value --permanent --yes",
      ""
    })
final class DeleteCommand extends RegistryCommand {
  @Mixin private DryRunOption dry;

  @Parameters(
      paramLabel = "SUBJECT",
      converter = SubjectConverter.class,
      description = "Name of the subject")
  private String subject;

  @Option(
      names = "--version",
      paramLabel = "N",
      converter = Numbers.Version.class,
      description = "Only this version; it may be latest (default: all)")
  private @Nullable Integer version;

  @Option(names = "--permanent", description = "Remove what was soft-deleted before")
  private boolean permanent;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Override
  public Integer call() {
    DeleteSchemaRequest.Builder request =
        DeleteSchemaRequest.newBuilder().setSubject(subject).setPermanent(permanent);
    if (version != null) {
      request.setVersion(version);
    }
    if (!yes && !dry.dryRun && !console.inIsTerminal()) {
      throw CliException.usage(needsYes());
    }
    try (AlmadiaClient client = connect()) {
      SchemaHints hints = new SchemaHints(client, console);
      List<String> said = new ArrayList<>();
      if (!yes || dry.dryRun) {
        DeleteSchemaResponse planned = client.schemas().previewDelete(request.build());
        List<Integer> numbers = planned.getVersionsList();
        said.addAll(planned.getWarningsList());
        said.forEach(hints::warn);
        if (dry.dryRun) {
          output().one(planned, SchemaView.versions(versionsOf(client.schemas(), numbers)));
          console.say("dry run: would delete " + what(numbers) + "; nothing was deleted");
          return ExitCode.OK;
        }
        Confirmation.ask(
            console,
            "This deletes "
                + what(numbers)
                + (permanent
                    ? ". Records with these schemas may become unreadable."
                    : ". Records stay readable, but topics that check them refuse these versions."),
            subject,
            needsYes());
        if (version != null) { // The latest may be another one by now.
          request.setVersion(numbers.get(0));
        }
      }
      DeleteSchemaResponse answer = client.schemas().delete(request.build());
      output().tree(Json.of(answer), () -> "");
      answer.getWarningsList().stream().filter(line -> !said.contains(line)).forEach(hints::warn);
      console.say("deleted " + what(answer.getVersionsList()));
      return ExitCode.OK;
    }
  }

  private String needsYes() {
    return "deleting "
        + (version == null ? "" : "a version of ")
        + ("subject " + SchemaView.quoted(subject) + " needs --yes");
  }

  private String what(List<Integer> numbers) {
    return (numbers.size() == 1
            ? "version " + numbers.get(0)
            : Units.count(numbers.size(), "version"))
        + (" of subject " + SchemaView.quoted(subject))
        + (permanent ? " permanently" : "");
  }

  private List<SchemaVersion> versionsOf(SchemaClient schemas, List<Integer> numbers) {
    ListSchemasRequest all =
        ListSchemasRequest.newBuilder().setSubject(subject).setIncludeDeleted(true).build();
    return schemas.list(all).stream().filter(one -> numbers.contains(one.getVersion())).toList();
  }
}
