// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.Message;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.WrappersProto;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Protobuf's library writes and compares the records. {@code -Dprotobuf.seeds=N} runs more. */
class ProtobufRoundTripTest {
  private static final int SEEDS = Integer.getInteger("protobuf.seeds", 45);
  private static final int RECORDS = 8;

  private static final FileDescriptor[] IMPORTS = {
    TimestampProto.getDescriptor(), WrappersProto.getDescriptor(), DurationProto.getDescriptor(),
    AnyProto.getDescriptor(), StructProto.getDescriptor(), FieldMaskProto.getDescriptor()
  };

  /** Holds a random message, the well-known types, and names that meet in JSON. */
  private static final String OUTER =
      """
      import 'google/protobuf/any.proto';
      import 'google/protobuf/struct.proto';
      import 'google/protobuf/field_mask.proto';
      message Outer {
        LABEL M1 inner = 1;
        repeated google.protobuf.Any any = 2;
        LABEL google.protobuf.Struct struct = 3;
        LABEL google.protobuf.Value value = 4;
        LABEL google.protobuf.NullValue nothing = 5;
        LABEL google.protobuf.FieldMask mask = 6;
        map<bool, google.protobuf.DoubleValue> wrapped = 7;
        LABEL double user_id = 8;
        LABEL float userId = 9;
        LABEL uint32 user__id = 10;
        LABEL string kind = 11 [json_name = '@type'];
        LABEL bytes rest = 12 [json_name = '@unknown'];
        LABEL sint64 quote = 13 [json_name = '"'];
        LABEL bool _ = 14;
      }
      """;

  @Test
  void aRecordComesBackFromItsJsonUnlessJsonLacksOneOfItsValues() throws Exception {
    int refused = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      String text = RandomProtos.file(seed);
      ParsedSchema schema =
          Protos.parseExisting(
              text + OUTER.replace("LABEL", text.contains("proto2") ? "optional" : ""));
      FileDescriptor file = FileDescriptor.buildFrom(Protos.descriptor(schema), IMPORTS);
      Descriptor type = file.findMessageTypeByName("Outer");
      TypeRegistry registry = TypeRegistry.newBuilder().add(type).build();
      List<Integer> message = List.of(type.getIndex());
      for (int i = 0; i < RECORDS; i++) {
        EdgeRecords random = new EdgeRecords((long) seed * RECORDS + i, file);
        ByteString record = random.message(type, 0).toByteString();
        if (i == 0) {
          // Readers merge two records that follow each other.
          record = record.concat(random.message(type, 0).toByteString());
        }
        try {
          String json =
              i % 2 == 0
                  ? schema.decode(record, message)
                  : schema.decodeWithDefaults(record, message);
          ByteString copy = schema.encode(json, message);

          assertThat(view(DynamicMessage.parseFrom(type, copy), registry))
              .as("seed %d: %s", seed, json)
              .isEqualTo(view(DynamicMessage.parseFrom(type, record), registry));
        } catch (MismatchException e) {
          assertThat(random.mayLackJson()).as("seed %d: %s", seed, e.getMessage()).isTrue();
          refused++;
        }
      }
    }
    assertThat(refused).isBetween(1, SEEDS * RECORDS / 10);
  }

  /** What a reader sees, with each Any unpacked. Boxed numbers tell the two zeros apart. */
  private static Object view(Object value, TypeRegistry registry) throws IOException {
    if (!(value instanceof Message message)) {
      return value instanceof EnumValueDescriptor symbol ? symbol.getNumber() : value;
    }
    if (message.getDescriptorForType().getName().equals("Any")) {
      String url = (String) get(message, 1);
      Descriptor type = registry.find(url.substring(url.indexOf('/') + 1));
      if (type != null) {
        return List.of(
            url, view(DynamicMessage.parseFrom(type, (ByteString) get(message, 2)), registry));
      }
    }
    Map<Object, Object> parts = new HashMap<>(Map.of("", message.getUnknownFields()));
    for (FieldDescriptor field : message.getAllFields().keySet()) {
      Object content = message.getField(field);
      List<?> elements = content instanceof List<?> list ? list : List.of(content);
      for (int i = 0; i < elements.size(); i++) {
        Object element = elements.get(i);
        parts.put(
            List.of(field.getName(), field.isMapField() ? get((Message) element, 1) : i),
            view(field.isMapField() ? get((Message) element, 2) : element, registry));
      }
    }
    return parts;
  }

  private static Object get(Message message, int number) {
    return message.getField(message.getDescriptorForType().findFieldByNumber(number));
  }
}
