// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import static dev.almadia.schemas.json.Texts.imported;
import static dev.almadia.schemas.json.Texts.list;
import static dev.almadia.schemas.json.Texts.mismatch;
import static dev.almadia.schemas.json.Texts.refusal;
import static dev.almadia.schemas.json.Texts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class JsonBoundsTest {
  private static final String TOO_MANY = "it takes too many steps";

  /** Definitions that each use the next as the form says, with @ for the reference. */
  private static String chain(int length, String form, String last) {
    return "{'$ref':'#/d/0','d':["
        + list(length, i -> form.replace("@", "{'$ref':'#/d/" + (i + 1) + "'}"))
        + ","
        + last
        + "]}";
  }

  private static <T> T onSmallStack(Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(null, task, "small-stack", 768 << 10).start();
    return task.get();
  }

  @Test
  void schemasAndRecordsHaveAtMostAHundredLevels() {
    assertThat(refusal("{'not':".repeat(99) + "{}" + "}".repeat(99))).isEmpty();
    assertThat(refusal("{'not':".repeat(100) + "{}" + "}".repeat(100)))
        .contains("more than 100 levels");
    ParsedSchema nested = schema("{'anyOf':[{'type':'null'},{'items':{'allOf':[{'$ref':'#'}]}}]}");
    assertThat(mismatch(nested, "[".repeat(100) + "]".repeat(100))).isEmpty();
    assertThat(mismatch(nested, "[".repeat(101) + "]".repeat(101)))
        .contains("more than 100 levels");
    assertThat(mismatch(nested, "[".repeat(100_000))).contains("more than 100 levels");
  }

  @Test
  void aSchemaThatRefersToItselfEnds() throws Exception {
    assertThat(refusal("{'$ref':'#'}"))
        .isEqualTo("its $ref leads in a circle, and never to a schema");
    assertThat(refusal(chain(3, "@", "{'$ref':'#/d/1'}"))).contains("in a circle");
    for (String loop :
        new String[] {
          "{'$ref':'#'}",
          "{'not':{'$ref':'#'}}",
          "{'oneOf':[{'$ref':'#'}]}",
          "{'if':{'$ref':'#'},'then':false}"
        }) {
      ParsedSchema schema = imported(loop);
      assertThat(onSmallStack(() -> mismatch(schema, "1"))).contains("the schema refers to itself");
      onSmallStack(() -> schema.read(schema("{'type':'object'}"), false));
      onSmallStack(() -> schema("{'type':'object'}").read(schema, false));
    }
  }

  @Test
  void longChainsOfReferencesNeedNoStack() throws Exception {
    for (String form : new String[] {"{'items':@}", "{'anyOf':[{'additionalProperties':@}]}"}) {
      ParsedSchema one = onSmallStack(() -> schema(chain(2_000, form, "{'maximum':1}")));
      ParsedSchema titled = schema(chain(2_000, form, "{'maximum':1,'title':'x'}"));
      ParsedSchema other = schema(chain(2_000, form, "{'maximum':2}"));
      assertThat(onSmallStack(() -> titled.read(one, false)).conflicts()).isEmpty();
      assertThat(onSmallStack(() -> one.read(other, false)).conflicts())
          .singleElement()
          .asString()
          .startsWith("/: the schemas cannot be compared");
    }
  }

  @Test
  void textWeighsLessThanValuesOfTheSameLength() {
    assertThat(schema("{'description':'" + "x".repeat(30_000) + "'}").weight())
        .isBetween(60_000L, 100_000L);
    assertThat(schema("{'examples':[" + "{},".repeat(10_000) + "1]}").weight())
        .isGreaterThan(1_000_000);
  }

  @Test
  void aThousandReferencedSchemasShareTheirNodes() {
    ParsedSchema schema = schema("{'type':'integer'}");
    for (int i = 0; i < 1_000; i++) {
      schema = schema("{'type':'array','items':{'$ref':'next'}}", Map.of("next", schema));
    }
    assertThat(schema.weight()).isLessThan(10_000);
    assertThat(mismatch(schema, "[[1]]")).isEqualTo("/0/0: expected array");
  }

  @Test
  void exponentialCombinationsRunOutOfSteps() {
    assertThat(mismatch(chain(60, "{'allOf':[@,@]}", "{}"), "1")).contains(TOO_MANY);
    assertThat(mismatch(chain(60, "{'anyOf':[@,@]}", "false"), "1")).contains(TOO_MANY);
    assertThat(mismatch(chain(60, "{'not':{'oneOf':[@,@]}}", "{}"), "1")).contains(TOO_MANY);
    ParsedSchema writer =
        schema(
            "{'allOf':["
                + list(
                    40, i -> "{'anyOf':[{'required':['a" + i + "']},{'required':['b" + i + "']}]}")
                + "]}");
    assertThat(schema("{'minProperties':40}").read(writer, false).conflicts())
        .singleElement()
        .asString()
        .contains(TOO_MANY);
  }

  @Test
  void theBudgetGrowsWithTheRecord() {
    String record = "[" + list(20_000, i -> "{'id':" + i + "}") + "]";
    assertThat(mismatch("{'items':{'required':['id']},'uniqueItems':true}", record)).isEmpty();
    assertThat(
            mismatch("{'items':{'enum':[" + list(20_000, i -> "{'id':" + i + "}") + "]}}", record))
        .isEmpty();
  }

  @Test
  void patternsThatBacktrackOrOverflowTheStackAreStopped() {
    for (String pattern :
        List.of(
            "(|)".repeat(60) + "(?!)",
            "$?".repeat(60) + "(?!)",
            "((){2000000000}){2000000000}",
            "^{2000000000}",
            "()\\\\1{2000000000}")) {
      assertThat(mismatch("{'not':{'pattern':'" + pattern + "'}}", "''"))
          .as(pattern)
          .contains(TOO_MANY);
    }
    assertThat(mismatch("{'pattern':'^(.*a){20}$'}", "'" + "a".repeat(40) + "!'"))
        .contains(TOO_MANY);
    assertThat(
            mismatch("{'patternProperties':{'^(.*a){20}$':{}}}", "{'" + "a".repeat(40) + "!':1}"))
        .contains(TOO_MANY);
    assertThat(mismatch("{'pattern':'^(a|b)*$'}", "'" + "ab".repeat(50_000) + "'"))
        .contains("too long for the pattern");
    assertThat(mismatch("{'pattern':'^[ab]*$'}", "'" + "ab".repeat(50_000) + "'")).isEmpty();
    assertThat(refusal("{'pattern':'" + "(".repeat(10_000) + "'}")).contains("is invalid");
  }

  @Test
  void aRecordThatIsCheckedHasAtMostHalfAMillionValues() throws Exception {
    String record = "[" + "0,".repeat(499_999) + "0]";
    assertThat(mismatch("{}", record)).contains("more than 500,000 values");
    assertThat(schema("{}").decode(ByteString.copyFromUtf8(record), List.of())).isEqualTo(record);
  }

  @Test
  void collidingHashCodesCostNothing() {
    String strings =
        list(
            1 << 13,
            i ->
                "'"
                    + Integer.toBinaryString(i | 1 << 13).replace("0", "Aa").replace("1", "BB")
                    + "'");
    assertThat(mismatch("{'uniqueItems':true}", "[" + strings + "]")).isEmpty();
    assertThat(refusal("{'required':[" + strings + "]}")).contains("too many steps");
  }

  @Test
  void hugeNumbersCostNothing() {
    assertThat(mismatch("{'multipleOf':3}", "1e999999999")).isEqualTo("expected a multiple of 3");
    assertThat(mismatch("{'multipleOf':8e-999999999,'type':'integer'}", "1e999999999")).isEmpty();
    assertThat(mismatch("{'maximum':1e-999999999,'maxLength':1e999999999}", "1e999999999"))
        .endsWith("at most 1e-999999999");
    assertThat(mismatch("{}", "1e9999999999")).contains("exponent");
    assertThat(mismatch("{}", "1".repeat(401))).contains("400 digits");
    String bounds = "{'type':'integer','maximum':1e999999999,'minimum':1e-999999999}";
    assertThat(schema(bounds.replace(":1e9", ":2e9")).read(schema(bounds), false).conflicts())
        .isEmpty();
  }
}
