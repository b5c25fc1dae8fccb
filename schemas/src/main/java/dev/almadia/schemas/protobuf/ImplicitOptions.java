// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.Strictness;
import java.util.List;
import java.util.Map;

/**
 * The options that a file may use although no import declares them. Connect's converter uses
 * Confluent's without an import. Threads may share it.
 *
 * <p>The features of C++ and Go cannot be {@link BuiltIns}: stored identities hash the tokens of an
 * undeclared option, and the bytes of a declared one.
 */
final class ImplicitOptions {
  private static final String FEATURES =
      """
      edition = "2023";
      package pb;
      import "google/protobuf/descriptor.proto";
      extend google.protobuf.FeatureSet { CppFeatures cpp = 1000; GoFeatures go = 1002; }
      message CppFeatures {
        bool legacy_closed_enum = 1; Text string_type = 2; bool enum_name_uses_string_view = 3;
        enum Text { VIEW = 1; CORD = 2; STRING = 3; }
      }
      message GoFeatures {
        bool legacy_unmarshal_json_enum = 1; Api api_level = 2;
        Prefix strip_enum_prefix = 3; Mode optimize_mode = 4;
        enum Api { API_LEVEL_UNSPECIFIED = 0; API_OPEN = 1; API_HYBRID = 2; API_OPAQUE = 3; }
        enum Prefix {
          STRIP_ENUM_PREFIX_UNSPECIFIED = 0; STRIP_ENUM_PREFIX_KEEP = 1;
          STRIP_ENUM_PREFIX_GENERATE_BOTH = 2; STRIP_ENUM_PREFIX_STRIP = 3;
        }
        enum Mode { OPTIMIZE_MODE_UNSPECIFIED = 0; SPEED = 1; CODE_SIZE = 2; }
      }
      """;

  static final List<ProtoFile.Import> FILES;
  static final Scope SCOPE;

  static {
    try {
      FILES = List.of(file("meta", BuiltIns.META), file("features", FEATURES));
      SCOPE = Imports.visible(FILES, new Source("", Strictness.NEW));
    } catch (InvalidSchemaException e) {
      throw new IllegalStateException("the implicit options do not link", e);
    }
  }

  private ImplicitOptions() {}

  static boolean has(Field field) {
    return field.isExtension && SCOPE.find(field.fullName(), false) == field;
  }

  private static ProtoFile.Import file(String name, String text) throws InvalidSchemaException {
    ProtoFile file = FileCompiler.compile(text, Map.of(), Strictness.NEW).file();
    return new ProtoFile.Import(name, file, false);
  }
}
