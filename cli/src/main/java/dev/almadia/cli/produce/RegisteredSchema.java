// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.input.InputSchema;
import dev.almadia.client.SchemaClient;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A schema of the registry. It is fetched at its first use, which most inputs never make. One
 * thread.
 */
final class RegisteredSchema implements InputSchema {
  private final SchemaClient registry;
  private final int id;
  private final String messageName;
  private final Map<GetSchemaRequest, ParsedSchema> parsed = new HashMap<>();
  private final Map<@Nullable String, FieldType> types = new HashMap<>();

  RegisteredSchema(SchemaClient registry, int id, String messageName) {
    this.registry = registry;
    this.id = id;
    this.messageName = messageName;
  }

  @Override
  public FieldType typeOf(@Nullable String field) {
    return types.computeIfAbsent(
        field, name -> ask((schema, message) -> schema.typeOf(name, message)));
  }

  @Override
  public List<String> fieldNames() {
    return ask(ParsedSchema::fieldNames);
  }

  private interface Query<T> {
    T of(ParsedSchema schema, List<Integer> message) throws MismatchException;
  }

  private <T> T ask(Query<T> query) {
    try {
      ParsedSchema schema = fetch(GetSchemaRequest.newBuilder().setId(id).build());
      return query.of(schema, schema.messageIndexes(messageName));
    } catch (InvalidSchemaException | MismatchException e) {
      throw new CliException(
          ExitCode.FAILED,
          "the types of schema "
              + id
              + " cannot be read: "
              + Errors.oneLine(String.valueOf(e.getMessage()))
              + "; give the records with --from-json");
    }
  }

  private ParsedSchema fetch(GetSchemaRequest request) throws InvalidSchemaException {
    ParsedSchema known = parsed.get(request);
    if (known == null) {
      Schema schema = registry.get(request).getVersion().getSchema();
      Map<String, ParsedSchema> references = new LinkedHashMap<>();
      for (SchemaReference one : schema.getReferencesList()) {
        references.put(
            one.getName(),
            fetch(
                GetSchemaRequest.newBuilder()
                    .setSubject(one.getSubject())
                    .setVersion(one.getVersion())
                    .setIncludeDeleted(true)
                    .build()));
      }
      known = Schemas.parse(schema.getType(), schema.getText(), references, Strictness.EXISTING);
      parsed.put(request, known);
    }
    return known;
  }
}
