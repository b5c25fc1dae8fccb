// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.schemas.SchemaLimits;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Guards {@link JsonFormat}'s parser, which bounds no size and names no path. It also takes text
 * that is no JSON, repeated keys, and the 30th of February. One thread only.
 */
final class JsonGuard {
  private static final JsonFactory JSON =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build();

  /** Big decimals take quadratic time, and an exponent stands for as many digits. */
  private static final int NUMBER_CHARS = 1_000;

  private static final Pattern HUGE_EXPONENT = Pattern.compile("[eE][-+]?+0*+\\p{Nd}{4}");

  /** A JSON value. The text is empty for an object or an array. */
  private record Node(String key, JsonToken token, String text, List<Node> members) {}

  /** A number, bool, enum, bytes or Duration, which the library may refuse. */
  private record Leaf(MessageType type, Field field, Node node) {}

  private final RecordTypes types;
  private final KnownTypes known;
  private final RecordBudget tokens = new RecordBudget();
  private final RecordBudget budget = new RecordBudget();

  /** What the library said of the whole document, while its place is searched. */
  private final String fault;

  /** Bounds that search: a try costs about as much as 1,000 declared fields. */
  private int searchStepsLeft = 20_000_000;

  private final Set<List<Object>> tried = new HashSet<>();

  private JsonGuard(RecordTypes types, KnownTypes known, String fault) {
    this.types = types;
    this.known = known;
    this.fault = fault;
  }

  /** Fields are written in the order of their numbers, so equal keys get one partition. */
  static ByteString encode(String json, MessageType type, RecordTypes types, KnownTypes known)
      throws Mismatch, IOException {
    new JsonGuard(types, known, "").check(json, type);
    try {
      return merge(json, type, types).buildPartial().toByteString();
    } catch (InvalidProtocolBufferException e) {
      new JsonGuard(types, known, Mismatch.ofLibrary(e).problem()).check(json, type);
      throw e;
    }
  }

  private static DynamicMessage.Builder merge(String json, MessageType type, RecordTypes types)
      throws InvalidProtocolBufferException {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(types.descriptor(type));
    JsonFormat.parser().usingTypeRegistry(types.registry).merge(json, message);
    return message;
  }

  private void check(String json, MessageType type) throws Mismatch, IOException {
    if (json.length() > SchemaLimits.RESULT_SIZE) {
      throw new Mismatch("the JSON has more than 16 MiB");
    }
    try (JsonParser in = JSON.createParser(json)) {
      if (in.nextToken() == null) {
        throw new Mismatch("it is not JSON: it ends too early");
      }
      Node root = read(in, "", 1);
      if (in.nextToken() != null) {
        throw new Mismatch("more text follows the JSON document");
      }
      message(root, type, 1);
    } catch (JsonProcessingException e) {
      throw new Mismatch("it is not JSON: " + Source.shorten(e.getOriginalMessage()));
    }
  }

  private Node read(JsonParser in, String key, int depth) throws Mismatch, IOException {
    // A level is an object, and the array around it.
    Mismatch.checkLevel(depth / 2);
    tokens.addValues(1);
    JsonToken token = in.currentToken();
    if (!token.isStructStart()) {
      return new Node(key, token, in.getText(), List.of());
    }
    List<Node> members = new ArrayList<>();
    while (!in.nextValue().isStructEnd()) {
      members.add(read(in, token == JsonToken.START_OBJECT ? in.currentName() : "", depth + 1));
    }
    return new Node(key, token, "", members);
  }

  private void message(Node node, MessageType type, int level) throws Mismatch {
    budget.addMessage(type, level);
    switch (type.wellKnown) {
      case NONE -> members(node, type, level);
      case ANY -> any(node, level);
      case ONE_FIELD -> field(node, type, type.fields[0], level);
      case VALUE -> {
        int kind = node.token() == JsonToken.START_OBJECT ? 4 : 5;
        field(node, type, type.fields[node.token().isStructStart() ? kind : 2], level);
        // The library would store an infinity, which its printer refuses.
        if (node.token().isNumeric() && Double.isInfinite(Double.parseDouble(node.text()))) {
          throw new Mismatch("the number is out of the range of double");
        }
      }
      case FIELD_MASK -> {
        String mask = text(node);
        budget.addValues(1 + (int) mask.chars().filter(c -> c == ',').count());
        FieldMasks.checkJson(mask);
      }
      case DURATION -> leaf(new Leaf(type, type.fields[0], node));
      case TIMESTAMP -> {
        try {
          OffsetDateTime.parse(text(node));
        } catch (DateTimeException e) {
          throw new Mismatch("expected a time such as \"2026-01-31T12:00:00Z\"");
        }
        leaf(new Leaf(type, type.fields[0], node));
      }
    }
  }

