// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.EdgeValues;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/** Apache Avro writes the records. {@code -Davro.seeds=N} runs more. */
class AvroRoundTripTest {
  private static final int SEEDS = Integer.getInteger("avro.seeds", 300);
  private static final int RECORDS = 8;

  /** Their JSON looks alike, or like the wrapper of another branch. */
  private static final List<Schema> BRANCHES =
      Stream.of(
              "'null'",
              "'int'",
              "'long'",
              "'float'",
              "'double'",
              "'string'",
              "'bytes'",
              "{'type':'string','logicalType':'uuid'}",
              "{'type':'int','logicalType':'date'}",
              "{'type':'int','logicalType':'time-millis'}",
              "{'type':'long','logicalType':'timestamp-micros'}",
              "{'type':'long','logicalType':'local-timestamp-nanos'}",
              "{'type':'bytes','logicalType':'big-decimal'}",
              "{'type':'fixed','name':'Id','size':16,'logicalType':'uuid'}",
              "{'type':'fixed','name':'Span','size':12,'logicalType':'duration'}",
              "{'type':'fixed','name':'Sum','size':3,'logicalType':'decimal','precision':6,'scale':2}",
              "{'type':'enum','name':'Word','symbols':['NaN','Infinity','int']}",
              "{'type':'map','values':['int','string']}",
              "{'type':'map','values':{'type':'map','values':'double'}}",
              AvroTexts.record("One", AvroTexts.field("int", "'long'")),
              AvroTexts.record(
                  "Two",
                  AvroTexts.field("string", "'string'", "''"),
                  AvroTexts.field("double", "'double'", "0")))
          .map(text -> new Schema.Parser().parse(AvroTexts.json(text)))
          .toList();

  @Test
  void aRecordComesBackFromItsJsonUnlessADecimalExceedsItsPrecision() throws Exception {
    int refused = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      EdgeValues random = new EdgeValues(seed);
      Schema type =
          Schema.createRecord(
              "Outer",
              null,
              null,
              false,
              List.of(
                  new Schema.Field("inner", new RandomAvro(seed, null).schema()),
                  new Schema.Field("alike", union(random))));
      ParsedSchema schema = AvroTexts.parse(type.toString());
      for (int i = 0; i < RECORDS; i++) {
        ByteString.Output out = ByteString.newOutput();
        write(type, random, EncoderFactory.get().directBinaryEncoder(out, null), 0);

        String json = schema.decode(out.toByteString(), List.of());

        try {
          assertThat(schema.encode(json, List.of()))
              .as("seed %d: %s", seed, json)
              .isEqualTo(out.toByteString());
        } catch (MismatchException e) {
          assertThat(e).as("seed %d: %s", seed, json).hasMessageContaining("at most 4 digits");
          refused++;
        }
      }
    }
    assertThat(refused).isLessThan(SEEDS * RECORDS / 10);
  }

  private static Schema union(EdgeValues random) {
    Map<String, Schema> branches = new LinkedHashMap<>();
    for (int i = random.below(6); i >= 0; i--) {
      Schema branch = random.pick(BRANCHES);
      branches.put(branch.getFullName(), branch);
    }
    return Schema.createUnion(new ArrayList<>(branches.values()));
  }

  private static void write(Schema type, EdgeValues random, Encoder out, int level)
      throws IOException {
    switch (type.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(random.below(2) == 0);
      case INT -> out.writeInt(random.anyInt());
      case LONG -> out.writeLong(random.anyLong());
      case FLOAT -> out.writeFloat(random.anyFloat());
      case DOUBLE -> out.writeDouble(random.anyDouble());
      case STRING -> out.writeString(random.anyText());
      case ENUM -> out.writeEnum(random.below(type.getEnumSymbols().size()));
      case FIXED -> out.writeFixed(random.bytes(type.getFixedSize()));
      case BYTES -> {
        BigInteger digits = BigInteger.valueOf(random.anyLong());
        if ("big-decimal".equals(type.getProp("logicalType"))) {
          BigDecimal number = new BigDecimal(digits, random.below(60) - 30);
          out.writeBytes(
              new Conversions.BigDecimalConversion().toBytes(number, type, type.getLogicalType()));
        } else {
          out.writeBytes(digits.toByteArray());
        }
      }
      case UNION -> {
        int index = level > 5 ? 0 : random.below(type.getTypes().size());
        out.writeIndex(index);
        write(type.getTypes().get(index), random, out, level);
      }
      case RECORD -> {
        for (Schema.Field field : type.getFields()) {
          write(field.schema(), random, out, level + 1);
        }
      }
      case ARRAY, MAP -> {
        boolean isMap = type.getType() == Schema.Type.MAP;
        List<String> keys =
            Stream.generate(random::anyText)
                .limit(level > 5 ? 0 : random.below(3))
                .distinct()
                .toList();
        out.setItemCount(keys.size());
        for (String key : keys) {
          if (isMap) {
            out.writeString(key);
          }
          write(isMap ? type.getValueType() : type.getElementType(), random, out, level + 1);
        }
        out.writeArrayEnd();
      }
    }
  }
}
