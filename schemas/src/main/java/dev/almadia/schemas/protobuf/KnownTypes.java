// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds fields, extensions and messages, in a file and all its imports. One thread only. */
final class KnownTypes {
  /** In JSON, the key of an Any's type URL. */
  static final String TYPE_KEY = "@type";

  /** In JSON, the key of the bytes that the schema does not declare, in base64. */
  static final String UNKNOWN_KEY = "@unknown";

  private record Numbered(MessageType type, int number) {}

  private final ProtoFile file;

  /** A search passes up to 1,000 files, so one call remembers its results. */
  private final Map<Object, Optional<Field>> extensions = new HashMap<>();

  private final Map<Object, Optional<MessageType>> messages = new HashMap<>();

  /** Bounds the searches that find nothing, which the size of the schema does not. */
  private int missesLeft = 10_000;

  KnownTypes(ProtoFile file) {
    this.file = file;
  }

  @Nullable Field find(MessageType type, int number) throws Mismatch {
    Field field = type.field(number);
    if (field != null || type.extensionRanges == null) {
      return field;
    }
    return search(
        extensions,
        new Numbered(type, number),
        next -> next.extensionsByNumber.getOrDefault(type.fullName, Map.of()).get(number));
  }

  Field field(MessageType type, int number) throws Mismatch {
    Field field = find(type, number);
    if (field == null) {
      throw new Mismatch(Source.shorten(type.fullName) + " has no field with the number " + number);
    }
    return field;
  }

  Field fieldOfKey(MessageType type, String key) throws Mismatch {
    Field field = type.fieldOfKey(key);
    if (field == null && type.extensionRanges != null) {
      field = search(extensions, key, next -> next.extensionsByKey.get(key));
    }
    if (field == null
        || (field.extendee != null && !field.extendee.fullName.equals(type.fullName))) {
      throw new Mismatch(Source.shorten(type.fullName) + " has no such field");
    }
    return field;
  }

  /** A field's JSON name, or its name if the former means something else or needs escapes. */
  static String keyOf(MessageType type, Field field, boolean isInAny) throws Mismatch {
    for (String key : List.of(field.jsonName, field.isExtension ? field.jsonName : field.name)) {
      boolean isReserved = key.equals(UNKNOWN_KEY) || (isInAny && key.equals(TYPE_KEY));
      if (!isReserved
          && Objects.equals(type.fieldOfKey(key), field.isExtension ? null : field)
          && (key.equals(field.name)
              || key.chars().allMatch(c -> c >= ' ' && c != '"' && c != '\\'))) {
        return key;
      }
    }
    throw new Mismatch(
        "other fields have the names of "
            + Source.quote(field.name)
            + " in JSON. Change a json_name");
  }

  /** An Any may also hold a well-known type that the file does not import. */
  @Nullable MessageType typeOfUrl(String url) throws Mismatch {
    int slash = url.lastIndexOf('/');
    String name = url.substring(slash + 1);
    return slash < 0 ? null : search(messages, name, next -> next.messages.get(name));
  }

  private <T> @Nullable T search(
      Map<Object, Optional<T>> results, Object key, Function<ProtoFile, @Nullable T> lookup)
      throws Mismatch {
    Optional<T> result = results.get(key);
    if (result == null) {
      result = first(file.closure(), lookup).or(() -> first(BuiltIns.wellKnownFiles(), lookup));
      results.put(key, result);
      if (result.isEmpty() && --missesLeft < 0) {
        throw new Mismatch("the record has more than 10,000 unknown types and extensions");
      }
    }
    return result.orElse(null);
  }

  private static <T> Optional<T> first(
      List<ProtoFile> files, Function<ProtoFile, @Nullable T> lookup) {
    for (ProtoFile next : files) {
      T found = lookup.apply(next);
      if (found != null) {
        return Optional.of(found);
      }
    }
    return Optional.empty();
  }
}
