// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A linked message. Only {@link Linker} changes it; then threads may share it. */
final class MessageType {
  private static final Field[] NO_FIELDS = {};

  final String fullName;

  /** What it declares, by simple name: see {@link Scope}. */
  final Map<String, Object> members = new HashMap<>();

  final List<MessageType> nested = new ArrayList<>();

  /** In the order of their numbers. */
  Field[] fields = NO_FIELDS;

  int requiredCount;
  boolean isMapEntry;
  WellKnown wellKnown = WellKnown.NONE;

  /** Whether a map or group declares it, and no message statement. */
  boolean isDeclaredByField;

  /** The numbers that it leaves to extensions, if any. */
  @Nullable Ranges extensionRanges;

  /** The fields whose JSON name is not their name. */
  private Map<String, Field> byJsonName = Map.of();

  MessageType(String fullName) {
    this.fullName = fullName;
  }

  void setFields(List<Field> declared) {
    fields = declared.toArray(NO_FIELDS);
    Arrays.sort(fields, Comparator.comparingInt(field -> field.number));
    for (Field field : fields) {
      if (!field.jsonName.equals(field.name)) {
        if (byJsonName.isEmpty()) {
          byJsonName = new HashMap<>();
        }
        byJsonName.putIfAbsent(field.jsonName, field);
      }
    }
  }

  @Nullable Field field(int number) {
    if (number > 0 && number <= fields.length && fields[number - 1].number == number) {
      return fields[number - 1];
    }
    int low = 0;
    int high = fields.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (fields[middle].number == number) {
        return fields[middle];
      } else if (fields[middle].number < number) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  @Nullable Field field(String name) {
    return members.get(name) instanceof Field field && !field.isExtension ? field : null;
  }

  /** JSON may name a field in both ways. If the names of two fields meet, the JSON name wins. */
  @Nullable Field fieldOfKey(String key) {
    Field named = field(key);
    if (named != null && named.jsonName.equals(key)) {
      return named;
    }
    Field renamed = byJsonName.get(key);
    return renamed != null ? renamed : named;
  }
}
