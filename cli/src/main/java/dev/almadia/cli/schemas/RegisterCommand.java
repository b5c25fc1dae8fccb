// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.CheckCompatibilityResponse;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code schemas register}. */
@Command(
    name = "register",
    description = {
      "Add a schema to a subject as its next version.",
      "The subjects of a topic are TOPIC-value and TOPIC-key. A schema that the subject has already keeps its version. Exit code 4 if the schema is incompatible; each conflict is named."
    },
    footer = {
      "  almadia schemas register orders-value order.avsc",
      "  almadia schemas register orders-value order.avsc --dry-run",
      "  almadia schemas register orders-value order.proto --reference money.proto=money:1",
      "  curl -s $URL | almadia schemas register orders-value --type json",
      ""
    })
final class RegisterCommand extends RegistryCommand {
  /** A schema has up to 1 MiB in UTF-8, which is twice that in UTF-16. */
  private static final int FILE_BYTES_MAX = (2 << 20) + 2;

  private static final Pattern REFERENCE = Pattern.compile("([^=]+)=(.+):([^:]+)");
  private static final Map<String, SchemaType> ENDINGS =
      Map.of(
          "avsc", SchemaType.SCHEMA_TYPE_AVRO,
          "proto", SchemaType.SCHEMA_TYPE_PROTOBUF,
          "json", SchemaType.SCHEMA_TYPE_JSON);

  @Mixin private DryRunOption dry;

