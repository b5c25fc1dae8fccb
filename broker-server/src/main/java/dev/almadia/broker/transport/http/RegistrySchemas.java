// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Serves the routes of Confluent's registry API that read or change one schema or subject. Steps of
 * the exchange.
 */
final class RegistrySchemas {
  private static final Pattern INLINE_TAGS =
      Pattern.compile("\"confluent:tags\"|_meta\\)\\.tags\\b|\\btags\\s*+:\\s*+[\\[\"']");

  private RegistrySchemas() {}

  static void register(RegistryRequest request) {
    JsonObject body = request.body();
    RegistryJson.refuseFields(body, "schemaTagsToAdd", "schemaTagsToRemove");
    Schema.Builder schema = RegistryJson.schemaOf(body).toBuilder();
    // Java's client writes -1 for no id, and 0 for no version.
    int id = RegistryJson.number(body, "id");
    if (id > 0) {
      schema.setId(id).setGuid(RegistryJson.text(body, "guid", 42201));
    }
    int version = RegistryJson.number(body, "version");
    RegisterSchemaRequest.Builder registration =
        RegisterSchemaRequest.newBuilder()
            .setSubject(request.subject())
            .setVersion(Math.max(0, version))
            .setAsLatest(version < 0)
            .setNormalize(request.flag("normalize"));
    if (!schema.getText().isEmpty()
        || (schema.getMetadataJson().isEmpty() && schema.getRuleSetJson().isEmpty())) {
      registration.setSchema(checked(request, schema.build()));
      if (Boolean.parseBoolean(RegistryJson.text(body, "propagateSchemaTags", 42201))) {
        registerUnlessTagged(request, registration);
      } else {
        register(request, registration);
      }
      return;
    }
    // Metadata or rules alone make a new version of the latest schema.
    request.call(
        SchemaServiceGrpc.getGetSchemaMethod(),
        GetSchemaRequest.newBuilder().setSubject(request.subject()).build(),
        found -> {
          Schema latest = found.getVersion().getSchema();
          schema.setType(latest.getType()).setText(latest.getText());
          schema.clearReferences().addAllReferences(latest.getReferencesList());
          register(request, registration.setSchema(schema));
        });
  }

  /** Serializers register at each start, so read-only routes answer for a known schema. */
  private static void register(RegistryRequest request, RegisterSchemaRequest.Builder wanted) {
    boolean isReadOnly = !request.rpcs().mayChangeRegistry();
    request.call(
        SchemaServiceGrpc.getRegisterSchemaMethod(),
        wanted.setValidateOnly(isReadOnly).build(),
        registered -> {
          if (isReadOnly && registered.getCreated()) {
            throw OriginPolicy.readOnlyRegistry();
          }
          request.warn(registered.getWarningsList());
          respondInFormat(request, registered.getVersion());
        });
  }

  /** Rules encrypt by tags, so a new version must not lose those that it asked to keep. */
  private static void registerUnlessTagged(
      RegistryRequest request, RegisterSchemaRequest.Builder wanted) {
    request.call(
        SchemaServiceGrpc.getRegisterSchemaMethod(),
        wanted.setValidateOnly(true).build(),
        tried -> {
          if (!tried.getCreated()
              || tried.getVersion().getVersion() == 1
              || wanted.getSchema().getId() > 0) {
            register(request, wanted);
            return;
          }
          request.call(
              SchemaServiceGrpc.getGetSchemaMethod(),
              named(request).setIncludeDeleted(true).build(),
              latest -> {
                if (!latest.getVersion().getDeleted()
                    && INLINE_TAGS.matcher(schemaOf(latest).getText()).find()) {
                  throw RegistryErrors.leftOut(
                      "propagateSchemaTags; write the tags into the schema, and leave that field out");
                }
                register(request, wanted);
              });
        });
  }

  private static void respondInFormat(RegistryRequest request, SchemaVersion version) {
    Schema.Builder schema = version.getSchema().toBuilder();
    if (!request.wantsFormat(
        schema.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF ? "serialized" : "resolved")) {
      request.respond(RegistryJson.of(version));
      return;
    }
    read(
        request,
        GetSchemaRequest.newBuilder().setId(schema.getId()),
        found ->
            request.respond(
                RegistryJson.of(
                    version.toBuilder().setSchema(found.getVersion().getSchema()).build())));
  }

