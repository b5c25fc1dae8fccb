// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static dev.almadia.schemas.avro.AvroTexts.bytes;
import static dev.almadia.schemas.avro.AvroTexts.existing;
import static dev.almadia.schemas.avro.AvroTexts.field;
import static dev.almadia.schemas.avro.AvroTexts.hex;
import static dev.almadia.schemas.avro.AvroTexts.json;
import static dev.almadia.schemas.avro.AvroTexts.parse;
import static dev.almadia.schemas.avro.AvroTexts.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.ParsedSchema;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroSchemaTest {
  private static final String MONEY = record("a.Money", field("cents", "'long'"));
  private static final String RICH =
      """
      {'z':{'b':[1.50,-0,1e2,2e23],'a':null},'fields':[
        {'type':{'type':'string'},'name':'id','order':'DESCENDING','aliases':['key'],'doc':'é\\n😀\\u001f'},
        {'name':'state','type':{'type':'enum','name':'State','symbols':['A','B'],'default':'A'}},
        {'name':'hash','type':{'type':'fixed','name':'b.Hash','size':2,'aliases':['Old','c.X']}},
        {'name':'rate','type':'double','default':'NaN','y':true,'x':12345678901234567890},
        {'name':'next','type':['null','a.Order'],'default':null},
        {'name':'all','type':{'type':'map','values':{'type':'array','items':
          {'scale':2,'type':'bytes','precision':9,'logicalType':'decimal'}}}}],
       'name':'a.Order','type':'record','doc':'An order.','aliases':['a.Sale'],'a':'\\ud800'}\
      """;

  private static String sha256(String lines) throws Exception {
    byte[] text = json(lines).getBytes(StandardCharsets.UTF_8);
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text));
  }

  @Test
  void printsKeysInAvrosOrderAndPropertiesInTheirOwn() throws Exception {
    assertThat(parse(RICH).text())
        .isEqualTo(
            json(
                """
                {'type':'record','name':'Order','namespace':'a','doc':'An order.','fields':[\
                {'name':'id','type':'string','doc':'é\\n😀\\u001F','order':'descending','aliases':['key']},\
                {'name':'state','type':{'type':'enum','name':'State','symbols':['A','B'],'default':'A'}},\
                {'name':'hash','type':{'type':'fixed','name':'Hash','namespace':'b','size':2,'aliases':['Old','c.X']}},\
                {'name':'rate','type':'double','default':'NaN','y':true,'x':12345678901234567890},\
                {'name':'next','type':['null','Order'],'default':null},\
                {'name':'all','type':{'type':'map','values':{'type':'array','items':\
                {'type':'bytes','scale':2,'precision':9,'logicalType':'decimal'}}}}],\
                'z':{'b':[1.5,0,100.0,2.0E23],'a':null},'a':'\\uD800','aliases':['Sale']}\
                """));
  }

  /** Brokers store these hashes. If this test fails, the code is wrong. */
  @Test
  void identitiesNeverChange() throws Exception {
    ParsedSchema referring = parse(record("a.Order", field("total", "'Money'")), parse(MONEY));

    assertThat(hex(parse("'string'").identity()))
        .isEqualTo("26780c0786555af6ce2c6186a361947b7e84083f05281bcc36cc2f1975605ab2");
    assertThat(hex(parse(RICH).identity()))
        .isEqualTo("0ef4834da609c71a5f80dae17b7da119915c6955d50a7ae4283bfd2e508d6a2e");
    assertThat(hex(parse(RICH).lookupIdentity()))
        .isEqualTo("0ef4834da609c71a5f80dae17b7da119915c6955d50a7ae4283bfd2e508d6a2e");
    assertThat(hex(referring.identity()))
        .isEqualTo("47fe76265fdf0e746d89774fdbba97e5b2e03caef2dd33f532826f332dd12249");
    assertThat(hex(referring.lookupIdentity()))
        .isEqualTo("91d9e2d2cd8b8b3c856d332e6902179f61e4621b6fef43e6efcf5dfb266b760c");
  }

  @Test
  void anIdentityHashesTheRootAndEachDefinition() throws Exception {
    ParsedSchema schema = parse("['null',{'type':'fixed','name':'a.F','size':1,'z':1,'b':2}]");

    assertThat(hex(schema.identity()))
        .isEqualTo(
            sha256(
                "['null','a.F']\n{'type':'fixed','name':'F','namespace':'a','size':1,'b':2,'z':1}\n"));
  }

  @Test
  void spellingDoesNotChangeTheIdentity() throws Exception {
    String clean = record("a.R", field("f", "{'type':'int','p':{'x':1.0,'y':2},'q':1}"));
    String respelled =
        "\uFEFF// A record.\r\n{'fields':[{'type':{'q':1,'p':{'y':2,'x':1.00},'type':'int'},\r\n"
            + "/* why */'name':'\\u0066','order':'ascending','doc':null}],'namespace':'a',\r\n"
            + "'name':'R','type':'record','aliases':[]} // The end.\r\n";

    assertThat(parse(respelled).identity()).isEqualTo(parse(clean).identity());
    assertThat(parse("{'type':'string'}").identity()).isEqualTo(parse("'string'").identity());
  }

  @Test
  void docsDefaultsAliasesAndPropertiesChangeTheIdentity() throws Exception {
    Set<ByteString> identities = new HashSet<>();
    List<String> endings =
        List.of(
            "",
            ",'doc':'x'",
            ",'default':1",
            ",'default':2",
            ",'aliases':['g']",
            ",'p':1",
            ",'p':'1'",
            ",'order':'ignore'");
    for (String ending : endings) {
      identities.add(parse(record("R", field("f", "'int'" + ending))).lookupIdentity());
    }

    assertThat(identities).hasSameSizeAs(endings);
  }

  @Test
  void aReferenceIsPrintedByNameAndLookedUpInlined() throws Exception {
    String text = record("a.Order", field("total", "'a.Money'"), field("tax", "'Money'"));
    ParsedSchema referring = parse(text, parse(MONEY));
    ParsedSchema inlined = parse(record("a.Order", field("total", MONEY), field("tax", "'Money'")));
    ParsedSchema other = parse(text, parse(record("a.Money")));

    assertThat(referring.text()).doesNotContain("cents");
    assertThat(referring.resolved()).isEqualTo(inlined.text());
    assertThat(parse("'a.Order'", referring).resolved()).isEqualTo(inlined.text());
    assertThat(referring.lookupIdentity()).isEqualTo(inlined.lookupIdentity());
    assertThat(referring.identity()).isNotEqualTo(inlined.identity()).isEqualTo(other.identity());
    assertThat(referring.lookupIdentity()).isNotEqualTo(other.lookupIdentity());
  }

  @Test
  void referencesMayComeInAnyOrderAndShareTypes() throws Exception {
    ParsedSchema money = parse(MONEY);
    ParsedSchema left = parse(record("a.Left", field("m", "'Money'")), money);
    ParsedSchema right = parse(record("a.Right", field("m", MONEY)));
    String text = "['a.Left','a.Right','a.Money']";

    ParsedSchema one = parse(text, left, right, money);
    ParsedSchema other = parse(text, right, left);

    assertThat(one.text()).isEqualTo(json(text));
    assertThat(one.identity()).isEqualTo(other.identity());
    assertThat(one.lookupIdentity()).isEqualTo(other.lookupIdentity());
  }

  @Test
  void aSchemaMayBeOnlyTheNameOfAReference() throws Exception {
    ParsedSchema money = parse(MONEY);

    for (String text : List.of("'a.Money'", "{'type':'a.Money'}", MONEY)) {
      ParsedSchema bare = parse(text, money);
      assertThat(bare.text()).isEqualTo("\"a.Money\"");
      assertThat(bare.lookupIdentity()).isEqualTo(money.lookupIdentity());
      assertThat(bare.decode(bytes("02"), List.of())).isEqualTo("{\"cents\":1}");
    }
  }

  @Test
  void twoDefinitionsOfANameMustAgree() throws Exception {
    ParsedSchema money = parse(MONEY);
    ParsedSchema empty = parse(record("a.Money"));

    assertThatThrownBy(() -> parse("'a.Money'", money, empty))
        .hasMessageContaining("two different");
    assertThatThrownBy(() -> parse(MONEY, empty)).hasMessageContaining("two different");
    assertThatThrownBy(() -> parse(record("R", field("x", MONEY), field("y", record("a.Money")))))
        .hasMessageContaining("two different");
  }

  @Test
  void aDefinitionMovesToItsFirstUse() throws Exception {
    ParsedSchema late = parse(record("a.R", field("x", "'Money'"), field("y", MONEY)));
    ParsedSchema early = parse(record("a.R", field("x", MONEY), field("y", "'Money'")));

    assertThat(late.text()).isEqualTo(early.text());
    assertThat(late.identity()).isEqualTo(early.identity());
  }

  @Test
  void aTypeWithoutNamespaceSurvivesThePrintBesideOneWithItsName() throws Exception {
    String plain = "{'type':'fixed','name':'X','namespace':'','size':1,'aliases':['Y']}";
    String inner = "{'type':'fixed','name':'X','size':2,'aliases':['.Z']}";
    ParsedSchema schema =
        parse(record("a.R", field("p", plain), field("q", inner), field("r", plain)));

    assertThat(parse(schema.text()).identity()).isEqualTo(schema.identity());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'name':'f','type':'int','default':'1'}                 | the default of field 'f' of R is wrong: expected int
          {'name':'f','type':'int','default':2147483648}          | expected int
          {'name':'f','type':'string','default':null}             | expected string
          {'name':'f','type':'double','default':'much'}           | expected double
          {'name':'f','type':['null','int'],'default':'null'}     | expected null or int
          {'name':'f','type':'R','default':{}}                    | more than 100 levels
          {'name':'f','type':{'type':'array','items':'int'},'default':[1,true]}         | /1: expected int
          {'name':'f','type':{'type':'enum','name':'E','symbols':['A'],'default':'B'}}  | 'B' is not one of the symbols
          {'name':'f-1','type':'int'}                             | R: the field 'f-1' is invalid
          """)
  void onlyANewVersionIsRefusedForWhatOldRegistriesTook(String fieldText, String problem)
      throws Exception {
    String text = record("R", fieldText);

    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining(problem);
    assertThat(existing(existing(text).text()).identity()).isEqualTo(existing(text).identity());
  }

  @Test
  void aDefaultMayBelongToAnyBranchOfItsUnion() throws Exception {
    String text = record("R", field("f", "['null','string']", "'x'"));

    assertThat(parse(text).identity()).isEqualTo(existing(text).identity());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':                                 | (column 9)
          'int' 'int'                              | more follows after the first value
          /* nothing */                            | it is empty
          7                                        | a type must be a name, an object or an array
          {}                                       | 'type' is missing
          {'type':{'type':'int'}}                  | 'type' must be a string
          {'type':'nonsense'}                      | the type 'nonsense' is unknown; define it or add a reference
          'a\\nb'                                  | the type 'a\\nb' is unknown
          ['int',['long']]                         | a union cannot hold a union
          ['int',{'type':'int','p':1}]             | a union has 'int' twice
          {'type':'array'}                         | 'items' is missing
          {'type':'fixed','name':'F','size':-1}    | F: 'size' must be a number of bytes
          {'type':'fixed','name':'int','size':1}   | a type cannot have the name 'int'
          {'type':'enum','name':'E','symbols':['A','A']}          | E: the symbol 'A' appears twice
          {'type':'record','name':'R','fields':[{'name':'f'}]}    | field 'f' of R: 'type' is missing
          """)
  void saysWhyATextIsNoSchema(String text, String problem) {
    assertThatThrownBy(() -> existing(text))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining(problem);
  }

  @Test
  void propertiesThatNameJavaClassesAreOnlyText() throws Exception {
    ParsedSchema schema = parse("{'type':'string','java-class':'java.math.BigInteger'}");

    assertThat(schema.decode(bytes("02 78"), List.of())).isEqualTo("\"x\"");
  }
}
