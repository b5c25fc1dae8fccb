// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.FileDescriptor;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.Strictness;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The files that need no reference. Each is linked at its first use. Any thread may call it. */
final class BuiltIns {
  private static final String DESCRIPTOR = "google/protobuf/descriptor.proto";

  private static final Map<String, Supplier<FileDescriptor>> CLASSES =
      Map.ofEntries(
          protobuf("any", com.google.protobuf.AnyProto::getDescriptor),
          protobuf("api", com.google.protobuf.ApiProto::getDescriptor),
          protobuf("compiler/plugin", com.google.protobuf.compiler.PluginProtos::getDescriptor),
          protobuf("descriptor", DescriptorProtos::getDescriptor),
          protobuf("duration", com.google.protobuf.DurationProto::getDescriptor),
          protobuf("empty", com.google.protobuf.EmptyProto::getDescriptor),
          protobuf("field_mask", com.google.protobuf.FieldMaskProto::getDescriptor),
          protobuf("java_features", com.google.protobuf.JavaFeaturesProto::getDescriptor),
          protobuf("source_context", com.google.protobuf.SourceContextProto::getDescriptor),
          protobuf("struct", com.google.protobuf.StructProto::getDescriptor),
          protobuf("timestamp", com.google.protobuf.TimestampProto::getDescriptor),
          protobuf("type", com.google.protobuf.TypeProto::getDescriptor),
          protobuf("wrappers", com.google.protobuf.WrappersProto::getDescriptor),
          type("calendar_period", com.google.type.CalendarPeriodProto::getDescriptor),
          type("color", com.google.type.ColorProto::getDescriptor),
          type("date", com.google.type.DateProto::getDescriptor),
          type("datetime", com.google.type.DateTimeProto::getDescriptor),
          type("dayofweek", com.google.type.DayOfWeekProto::getDescriptor),
          type("decimal", com.google.type.DecimalProto::getDescriptor),
          type("expr", com.google.type.ExprProto::getDescriptor),
          type("fraction", com.google.type.FractionProto::getDescriptor),
          type("interval", com.google.type.IntervalProto::getDescriptor),
          type("latlng", com.google.type.LatLngProto::getDescriptor),
          type("localized_text", com.google.type.LocalizedTextProto::getDescriptor),
          type("money", com.google.type.MoneyProto::getDescriptor),
          type("month", com.google.type.MonthProto::getDescriptor),
          type("phone_number", com.google.type.PhoneNumberProto::getDescriptor),
          type("postal_address", com.google.type.PostalAddressProto::getDescriptor),
          type("quaternion", com.google.type.QuaternionProto::getDescriptor),
          type("timeofday", com.google.type.TimeOfDayProto::getDescriptor));

  static final String META =
      """
      syntax = "proto3";
      package confluent;
      import "google/protobuf/descriptor.proto";
      message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
      extend google.protobuf.FileOptions { Meta file_meta = 1088; }
      extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
      extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
      extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
      extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
      """;

  private static final String DECIMAL =
      """
      syntax = "proto3";
      package confluent.type;
      message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
      """;

  private static final String VARIANT =
      """
      syntax = "proto3";
      package confluent.type;
      message Variant { bytes metadata = 1; bytes value = 2; }
      """;

  /** Java's client has the decimal under "type", and Node's under "types". */
  private static final Map<String, String> TEXTS =
      Map.of(
          "confluent/meta.proto", META,
          "confluent/type/variant.proto", VARIANT,
          "confluent/type/decimal.proto", DECIMAL,
          "confluent/types/decimal.proto", DECIMAL);

  /** An Any may hold the types of these files although the schema does not import them. */
  private static final List<String> WELL_KNOWN =
      List.of("any", "duration", "empty", "field_mask", "struct", "timestamp", "wrappers");

  private static final Map<String, ProtoFile> LINKED = new ConcurrentHashMap<>();

  private BuiltIns() {}

  static Set<String> names() {
    Set<String> names = new TreeSet<>(CLASSES.keySet());
    names.addAll(TEXTS.keySet());
    return names;
  }

  static @Nullable ProtoFile find(String name) {
    ProtoFile file = LINKED.get(name);
    if (file != null) {
      return file;
    }
    Supplier<FileDescriptor> generated = CLASSES.get(name);
    String text = TEXTS.get(name);
    try {
      if (generated != null) {
        file = FileCompiler.link(generated.get().toProto(), Map.of(), Strictness.NEW).file;
      } else if (text != null) {
        file = FileCompiler.compile(text, Map.of(), Strictness.NEW).file();
      } else {
        return null;
      }
    } catch (InvalidSchemaException e) {
      throw new IllegalStateException("the built-in " + name + " does not link", e);
    }
    // Not computeIfAbsent: linking looks up the file's own imports here.
    ProtoFile earlier = LINKED.putIfAbsent(name, file);
    return earlier != null ? earlier : file;
  }

  /** A message of descriptor.proto. */
  static MessageType descriptorType(String fullName) {
    return Objects.requireNonNull(Objects.requireNonNull(find(DESCRIPTOR)).messages.get(fullName));
  }

  static List<ProtoFile> wellKnownFiles() {
    return WELL_KNOWN.stream()
        .map(name -> Objects.requireNonNull(find("google/protobuf/" + name + ".proto")))
        .toList();
  }

  private static Map.Entry<String, Supplier<FileDescriptor>> protobuf(
      String name, Supplier<FileDescriptor> file) {
    return Map.entry("google/protobuf/" + name + ".proto", file);
  }

  private static Map.Entry<String, Supplier<FileDescriptor>> type(
      String name, Supplier<FileDescriptor> file) {
    return Map.entry("google/type/" + name + ".proto", file);
  }
}
