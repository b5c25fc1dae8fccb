// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Describes services, messages and enums as JSON, for the console's API page. Compiled descriptors
 * have no comments, so these come from the .proto sources on the class path. One thread.
 */
final class ApiDescription {
  private static final Pattern TYPE = Pattern.compile("^(?:message|enum|service|extend) (\\w+)");
  private static final Pattern MEMBER = Pattern.compile("rpc (\\w+)|(\\w+) = \\d");

  private final JsonObject messages = new JsonObject();
  private final JsonObject enums = new JsonObject();
  private final Map<FileDescriptor, Map<String, String>> comments = new HashMap<>();

  private ApiDescription() {}

  static JsonObject of(Collection<Rpc> rpcs) {
    ApiDescription description = new ApiDescription();
    JsonArray services = new JsonArray();
    rpcs.stream()
        .collect(
            Collectors.groupingBy(
                rpc -> rpc.schema().getService(), LinkedHashMap::new, Collectors.toList()))
        .forEach((schema, members) -> {
          JsonObject service = description.named(schema.getFullName(), schema);
          JsonArray methods = new JsonArray();
          members.forEach(rpc -> methods.add(description.method(rpc)));
          service.add("methods", methods);
          services.add(service);
        });
    JsonObject api = new JsonObject();
    api.add("services", services);
    api.add("messages", description.messages);
    api.add("enums", description.enums);
    return api;
  }

  private JsonObject method(Rpc rpc) {
    Descriptors.MethodDescriptor schema = rpc.schema();
    JsonObject method = named(schema.getName(), schema);
    method.addProperty("input", addMessage(schema.getInputType()));
    method.addProperty("output", addMessage(schema.getOutputType()));
    method.addProperty("serverStreaming", schema.isServerStreaming());
    method.addProperty("clientStreaming", schema.isClientStreaming());
    method.addProperty("readOnly", rpc.isReadOnly());
    return method;
  }

  /** Adds a message and the types of its fields, and returns its name. */
  private String addMessage(Descriptor type) {
    String name = type.getFullName();
    // Well-known types such as Timestamp are strings in JSON; their fields would mislead.
    if (!messages.has(name) && !name.startsWith("google.protobuf.")) {
      JsonObject message = named(type.getName(), type);
      messages.add(name, message);
      JsonArray fields = new JsonArray();
      type.getFields().forEach(field -> fields.add(field(field)));
      message.add("fields", fields);
    }
    return name;
  }

  private String addEnum(EnumDescriptor type) {
    JsonArray values = new JsonArray();
    type.getValues().forEach(value -> values.add(value.getName()));
    enums.add(type.getFullName(), values);
    return type.getFullName();
  }

  private JsonObject field(FieldDescriptor schema) {
    FieldDescriptor value =
        schema.isMapField() ? schema.getMessageType().findFieldByName("value") : schema;
    JsonObject field = named(schema.getJsonName(), schema);
    field.addProperty(
        "type",
        switch (value.getType()) {
          case MESSAGE -> addMessage(value.getMessageType());
          case ENUM -> addEnum(value.getEnumType());
          default -> value.getType().name().toLowerCase(Locale.ROOT);
        });
    field.addProperty("repeated", value.isRepeated());
    field.addProperty("map", schema.isMapField());
    return field;
  }

  private JsonObject named(String name, GenericDescriptor schema) {
    JsonObject json = new JsonObject();
    json.addProperty("name", name);
    json.addProperty(
        "comment",
        comments
            .computeIfAbsent(schema.getFile(), ApiDescription::readComments)
            .getOrDefault(schema.getFullName(), ""));
    return json;
  }

  /** The leading comments by full name. The API's files declare no nested types. */
  private static Map<String, String> readComments(FileDescriptor file) {
    Map<String, String> found = new HashMap<>();
    StringBuilder comment = new StringBuilder();
    String owner = "";
    for (String line : source(file).lines().map(String::strip).toList()) {
      if (line.startsWith("//")) {
        comment.append(line.equals("//") ? "\n\n" : line.substring(2));
        continue;
      }
      String text = comment.toString().replace("\n ", "\n").strip();
      comment.setLength(0);
      Matcher type = TYPE.matcher(line);
      Matcher member = MEMBER.matcher(line);
      if (type.find()) {
        owner = file.getPackage() + "." + type.group(1);
        found.put(owner, text);
      } else if (member.find()) {
        found.put(owner + "." + member.group(member.group(1) == null ? 2 : 1), text);
      }
    }
    return found;
  }

  private static String source(FileDescriptor file) {
    try (InputStream in = ApiDescription.class.getResourceAsStream("/" + file.getName())) {
      return in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