  static void lookUp(RegistryRequest request) {
    request.call(
        SchemaServiceGrpc.getLookupSchemaMethod(),
        LookupSchemaRequest.newBuilder()
            .setSubject(request.subject())
            .setSchema(checked(request, RegistryJson.schemaOf(request.body())))
            .setIncludeDeleted(request.flag("deleted"))
            .setNormalize(request.flag("normalize"))
            .build(),
        found -> respondInFormat(request, found.getVersion()));
  }

  static void checkCompatibility(RegistryRequest request) {
    request.call(
        SchemaServiceGrpc.getCheckCompatibilityMethod(),
        CheckCompatibilityRequest.newBuilder()
            .setSubject(request.subject())
            .setVersion(request.version())
            .setSchema(checked(request, RegistryJson.schemaOf(request.body())))
            .build(),
        result -> {
          JsonObject json = new JsonObject();
          json.addProperty("is_compatible", result.getCompatible());
          // Java's client takes any message for a conflict, so warnings stay out of the body.
          request.warn(result.getWarningsList());
          if (request.flag("verbose")) {
            JsonArray messages = new JsonArray();
            result.getConflictsList().forEach(messages::add);
            json.add("messages", messages);
          }
          request.respond(json);
        });
  }

  private static Schema checked(RegistryRequest request, Schema schema) {
    if (schema.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF
        && request.wantsFormat("ignore_extensions")) {
      throw RegistryErrors.leftOut("format=ignore_extensions; leave that parameter out");
    }
    if (schema.getText().isEmpty()) {
      throw RegistryErrors.refusal(42201, "The request has no schema; send {\"schema\": \"TEXT\"}");
    }
    return schema;
  }

  /** By the id, the GUID or the version in the path. */
  static void get(RegistryRequest request) {
    read(
        request,
        named(request),
        found -> {
          JsonObject json = RegistryJson.of(found.getVersion());
          if (request.flag("fetchMaxId")) {
            json.addProperty("maxId", found.getMaxId());
          }
          request.respond(json);
        });
  }

  /** The bare text, even if it is no JSON. */
  static void getText(RegistryRequest request) {
    read(request, named(request), found -> request.respond(schemaOf(found).getText()));
  }

  static void getIds(RegistryRequest request) {
    read(
        request,
        named(request),
        found -> request.respond("[{\"context\":\".\",\"id\":" + schemaOf(found).getId() + "}]"));
  }

  static void getByMetadata(RegistryRequest request) {
    List<String> keys = request.texts("key");
    List<String> values = request.texts("value");
    if (keys.size() != values.size()) {
      throw HttpFailure.invalid("parameter", "key", "each one needs a value");
    }
    GetSchemaRequest.Builder wanted = named(request);
    for (int i = 0; i < keys.size(); i++) {
      wanted.putMetadataProperties(keys.get(i), values.get(i));
    }
    read(request, wanted, found -> request.respond(RegistryJson.of(found.getVersion())));
  }

  private static Schema schemaOf(GetSchemaResponse found) {
    return found.getVersion().getSchema();
  }

  private static GetSchemaRequest.Builder named(RegistryRequest request) {
    GetSchemaRequest.Builder wanted = GetSchemaRequest.newBuilder();
    if (request.segments().containsKey("ID")) {
      return wanted.setId(request.id());
    }
    return request.segments().containsKey("GUID")
        ? wanted.setGuid(request.segment("GUID"))
        : wanted
            .setSubject(request.subject())
            .setVersion(request.version())
            .setIncludeDeleted(request.flag("deleted"));
  }

  private static void read(
      RegistryRequest request, GetSchemaRequest.Builder wanted, Consumer<GetSchemaResponse> next) {
    request.call(
        SchemaServiceGrpc.getGetSchemaMethod(),
        wanted
            .setSerialized(request.wantsSerialized())
            .setResolved(request.wantsFormat("resolved"))
            .build(),
        next);
  }

  /** Answers with the number of the version in the path, or else with all numbers. */
  static void delete(RegistryRequest request) {
    DeleteSchemaRequest.Builder wanted =
        DeleteSchemaRequest.newBuilder()
            .setSubject(request.subject())
            .setPermanent(request.flag("permanent"));
    if (request.version() != 0) {
      wanted.setVersion(request.version());
    }
    request.call(
        SchemaServiceGrpc.getDeleteSchemaMethod(),
        wanted.build(),
        deleted -> {
          JsonArray versions = new JsonArray();
          deleted.getVersionsList().forEach(versions::add);
          request.warn(deleted.getWarningsList());
          request.respond(wanted.hasVersion() ? versions.get(0) : versions);
        });
  }
}
