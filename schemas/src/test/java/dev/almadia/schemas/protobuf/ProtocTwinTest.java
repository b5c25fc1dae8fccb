// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** protoc is the twin of parser and printer, and protobuf-java that of records. */
@Tag("integration")
class ProtocTwinTest {
  private static final int SEEDS = Integer.getInteger("protobuf.seeds", 30);

  @TempDir Path folder;

  @Test
  void parsesAndPrintsTheWholeLanguageAsProtocDoes() throws Exception {
    Map<String, String> texts = new HashMap<>();
    for (String name : List.of("options.proto", "proto2.proto", "proto3.proto", "editions.proto")) {
      texts.put(name, Protos.resource(name));
    }
    for (String name : List.of("google/protobuf/descriptor.proto", "almadia/v1/errors.proto")) {
      texts.put(name, Protos.resource("/" + name));
    }
    compare(texts);
  }

  @Test
  void randomFilesAndTheirRecordsEqualThoseOfTheLibrary() throws Exception {
    Map<String, String> texts = new HashMap<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      texts.put(seed + ".proto", RandomProtos.file(seed));
    }
    Twin twin = compare(texts);
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      ParsedSchema schema = twin.schemas.get(seed + ".proto");
      for (Descriptor type : twin.linked.get(seed + ".proto").getMessageTypes()) {
        List<Integer> indexes = schema.messageIndexes(type.getFullName());
        Message record = RandomProtos.record(type, random, 0);
        String json = schema.decode(record.toByteString(), indexes);
        assertThat(read(json, type)).as("seed %d", seed).isEqualTo(record);
        assertThat(DynamicMessage.parseFrom(type, schema.encode(json, indexes))).isEqualTo(record);
        assertThat(schema.encode(JsonFormat.printer().print(record), indexes))
            .isEqualTo(schema.encode(json, indexes));
        for (int i = 0; i < 20; i++) {
          readMutated(schema, indexes, type, Protos.mutate(record.toByteArray(), random));
          encodeMutated(
              schema, indexes, Protos.mutate(json.getBytes(StandardCharsets.UTF_8), random));
        }
      }
    }
  }

  /** What the check accepts, the library reads, and our JSON says the same. */
  private static void readMutated(
      ParsedSchema schema, List<Integer> indexes, Descriptor type, byte[] bytes) throws Exception {
    String json;
    try {
      json = schema.decode(ByteString.copyFrom(bytes), indexes);
      schema.check(ByteString.copyFrom(bytes), indexes);
    } catch (MismatchException e) {
      assertThat(e.getMessage()).doesNotContain("\n");
      return;
    }
    Message expected = DynamicMessage.parseFrom(type, bytes);
    assertThat(schema.encode(json, indexes))
        .isEqualTo(schema.encode(JsonFormat.printer().print(expected), indexes));
  }

  private static void encodeMutated(ParsedSchema schema, List<Integer> indexes, byte[] json)
      throws Exception {
    ByteString payload;
    try {
      payload = schema.encode(new String(json, StandardCharsets.UTF_8), indexes);
    } catch (MismatchException e) {
      assertThat(e.getMessage()).doesNotContain("\n");
      return;
    }
    assertThat(schema.encode(schema.decode(payload, indexes), indexes)).isEqualTo(payload);
  }

  private static Message read(String json, Descriptor type) throws Exception {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    JsonFormat.parser().merge(json, message);
    return message.build();
  }

  private Twin compare(Map<String, String> texts) throws Exception {
    Protoc protoc = new Protoc(folder);
    Twin twin = new Twin();
    Map<String, FileDescriptorProto> expected = protoc.compile(texts);
    for (FileDescriptorProto file : expected.values()) {
      twin.compare(file, texts.get(file.getName()));
    }
    for (FileDescriptorProto file : protoc.compile(twin.prints).values()) {
      twin.assertSame(file, expected.get(file.getName()));
    }
    return twin;
  }
}
