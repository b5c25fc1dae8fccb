// SPDX-License-Identifier: Apache-2.0
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.apache.pulsar.kafka.shade.avro.Schema;
import org.apache.pulsar.kafka.shade.avro.generic.GenericData;
import org.apache.pulsar.kafka.shade.io.confluent.kafka.serializers.KafkaAvroDeserializer;
import org.apache.pulsar.kafka.shade.io.confluent.kafka.serializers.KafkaAvroSerializer;

/** Confluent's Java serializer and deserializer for Avro. clients.py describes the requests. */
public final class WithJava {
  public static void main(String[] args) throws IOException {
    var json = new ObjectMapper();
    var reader = new KafkaAvroDeserializer();
    reader.configure(Map.of("schema.registry.url", args[0]), false);
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      JsonNode request = json.readTree(input.nextLine());
      Object answer;
      try {
        answer = request.has("mode") ? write(args[0], request) : read(reader, request);
      } catch (RuntimeException problem) {
        answer = Map.of("error", problem + ": " + problem.getCause());
      }
      System.out.write(json.writeValueAsBytes(answer));
      System.out.println();
    }
  }

  private static Object write(String url, JsonNode request) {
    String mode = request.get("mode").asText();
    var writer = new KafkaAvroSerializer();
    writer.configure(
        Map.of(
            "schema.registry.url", url,
            "auto.register.schemas", mode.equals("register"),
            "use.latest.version", mode.equals("latest")),
        false);
    Schema schema = new Schema.Parser().parse(request.get("generated").asText());
    Object value = fromJson(schema, request.get("value"));
    Object event = value instanceof ByteBuffer bytes ? bytes.array() : value;
    return Map.of("data", writer.serialize(request.get("topic").asText(), event));
  }

  private static Object read(KafkaAvroDeserializer reader, JsonNode request) throws IOException {
    byte[] data = request.get("data").binaryValue();
    return Collections.singletonMap(
        "value", toJson(reader.deserialize(request.get("topic").asText(), data)));
  }

  private static Object fromJson(Schema schema, JsonNode json) {
    return switch (schema.getType()) {
      case BOOLEAN -> json.asBoolean();
      case INT -> json.asInt();
      case LONG -> json.asLong();
      case FLOAT -> Float.valueOf(json.asText());
      case DOUBLE -> Double.valueOf(json.asText());
      case STRING -> json.asText();
      case BYTES ->
          ByteBuffer.wrap(Base64.getDecoder().decode(json.asText().replace("base64:", "")));
      case ENUM -> new GenericData.EnumSymbol(schema, json.asText());
      case UNION -> json.isNull() ? null : fromJson(schema.getTypes().get(1), json);
      case ARRAY -> {
        var items = new ArrayList<>();
        json.forEach(item -> items.add(fromJson(schema.getElementType(), item)));
        yield items;
      }
      case MAP -> {
        var map = new HashMap<>();
        json.fieldNames()
            .forEachRemaining(key -> map.put(key, fromJson(schema.getValueType(), json.get(key))));
        yield map;
      }
      case RECORD -> {
        var record = new GenericData.Record(schema);
        for (Schema.Field field : schema.getFields()) {
          record.put(field.pos(), fromJson(field.schema(), json.get(field.name())));
        }
        yield record;
      }
      case NULL, FIXED -> throw new IllegalArgumentException("no case has " + schema);
    };
  }

  private static Object toJson(Object value) {
    var members = new HashMap<String, Object>();
    if (value instanceof GenericData.Record record) {
      for (Schema.Field field : record.getSchema().getFields()) {
        members.put(field.name(), toJson(record.get(field.pos())));
      }
      return members;
    }
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, each) -> members.put(key.toString(), toJson(each)));
      return members;
    }
    if (value instanceof List<?> items) {
      return items.stream().map(WithJava::toJson).toList();
    }
    boolean isText = value instanceof CharSequence || value instanceof GenericData.EnumSymbol;
    return isText ? value.toString() : value;
  }
}
