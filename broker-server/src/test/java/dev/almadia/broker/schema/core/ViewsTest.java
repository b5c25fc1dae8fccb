// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.View.VIEW_INTEGER;
import static dev.almadia.v1.View.VIEW_MESSAGE_PACK;
import static dev.almadia.v1.View.VIEW_PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.Strictness;
import com.google.protobuf.ByteString;
import dev.almadia.v1.View;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ViewsTest {
  private static String json(String hex, View view) {
    return Views.toJson(ByteString.fromHex(hex.replace(" ", "")), view);
  }

  @Test
  void anIntegerHasOneTwoFourOrEightBytes() {
    assertThat(json("ff", VIEW_INTEGER)).isEqualTo("-1");
    assertThat(json("0020000000000001", VIEW_INTEGER)).isEqualTo("9007199254740993");
    assertThat(json("000001", VIEW_INTEGER)).isNull();
  }

  @Test
  void messagePackKeepsItsNumbers() {
    assertThat(
            json(
                "83 a161 cfffffffffffffffff 01 93 c0 ca3dcccccd cb7ff8000000000000 a162 c40200ff",
                VIEW_MESSAGE_PACK))
        .isEqualTo("{\"a\":18446744073709551615,\"1\":[null,0.1,\"NaN\"],\"b\":\"00 ff\"}");
    assertThat(json("dc0004 e0 d1fffe cd0100 d90161", VIEW_MESSAGE_PACK))
        .isEqualTo("[-32,-2,256,\"a\"]");
    assertThat(json("d40507", VIEW_MESSAGE_PACK)).isEqualTo("{\"extension\":5,\"data\":\"07\"}");
  }

  @Test
  void messagePackWithWrongSizesOrDeepNestingHasNoView() {
    assertThat(
            List.of(
                "0101",
                "c1",
                "dd7fffffff",
                "c67fffffff",
                "c97fffffff00",
                "91".repeat(50) + "00",
                "81".repeat(30) + "a122".repeat(31)))
        .allMatch(hex -> json(hex, VIEW_MESSAGE_PACK) == null);
  }

  @Test
  void protobufIsListedByFieldNumbersWithOrWithoutAPrefix() {
    String message = "0896 01 0801 1203616e6e 1a020801 21000000000000f83f 2d07000000 320200ff";
    String json = "{\"1\":[150,1],\"2\":\"ann\",\"3\":{\"1\":1},\"4\":1.5,\"5\":7,\"6\":\"00 ff\"}";
    assertThat(json(message, VIEW_PROTOBUF)).isEqualTo(json);
    assertThat(json("000000000700" + message, VIEW_PROTOBUF)).isEqualTo(json);
    assertThat(json("1205", VIEW_PROTOBUF)).isNull();
  }

  @Test
  void anyBytesGiveJsonOrNothing() {
    Random random = new Random(1);
    var strict = new GsonBuilder().setStrictness(Strictness.STRICT).create();
    int shown = 0;
    for (int round = 0; round < 20_000; round++) {
      byte[] bytes = new byte[1 + random.nextInt(10)];
      random.nextBytes(bytes);
      for (View view : List.of(VIEW_MESSAGE_PACK, VIEW_PROTOBUF)) {
        String json = Views.toJson(ByteString.copyFrom(bytes), view);
        shown += json != null && strict.fromJson(json, JsonElement.class) != null ? 1 : 0;
      }
    }
    assertThat(shown).isGreaterThan(1_000);
  }
}
