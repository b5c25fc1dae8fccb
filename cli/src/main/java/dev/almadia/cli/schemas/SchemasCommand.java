// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.SchemaClient;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.GetSubjectConfigResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code schemas} commands. */
@Command(
    name = "schemas",
    aliases = "schema",
    description = "Register, show, import and delete schemas.",
    footer = {
      "  almadia schemas register orders-value order.avsc",
      "  almadia schemas list",
      "  almadia schemas import --from https://old:8081 --dry-run",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      SchemasCommand.ListSubjects.class,
      SchemasCommand.Describe.class,
      SchemasCommand.Get.class,
      RegisterCommand.class,
      AlterCommand.class,
      DeleteCommand.class,
      ImportCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class SchemasCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = "List the subjects, each with its latest version.",
      footer = {
        "  almadia schemas list",
        "  almadia schemas list --prefix orders- --deleted",
        "  almadia schemas list --id 17  # the versions that have this schema",
        ""
      })
  static final class ListSubjects extends RegistryCommand {
    @Option(names = "--prefix", paramLabel = "TEXT", description = "Only subjects with this prefix")
    private String prefix = "";

    @Option(
        names = "--id",
        paramLabel = "N",
        converter = Numbers.Id.class,
        description = "List all versions that have the schema with this id")
    private int id;

    @Option(names = "--deleted", description = "Include what is soft-deleted")
    private boolean deleted;

    @Override
    public Integer call() {
      try (AlmadiaClient client = connect()) {
        List<SchemaVersion> versions =
            client
                .schemas()
                .list(
                    ListSchemasRequest.newBuilder()
                        .setSubjectPrefix(prefix)
                        .setId(id)
                        .setLatestOnly(id == 0)
                        .setIncludeDeleted(deleted)
                        .build());
        output()
            .list(
                ListSchemasResponse.newBuilder().addAllVersions(versions).build(),
                versions,
                SchemaView.versions(versions));
        if (versions.isEmpty() && prefix.isEmpty() && id == 0) {
          console.hint("add a schema with: almadia schemas register SUBJECT FILE");
        }
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "describe",
      description = {
        "Show the settings and versions of a subject, or the global settings.",
        "Soft-deleted versions are included."
      },
      footer = {"  almadia schemas describe orders-value", "  almadia schemas describe", ""})
  static final class Describe extends RegistryCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "SUBJECT",
        converter = SubjectConverter.class,
        description = "Name of the subject (default: the global settings)")
    private String subject = "";

    @Override
    public Integer call() {
      try (AlmadiaClient client = connect()) {
        GetSubjectConfigResponse settings = client.schemas().config(subject);
        List<SchemaVersion> versions = versions(client.schemas(), settings.getConfig());
        JsonObject tree = Json.of(settings).getAsJsonObject();
        JsonArray items = new JsonArray();
        versions.forEach(version -> items.add(Json.of(version)));
        tree.add("versions", items);
        output()
            .tree(
                tree,
                columns ->
                    SchemaView.settings(settings.getConfig(), settings.getEffective())
                            .render(columns)
                        + (versions.isEmpty()
                            ? ""
                            : "\n" + SchemaView.versions(versions).render(columns)));
        return ExitCode.OK;
      }
    }

    private List<SchemaVersion> versions(SchemaClient schemas, SubjectConfig own) {
      if (subject.isEmpty()) {
        return List.of();
      }
      try {
        return schemas.list(
            ListSchemasRequest.newBuilder().setSubject(subject).setIncludeDeleted(true).build());
      } catch (AlmadiaException e) {
        // A subject can get its settings before its first version.
        if (!e.reason().equals("SUBJECT_NOT_FOUND")
            || own.toBuilder().clearSubject().build().equals(SubjectConfig.getDefaultInstance())) {
          throw e;
        }
        return List.of();
      }
    }
  }

  @Command(
      name = "get",
      description = {
        "Print a schema, by its subject or by its id.",
        "Standard output has only the schema's text; -o json adds its id, references and metadata."
      },
      footer = {
        "  almadia schemas get orders-value > order.avsc",
        "  almadia schemas get orders-value --version 2",
        "  almadia schemas get --id 17",
        ""
      })
  static final class Get extends RegistryCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "SUBJECT",
        converter = SubjectConverter.class,
        description = "Name of the subject")
    private @Nullable String subject;

    @Option(
        names = "--version",
        paramLabel = "N",
        converter = Numbers.Version.class,
        description = "The subject's version (default latest)")
    private int version;

    @Option(names = "--deleted", description = "Also find a soft-deleted version")
    private boolean deleted;

    @Option(
        names = "--id",
        paramLabel = "N",
        converter = Numbers.Id.class,
        description = "The id by which records name the schema")
    private @Nullable Integer id;

    @Option(
        names = "--guid",
        paramLabel = "UUID",
        description = "The GUID by which headers name the schema")
    private @Nullable String guid;

    @Override
    public Integer call() {
      GetSchemaRequest request = request();
      try (AlmadiaClient client = connect()) {
        GetSchemaResponse found = client.schemas().get(request);
        Schema schema = found.getVersion().getSchema();
        output().tree(Json.of(found), () -> SchemaView.text(schema, console.outIsTerminal()));
        if (global.format() == GlobalOptions.Format.table) {
          console.hint(SchemaView.summary(found.getVersion()));
          if (schema.getReferencesCount() > 0) {
            console.say("it is registered with " + SchemaView.referenceOptions(schema));
          }
        }
        return ExitCode.OK;
      }
    }

    private GetSchemaRequest request() {
      if (Stream.of(subject, id, guid).filter(Objects::nonNull).count() != 1) {
        throw CliException.usage("give one of SUBJECT, --id and --guid");
      }
      GetSchemaRequest.Builder request = GetSchemaRequest.newBuilder();
      if (subject != null) {
        return request.setSubject(subject).setVersion(version).setIncludeDeleted(deleted).build();
      }
      if (version != 0) {
        throw CliException.usage("--version needs a SUBJECT");
      }
      return (id == null ? request.setGuid(String.valueOf(guid)) : request.setId(id)).build();
    }
  }
}
