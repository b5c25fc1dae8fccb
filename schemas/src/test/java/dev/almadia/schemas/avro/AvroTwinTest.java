// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaFormatter;
import org.apache.avro.SchemaParseException;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/** Compares with Apache Avro on random input. {@code -Davro.seeds=N} runs more of it. */
class AvroTwinTest {
  private static final int SEEDS = Integer.getInteger("avro.seeds", 400);
  private static final String[] SPLICES = {
    "\"", "{", "}", "[", "]", ",", ":", ".", "-", "0", "e9", "null", "\\", "\"a.T0\"", "{}", "[]"
  };

  private static ParsedSchema ours(String text, Strictness strictness)
      throws InvalidSchemaException {
    return Schemas.parse(SchemaType.SCHEMA_TYPE_AVRO, text, Map.of(), strictness);
  }

  private static ByteString write(Schema type, Object value, boolean hasBlockSizes)
      throws IOException {
    ByteString.Output out = ByteString.newOutput();
    BinaryEncoder encoder =
        hasBlockSizes
            ? EncoderFactory.get().blockingBinaryEncoder(out, null)
            : EncoderFactory.get().directBinaryEncoder(out, null);
    new GenericDatumWriter<>(type).write(value, encoder);
    encoder.flush();
    return out.toByteString();
  }

  private static void readWhole(Schema type, ByteString payload) throws IOException {
    BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(payload.toByteArray(), null);
    new GenericDatumReader<>(type, type, new GenericData().setFastReaderEnabled(false))
        .read(null, decoder);
    assertThat(decoder.isEnd()).isTrue();
  }

  /** Confluent's deserializers take any namespace too. */
  private static void parseWithAnyNamespace(String text) {
    try {
      new Schema.Parser().parse(text);
    } catch (SchemaParseException e) {
      assertThat(e).hasMessageStartingWith("Namespace part");
      new Schema.Parser(NameValidator.NO_VALIDATION).parse(text);
    }
  }

  private static String mutate(String text, Random random) {
    int start = random.nextInt(text.length());
    int end = Math.min(text.length(), start + random.nextInt(3) * random.nextInt(8));
    String splice = random.nextBoolean() ? "" : SPLICES[random.nextInt(SPLICES.length)];
    return text.substring(0, start) + splice + text.substring(end);
  }

  @Test
  void printsWhatAvroPrints() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      Schema type = new RandomAvro(seed, null).schema();

      ParsedSchema schema = ours(SchemaFormatter.format("json/pretty", type), Strictness.NEW);

      assertThat(schema.text()).as("seed %d", seed).isEqualTo(type.toString());
    }
  }

  @Test
  void whatAvroWritesComesBackFromItsJsonByteForByte() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomAvro random = new RandomAvro(seed, null);
      Schema type = random.schema();
      ParsedSchema schema = ours(type.toString(), Strictness.NEW);
      for (int i = 0; i < 4; i++) {
        Object value = random.value(type, 0);
        ByteString plain = write(type, value, false);

        String text = schema.decode(i == 0 ? write(type, value, true) : plain, List.of());

        assertThat(schema.encode(text, List.of())).as("seed %d: %s", seed, text).isEqualTo(plain);
      }
    }
  }

  @Test
  void aDamagedRecordIsRefusedOrAvroReadsIt() throws Exception {
    int accepted = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomAvro values = new RandomAvro(seed, null);
      Schema type = values.schema();
      ParsedSchema schema = ours(type.toString(), Strictness.NEW);
      ByteString whole = write(type, values.value(type, 0), false);
      Random random = new Random(seed);
      for (int i = 0; i < 10; i++) {
        byte[] damaged = Arrays.copyOf(whole.toByteArray(), Math.max(1, whole.size() + i / 4 - 1));
        damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));
        ByteString payload = ByteString.copyFrom(damaged);
        try {
          schema.check(payload, List.of());
        } catch (MismatchException e) {
          assertThatThrownBy(() -> schema.decode(payload, List.of())).hasMessage(e.getMessage());
          continue;
        }
        accepted++;
        readWhole(type, payload);
        assertThat(schema.decode(payload, List.of())).doesNotContain("\n");
      }
    }
    assertThat(accepted).isGreaterThan(SEEDS / 2);
  }

  @Test
  void damagedJsonIsRefusedOrAvroReadsItsRecord() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomAvro values = new RandomAvro(seed, null);
      Schema type = values.schema();
      ParsedSchema schema = ours(type.toString(), Strictness.NEW);
      String text = schema.decode(write(type, values.value(type, 0), false), List.of());
      Random random = new Random(seed);
      for (int i = 0; i < 10; i++) {
        try {
          readWhole(type, schema.encode(mutate(text, random), List.of()));
        } catch (MismatchException e) {
          assertThat(e.getMessage()).doesNotContain("\n");
        }
      }
    }
  }

  @Test
  void aDamagedSchemaIsRefusedOrAvroParsesItsPrint() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      String text = new RandomAvro(seed, null).schema().toString();
      Random random = new Random(seed);
      for (int i = 0; i < 10; i++) {
        Strictness strictness = Strictness.values()[i % 2];
        ParsedSchema schema;
        try {
          schema = ours(mutate(text, random), strictness);
        } catch (InvalidSchemaException e) {
          assertThat(e.getMessage()).doesNotContain("\n");
          continue;
        }
        ParsedSchema again = ours(schema.text(), Strictness.EXISTING);
        assertThat(again.text()).isEqualTo(schema.text());
        assertThat(again.identity()).isEqualTo(schema.identity());
        if (strictness == Strictness.NEW) {
          parseWithAnyNamespace(schema.text());
        }
      }
    }
  }

  @Test
  void theLenientPolicyDecidesCompatibilityAsAvroDoes() throws Exception {
    int refused = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Schema writer = new RandomAvro(seed, null).schema();
      Schema reader = new RandomAvro(seed, new Random(seed)).schema();
      boolean expected =
          SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
              .getResult()
              .getIncompatibilities()
              .isEmpty();

      Comparison found =
          ours(reader.toString(), Strictness.NEW)
              .read(ours(writer.toString(), Strictness.NEW), true);

      assertThat(found.conflicts().isEmpty()).as("seed %d: %s", seed, found).isEqualTo(expected);
      refused += expected ? 0 : 1;
    }
    assertThat(refused).isBetween(SEEDS / 10, SEEDS * 9 / 10);
  }
}