  @Parameters(
      index = "0",
      paramLabel = "SUBJECT",
      converter = SubjectConverter.class,
      description = "Name of the subject")
  private String subject;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "The schema: .avsc, .proto or .json (default, or -: standard input)")
  private @Nullable Path file;

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      completionCandidates = Words.Types.class,
      description = "${COMPLETION-CANDIDATES} (default: by the file's extension)")
  private @Nullable String type;

  @Option(
      names = "--reference",
      paramLabel = "NAME=SUBJECT:VERSION",
      description =
          "A schema that this one uses, by its Avro name, import path or $ref; VERSION may be latest; repeatable")
  private List<String> references = new ArrayList<>();

  @Override
  public Integer call() {
    Path source = file == null || file.toString().equals("-") ? null : file;
    Schema schema =
        Schema.newBuilder()
            .setType(type(source))
            .addAllReferences(references.stream().map(RegisterCommand::reference).toList())
            .setText(text(source))
            .build();
    if (type == null
        && schema.getType() == SchemaType.SCHEMA_TYPE_JSON
        && isAvro(schema.getText())) {
      throw CliException.usage(
          "'"
              + source
              + "' ends in .json, which means JSON Schema, but it looks like Avro; add --type AVRO");
    }
    try (AlmadiaClient client = connect()) {
      try {
        report(
            client
                .schemas()
                .register(
                    RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSchema(schema)
                        .setValidateOnly(dry.dryRun)
                        .build()));
        warnOfMistakes(client, schema);
        return ExitCode.OK;
      } catch (AlmadiaException e) {
        if (!e.reason().equals("SCHEMA_INCOMPATIBLE")) {
          throw e;
        }
        return reportConflicts(client.schemas(), schema, e);
      }
    }
  }

  private void report(RegisterSchemaResponse answer) {
    SchemaVersion version = answer.getVersion();
    output().one(answer, SchemaView.versions(List.of(version)));
    warn(answer.getWarningsList());
    console.say(
        !answer.getCreated()
            ? "nothing to do: the subject has this schema as version " + version.getVersion()
            : dry.dryRun
                ? "dry run: it would be version " + version.getVersion() + "; nothing was changed"
                : "registered");
  }

  private void warnOfMistakes(AlmadiaClient client, Schema schema) {
    if (schema.getType() == SchemaType.SCHEMA_TYPE_JSON
        && JsonKeywords.acceptsEverything(schema.getText())) {
      warn(
          List.of(
              "this JSON Schema accepts everything: it has no keyword such as type, properties or"
                  + " required. Is it a data record instead of a schema?"));
    }
    new SchemaHints(client, console).warnIfTopic(subject);
  }

  /** The error has only the first conflicts. */
  private int reportConflicts(SchemaClient schemas, Schema schema, AlmadiaException refusal) {
    CheckCompatibilityResponse found;
    try {
      found =
          schemas.checkCompatibility(
              CheckCompatibilityRequest.newBuilder().setSubject(subject).setSchema(schema).build());
    } catch (AlmadiaException e) {
      refusal.addSuppressed(e);
      throw refusal;
    }
    if (found.getCompatible()) { // The subject has changed meanwhile.
      throw refusal;
    }
    output()
        .tree(
            Json.of(found),
            () ->
                found.getConflictsList().stream()
                    .map(conflict -> Errors.oneLine(conflict) + "\n")
                    .collect(Collectors.joining()));
    warn(found.getWarningsList());
    throw new CliException(
        ExitCode.PRECONDITION,
        ("the schema is incompatible with subject " + SchemaView.quoted(subject) + ": ")
            + Units.count(found.getConflictsCount(), "conflict")
            + "; change the schema, or the level with 'almadia schemas alter'"
            + "; reason=SCHEMA_INCOMPATIBLE see: almadia explain SCHEMA_INCOMPATIBLE");
  }

  private void warn(List<String> warnings) {
    warnings.forEach(warning -> console.say("almadia: warning: " + Errors.oneLine(warning)));
  }

  private SchemaType type(@Nullable Path source) {
    if (type != null) {
      return Words.parse(SchemaType.values(), "--type", type);
    }
    String name = source == null ? "" : source.toString().toLowerCase(Locale.ROOT);
    SchemaType known =
        name.contains(".") ? ENDINGS.get(name.substring(name.lastIndexOf('.') + 1)) : null;
    if (known == null) {
      throw CliException.usage(
          (source == null
                  ? "give a FILE, or for standard input"
                  : "'" + source + "' does not end in .avsc, .proto or .json; give")
              + " --type AVRO, PROTOBUF or JSON");
    }
    return known;
  }

  /** No JSON Schema has these types. */
  private static boolean isAvro(String text) {
    return RecordJson.strict(text) instanceof JsonObject object
        && object.get("type") instanceof JsonPrimitive type
        && type.getAsString().matches("record|enum|fixed");
  }

  private static SchemaReference reference(String text) {
    Matcher parts = REFERENCE.matcher(text);
    if (!parts.matches()) {
      throw CliException.usage("--reference: '" + text + "' is not NAME=SUBJECT:VERSION");
    }
    try {
      return SchemaReference.newBuilder()
          .setName(parts.group(1))
          .setSubject(parts.group(2))
          .setVersion(new Numbers.Version().convert(parts.group(3)))
          .build();
    } catch (TypeConversionException e) {
      throw CliException.usage("--reference: " + e.getMessage());
    }
  }

  /** The text is stored as it is sent, so it gets the line ends that all systems read. */
  private String text(@Nullable Path source) {
    String name = source == null ? "standard input" : "'" + source + "'";
    if (source == null && console.inIsTerminal()) {
      console.hint("type the schema; Ctrl-D ends it");
    }
    try (InputStream in = source == null ? console.in() : Files.newInputStream(source)) {
      byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
      if (bytes.length > FILE_BYTES_MAX) {
        throw CliException.usage(name + " is larger than 1 MiB; split the schema with --reference");
      }
      return TextReader.all(bytes).replace("\r\n", "\n");
    } catch (BadInputException e) {
      throw CliException.usage(
          ("line " + e.lineNumber() + " of " + name)
              + " cannot be read: "
              + (source == null ? e.problem() : e.problem().replace("FILE", name)));
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, name + " cannot be read: " + Errors.why(e));
    }
  }
}
