// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.protobuf.Payload.Run;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Prints a record by Protobuf's JSON mapping, and refuses one that JSON would change. What the
 * schema does not declare is under {@link KnownTypes#UNKNOWN_KEY}. One thread only.
 */
final class RecordPrinter {
  private final StringBuilder out = new StringBuilder();
  private final RecordBudget budget = new RecordBudget();
  private final Payload payload;
  private final boolean includesDefaults;

  private RecordPrinter(Payload payload, boolean includesDefaults) {
    this.payload = payload;
    this.includesDefaults = includesDefaults;
  }

  static String print(
      ByteString record, MessageType type, KnownTypes types, boolean includesDefaults)
      throws Mismatch {
    if (record.size() > 2 * SchemaLimits.RESULT_SIZE) {
      throw new Mismatch("the record has more than 32 MiB");
    }
    RecordPrinter printer =
        new RecordPrinter(new Payload(record.toByteArray(), types), includesDefaults);
    int[] all = {0, record.size()};
    RecordChecker.checkForJson(printer.payload, all, type, 1, printer.budget);
    printer.message(type, all, 1);
    return printer.out.toString();
  }

  private void message(MessageType type, int[] ranges, int level) throws Mismatch {
    if (type.wellKnown == WellKnown.NONE) {
      append("{");
      members(type, ranges, false, level);
      append("}");
      return;
    }
    List<Run> present = payload.runs(type, ranges);
    List<Run> runs = payload.withAbsent(type, present);
    Run first = runs.get(0);
    switch (type.wellKnown) {
      case ANY -> any(text(first.lastRange()), runs.get(1).lastRange(), level + 1);
      case TIMESTAMP ->
          quote(Times.printTimestamp(first.lastNumber(), (int) runs.get(1).lastNumber()));
      case DURATION ->
          quote(Times.printDuration(first.lastNumber(), (int) runs.get(1).lastNumber()));
      case FIELD_MASK -> {
        StringJoiner paths = new StringJoiner(",");
        for (int i = 0; i < first.size(); i++) {
          paths.add(FieldMasks.print(text(first.range(i))));
        }
        quote(paths.toString());
      }
      case VALUE -> {
        if (present.size() != 1
            || !first.isDefault()
            || !Double.isFinite(Double.longBitsToDouble(runs.get(1).lastNumber()))) {
          throw new Mismatch(
              "the google.protobuf.Value is unset or has a number that JSON lacks. Use the record's bytes");
        }
        field(present.get(0), level);
      }
      default -> field(first, level);
    }
  }

  private void members(MessageType type, int[] ranges, boolean isInAny, int level) throws Mismatch {
    WireWriter unknown = new WireWriter();
    List<Run> runs = payload.runs(type, ranges, unknown);
    if (includesDefaults) {
      budget.addDeclaredFields(type.fields.length);
      runs = payload.withAbsent(type, runs);
    }
    for (Run run : runs) {
      if (run.field().hasPresence ? run.size() > 0 : (includesDefaults || !run.isDefault())) {
        String key = KnownTypes.keyOf(type, run.field(), isInAny);
        key(key);
        try {
          field(run, level);
        } catch (Mismatch e) {
          throw e.in(key);
        }
      }
    }
    ByteString rest = unknown.toByteString();
    if (!rest.isEmpty()) {
      key(KnownTypes.UNKNOWN_KEY);
      base64(rest);
    }
  }

  private void any(String url, int[] content, int level) throws Mismatch {
    if (url.isEmpty() && content[0] == content[1]) {
      append("{}");
      return;
    }
    append("{");
    key(KnownTypes.TYPE_KEY);
    quote(url);
    MessageType type = payload.types.typeOfUrl(url);
    if (type == null) {
      key(KnownTypes.UNKNOWN_KEY);
      base64(payload.slice(content));
    } else {
      RecordChecker.checkForJson(payload, content, type, level, budget);
      if (type.wellKnown == WellKnown.NONE) {
        members(type, content, true, level);
      } else {
        key("value");
        message(type, content, level);
      }
    }
    append("}");
  }

  private void field(Run run, int level) throws Mismatch {
    Field field = run.field();
    if (field.isMap()) {
      entries(run, level + 1);
    } else if (field.isRepeated) {
      append("[");
      elements(run, level);
      append("]");
    } else if (field.isNumber()) {
      append(JsonNumbers.print(field, run.lastNumber()));
    } else {
      value(field, field.messageType != null ? run.ranges() : run.lastRange(), level);
    }
  }

  private void elements(Run run, int level) throws Mismatch {
    if (run.field().isNumber()) {
      run.forEachNumber(wire -> append(comma() + JsonNumbers.print(run.field(), wire)));
      return;
    }
    for (int i = 0; i < run.size(); i++) {
      append(comma());
      try {
        value(run.field(), run.range(i), level);
      } catch (Mismatch e) {
        throw e.in(i);
      }
    }
  }

  /** The last entry of a key wins. */
  private void entries(Run map, int level) throws Mismatch {
    MessageType type = map.field().message();
    Map<String, Run> values = new LinkedHashMap<>();
    for (int i = 0; i < map.size(); i++) {
      List<Run> entry = payload.withAbsent(type, payload.runs(type, map.range(i)));
      Run key = entry.get(0);
      values.put(
          key.field().isNumber()
              ? Scalars.literal(key.field().type, key.lastNumber())
              : text(key.lastRange()),
          entry.get(1));
    }
    append("{");
    for (Map.Entry<String, Run> value : values.entrySet()) {
      key(value.getKey());
      try {
        field(value.getValue(), level);
      } catch (Mismatch e) {
        throw e.in(value.getKey());
      }
    }
    append("}");
  }

  private void value(Field field, int[] ranges, int level) throws Mismatch {
    if (field.messageType != null) {
      message(field.messageType, ranges, level + 1);
    } else if (field.type == TYPE_STRING) {
      quote(text(ranges));
    } else {
      base64(payload.slice(ranges));
    }
  }

  private String text(int[] range) {
    return payload.slice(range).toStringUtf8();
  }

  private void base64(ByteString bytes) throws Mismatch {
    reserve(bytes.size());
    quote(Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  private void key(String key) throws Mismatch {
    append(comma());
    quote(key);
    append(":");
  }

  private String comma() {
    char last = out.charAt(out.length() - 1);
    return last == '{' || last == '[' ? "" : ",";
  }

  private void quote(String text) throws Mismatch {
    reserve(text.length());
    append("\"");
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      // Some readers of lines also split at U+2028 and U+2029.
      if (c < ' ' || c == '"' || c == '\\' || c == 0x2028 || c == 0x2029) {
        int known = "\"\\\b\f\n\r\t".indexOf(c);
        append(
            known >= 0 ? "\\" + "\"\\bfnrt".charAt(known) : "\\u" + HexFormat.of().toHexDigits(c));
      } else {
        out.append(c);
      }
    }
    append("\"");
  }

  private void append(String text) throws Mismatch {
    reserve(text.length());
    out.append(text);
  }

  private void reserve(int chars) throws Mismatch {
    if (chars > SchemaLimits.RESULT_SIZE - out.length()) {
      throw new Mismatch("the record has more than 16 MiB as JSON").ofWholeRecord();
    }
  }
}
