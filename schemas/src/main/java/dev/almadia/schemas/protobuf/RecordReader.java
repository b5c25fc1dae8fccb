// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.JsonFormat;
import com.google.protobuf.util.Timestamps;
import dev.almadia.schemas.SchemaLimits;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Reads a record into a {@link DynamicMessage} that {@link JsonFormat} can print. One thread only.
 */
final class RecordReader {
  /**
   * JsonFormat escapes five characters of HTML, which hides them from a search. An escaped
   * backslash stays.
   */
  private static final Pattern HTML_ESCAPE = Pattern.compile("\\\\(?:\\\\|u00(3c|3d|3e|26|27))");

  private static final String TOO_LARGE = "the record has more than 16 MiB as JSON";

  private final RecordTypes types;
  private final KnownTypes known;
  private final RecordBudget budget = new RecordBudget();

  /** The content of an Any counts again, because the library copies it. */
  private long bytesLeft = 2L * SchemaLimits.RESULT_SIZE;

  RecordReader(RecordTypes types, KnownTypes known) {
    this.types = types;
    this.known = known;
  }

  String toJson(ByteString payload, MessageType type, JsonFormat.Printer printer)
      throws Mismatch, IOException {
    BoundedText out = new BoundedText();
    printer
        .usingTypeRegistry(types.registry)
        .omittingInsignificantWhitespace()
        .appendTo(read(payload, type, 1), out);
    return HTML_ESCAPE.matcher(out.text).replaceAll(RecordReader::unescaped);
  }

  private static String unescaped(MatchResult escape) {
    return escape.group(1) == null
        ? "$0"
        : Character.toString(Integer.parseInt(escape.group(1), 16));
  }

  Message read(ByteString bytes, MessageType type, int level) throws Mismatch, IOException {
    bytesLeft -= bytes.size();
    if (bytesLeft < 0) {
      throw new Mismatch("the record and its Any values have more than 32 MiB");
    }
    RecordChecker.check(bytes, type, known, level, budget);
    return prepare(
        DynamicMessage.newBuilder(types.descriptor(type)).mergeFrom(bytes).buildPartial(), level);
  }

  /** Checks what only JSON needs, and drops repeated map keys, which the library would print. */
  private Message prepare(Message message, int level) throws Mismatch, IOException {
    WellKnown kind = types.type(message.getDescriptorForType()).wellKnown;
    if (kind == WellKnown.ANY) {
      return any(message, level);
    }
    if (kind == WellKnown.TIMESTAMP
        && !Timestamps.isValid((long) get(message, 1), (int) get(message, 2))) {
      throw new Mismatch("the Timestamp is no time in the years 1 to 9999");
    }
    if (kind == WellKnown.DURATION
        && !Durations.isValid((long) get(message, 1), (int) get(message, 2))) {
      throw new Mismatch("the Duration exceeds 10,000 years, or its nanos do not fit its seconds");
    }
    if (kind == WellKnown.FIELD_MASK) {
      for (Object path : (List<?>) get(message, 1)) {
        FieldMasks.checkStored((String) path);
      }
    }
    Message.Builder changed = null;
    for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
      FieldDescriptor field = entry.getKey();
      try {
        Object value =
            entry.getValue() instanceof List<?> list
                ? elements(list, field.isMapField(), level)
                : value(entry.getValue(), level);
        if (!isSame(value, entry.getValue())) {
          changed = (changed == null ? message.toBuilder() : changed).setField(field, value);
        }
      } catch (Mismatch e) {
        boolean hasKey =
            kind == WellKnown.NONE && !field.getContainingType().getOptions().getMapEntry();
        throw hasKey ? e.in(field.getJsonName()) : e;
      }
    }
    return changed == null ? message : changed.buildPartial();
  }

  private List<?> elements(List<?> list, boolean isMap, int level) throws Mismatch, IOException {
    Map<Object, Object> entries = new LinkedHashMap<>();
    List<Object> values = new ArrayList<>(list.size());
    boolean isChanged = false;
    for (Object element : list) {
      Object key = isMap ? get((Message) element, 1) : values.size();
      try {
        Object value = value(element, level);
        values.add(value);
        isChanged |= (isMap && entries.put(key, value) != null) || !isSame(value, element);
      } catch (Mismatch e) {
        throw e.in(key.toString());
      }
    }
    if (!isChanged) {
      return list;
    }
    return isMap ? List.copyOf(entries.values()) : values;
  }

  private Object value(Object value, int level) throws Mismatch, IOException {
    // The library escapes a whole string before it writes any of it.
    if (value instanceof String text
        && text.length() > SchemaLimits.RESULT_SIZE / 6
        && text.chars().map(c -> c < ' ' || "<>&='".indexOf(c) >= 0 ? 6 : 1).sum()
            > SchemaLimits.RESULT_SIZE) {
      throw new Mismatch(TOO_LARGE);
    }
    return value instanceof Message inner ? prepare(inner, level + 1) : value;
  }

  private Message any(Message any, int level) throws Mismatch, IOException {
    if (any.getSerializedSize() == 0) {
      return any.getDefaultInstanceForType();
    }
    MessageType type = types.typeOfUrl((String) get(any, 1));
    ByteString content = read((ByteString) get(any, 2), type, level + 1).toByteString();
    return content.equals(get(any, 2))
        ? any
        : any.toBuilder()
            .setField(any.getDescriptorForType().findFieldByNumber(2), content)
            .buildPartial();
  }

  private static Object get(Message message, int number) {
    return message.getField(message.getDescriptorForType().findFieldByNumber(number));
  }

  /** Equality would compare whole trees, at every level. */
  private static boolean isSame(Object one, Object other) {
    return one == other;
  }

  private static final class BoundedText extends Writer {
    final StringBuilder text = new StringBuilder();

    @Override
    public void write(char[] chars, int offset, int length) throws IOException {
      if (length > SchemaLimits.RESULT_SIZE - text.length()) {
        throw new IOException(TOO_LARGE);
      }
      text.append(chars, offset, length);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