  private void members(Node node, MessageType type, int level) throws Mismatch {
    require(node.token() == JsonToken.START_OBJECT, "an object for ", type.fullName);
    Set<Field> seen = new HashSet<>();
    Map<String, Field> oneofs = new HashMap<>();
    for (Node member : node.members()) {
      try {
        Field field = known.fieldOfKey(type, member.key());
        if (!seen.add(field)) {
          throw new Mismatch("the field is set twice");
        }
        if (member.token() != JsonToken.VALUE_NULL) {
          Field other = field.oneof == null ? null : oneofs.put(field.oneof, field);
          if (other != null) {
            throw new Mismatch("its oneof already has " + Source.quote(other.jsonName));
          }
          field(member, type, field, level);
        }
      } catch (Mismatch e) {
        throw e.in(member.key());
      }
    }
  }

  private void any(Node node, int level) throws Mismatch {
    List<Node> content = new ArrayList<>(node.members());
    List<Node> urls = content.stream().filter(member -> member.key().equals("@type")).toList();
    boolean isObject = node.token() == JsonToken.START_OBJECT;
    require(isObject && (content.isEmpty() || urls.size() == 1), "an object with ", "\"@type\"");
    if (content.removeIf(member -> member.key().equals("@type"))) {
      MessageType type = types.typeOfUrl(text(urls.get(0)));
      if (type.wellKnown == WellKnown.NONE) {
        message(new Node("", node.token(), "", content), type, level + 1);
      } else if (!content.isEmpty()) {
        require(content.size() == 1 && content.get(0).key().equals("value"), "one ", "\"value\"");
        message(content.get(0), type, level + 1);
      }
    }
  }

  private void field(Node node, MessageType type, Field field, int level) throws Mismatch {
    if (!field.isRepeated) {
      value(node, type, field, level);
      return;
    }
    boolean isMap = field.isMap();
    JsonToken start = isMap ? JsonToken.START_OBJECT : JsonToken.START_ARRAY;
    require(node.token() == start, "an ", isMap ? "object" : "array");
    Set<String> keys = new HashSet<>();
    for (int i = 0; i < node.members().size(); i++) {
      Node member = node.members().get(i);
      try {
        if (!isMap) {
          value(member, type, field, level);
        } else if (keys.add(member.key())) {
          MessageType entry = field.message();
          budget.addMessage(entry, level + 1);
          Node key = new Node("", JsonToken.VALUE_STRING, member.key(), List.of());
          value(key, entry, entry.fields[0], level + 1);
          value(member, entry, entry.fields[1], level + 1);
        } else {
          throw new Mismatch("the key is set twice");
        }
      } catch (Mismatch e) {
        throw isMap ? e.in(member.key()) : e.in(i);
      }
    }
  }

  private void value(Node node, MessageType type, Field field, int level) throws Mismatch {
    if (field.messageType != null) {
      message(node, field.messageType, level + 1);
      return;
    }
    budget.addValues(1);
    String text = node.text();
    boolean fits = field.isNumber() || type.wellKnown == WellKnown.VALUE;
    if (node.token().isStructStart() || !(fits || node.token() == JsonToken.VALUE_STRING)) {
      throw new Mismatch("expected " + field.typeName());
    }
    boolean isName = field.enumType != null && field.enumType.numbers.containsKey(text);
    if (field.isNumber()
        && !isName
        && (text.length() > NUMBER_CHARS || HUGE_EXPONENT.matcher(text).find())) {
      throw new Mismatch("the number is out of the range of " + field.typeName());
    }
    if (field.type != FieldDescriptorProto.Type.TYPE_STRING) {
      leaf(new Leaf(type, field, node));
    } else {
      checkUnicode(text);
    }
  }

  /** The library would store a question mark instead. */
  private static void checkUnicode(String text) throws Mismatch {
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw new Mismatch("the string has half of a surrogate pair");
    }
  }

  /** Gives the library one value alone. Its refusal quotes the value, unless that is bytes. */
  private void leaf(Leaf leaf) throws Mismatch {
    Field field = leaf.field();
    String text = leaf.node().text();
    boolean isSuspect =
        !fault.isEmpty()
            && (!field.isNumber()
                || leaf.node().token() == JsonToken.VALUE_NULL
                || fault.contains(text.substring(0, Math.min(text.length(), 20))));
    if (!isSuspect
        || searchStepsLeft < 0
        || !tried.add(List.of(field, leaf.node().token(), text))) {
      return;
    }
    searchStepsLeft -= 1_000 + 10 * leaf.type().fields.length;
    String json = leaf.node().token() == JsonToken.VALUE_STRING ? quote(text) : text;
    if (leaf.type().wellKnown == WellKnown.NONE) {
      json =
          "{"
              + quote(field.isExtension ? field.jsonName : field.name)
              + ":"
              + (field.isRepeated ? "[" + json + "]" : json)
              + "}";
    }
    try {
      merge(json, leaf.type(), types);
    } catch (InvalidProtocolBufferException e) {
      throw Mismatch.ofLibrary(e);
    }
  }

  private static String quote(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  private static String text(Node node) throws Mismatch {
    require(node.token() == JsonToken.VALUE_STRING, "", "string");
    checkUnicode(node.text());
    return node.text();
  }

  private static void require(boolean holds, String what, String name) throws Mismatch {
    if (!holds) {
      throw new Mismatch("expected " + what + Source.shorten(name));
    }
  }
}
