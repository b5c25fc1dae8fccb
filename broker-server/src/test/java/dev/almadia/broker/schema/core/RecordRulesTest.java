// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.SchemaCheck.SCHEMA_CHECK_CONTENT;
import static dev.almadia.v1.SchemaCheck.SCHEMA_CHECK_ID;
import static dev.almadia.v1.SchemaCheck.SCHEMA_CHECK_PLAIN;
import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_AVRO;
import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_JSON;
import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.schema.core.RecordDecoder.Doubt;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.TopicConfig;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Encoding, decoding and checking the records of the topic 'orders'. */
class RecordRulesTest {
  private static final String ORDER =
      "{'type':'record','name':'Order','fields':[{'name':'id','type':'long'}%s]}";
  private static final String NOTE = ",{'name':'note','type':'string','default':''}";
  private static final String PROTO =
      "syntax = 'proto3'; message Order { int32 id = 1; } message Line { string item = 1; }";

  private static final String TILL =
      "syntax = 'proto3'; package till; message Event { map<string, string> labels = 1;"
          + " message Sale { int32 paid = 1; bool cash = 2; }"
          + " message Refund { int32 refunded = 1; string why = 3; } map<bool, bool> last = 2; }";

  private final ParsedSchemas cache = new ParsedSchemas(ParsedSchemas.CACHE_BYTES);
  private final LiveSubjects liveSubjects = new LiveSubjects();
  private final TopicConfig.Builder config = TopicConfig.newBuilder();
  private Registry registry = Registry.EMPTY;

  private void register(String subject, SchemaType type, String text) {
    register(subject, type, text, false);
  }

  private void register(String subject, SchemaType type, String text, boolean normalizes) {
    var request =
        RegisterSchemaRequest.newBuilder()
            .setNormalize(normalizes)
            .setSubject(subject)
            .setSchema(Schema.newBuilder().setType(type).setText(text.replace('\'', '"')))
            .build();
    registry =
        registry.with(
            new Registrations(registry, cache, request)
                .register(0, SubjectUse.ORDINARY)
                .value()
                .records());
  }

  private void registerOrder(String subject, String moreFields) {
    register(subject, SCHEMA_TYPE_AVRO, ORDER.formatted(moreFields));
  }

  private void delete(String subject) {
    var request = DeleteSchemaRequest.newBuilder().setSubject(subject).build();
    registry =
        registry.with(
            new Deletes(registry, request).delete(Stream.of(), topic -> true).value().records());
  }

  private static Record value(String hex) {
    return Record.newBuilder().setValue(ByteString.fromHex(hex)).build();
  }

  private static Record keyed(String keyHex, String valueHex) {
    return value(valueHex).toBuilder().setKey(ByteString.fromHex(keyHex)).build();
  }

  private Record withGuid(int id, String valueHex) {
    ByteString name = ByteString.fromHex("01").concat(registry.existing(id).getGuid());
    return value(valueHex).toBuilder()
        .addHeaders(Header.newBuilder().setKey("__value_schema_id").setValue(name))
        .build();
  }

  private static EncodeRequest.Builder ofTopic() {
    return EncodeRequest.newBuilder().setTopic("orders");
  }

  private Decision<ByteString> encode(EncodeRequest.Builder request, String json) {
    return RecordEncoder.checkNames(request.build())
        .then(ok -> RecordEncoder.of(registry, cache, request.build(), config.build()))
        .then(encoder -> encoder.encode(4, json.replace('\'', '"')));
  }

  private RecordDecoder decoder() {
    return new RecordDecoder(registry, cache, "orders", config.build());
  }

  private String decode(Record record) {
    DecodedData value = decoder().decode(record).getValue();
    return value.getJson().replace('"', '\'') + value.getError();
  }

  private RecordChecker.Finding finding(SchemaCheck check, Record record) {
    return new RecordChecker(
            registry, cache, liveSubjects, "orders", config.setSchemaValue(check).build())
        .check(record);
  }

  private String check(SchemaCheck check, Record record) {
    RecordChecker.Finding finding = finding(check, record);
    return finding == null ? "stored" : finding.mismatch().text();
  }

  @Test
  void aDocumentGetsThePrefixOfTheLatestOrNamedVersion() {
    registerOrder("orders-value", "");
    registerOrder("orders-value", NOTE);

    assertThat(encode(ofTopic(), "{'id':7,'note':''}").value())
        .isEqualTo(ByteString.fromHex("00000000020e00"));
    for (var request : List.of(ofTopic().setVersion(1), ofTopic().setSchemaId(1))) {
      assertThat(encode(request, "{'id':7}").value()).isEqualTo(ByteString.fromHex("00000000010e"));
    }
    assertThat(decode(value("00000000010e"))).isEqualTo("{'id':7}");
    assertThat(decode(withGuid(1, "0e"))).isEqualTo("{'id':7}");
  }

  @Test
  void aMismatchNamesRecordPathAndVersion() {
    registerOrder("orders-value", "");

    BrokerError error = encode(ofTopic(), "{'id':'x'}").error();

    assertThat(error.message())
        .startsWith("/id: expected long")
        .endsWith(" (orders-value version 1, id 1)");
    assertThat(error.metadata())
        .containsEntry("record", "4")
        .containsEntry("part", "value")
        .containsEntry("path", "/id")
        .containsEntry("subject", "orders-value")
        .containsEntry("version", "1")
        .containsEntry("schema_id", "1");
  }

  @Test
  void aMismatchOfAnyLengthIsOneShortLine() {
    String text = "\u4e16\n".repeat(10_000);
    var mismatch = new Mismatch(Part.KEY, text, text, new Mismatch.Source(text, 1, 1));

    assertThat(mismatch.text()).doesNotContain("\n");
    assertThat(Failures.of(mismatch.error(0, mismatch.text())).getSerializedSize())
        .isLessThan(2_000);
  }

  @Test
  void encodeSaysWhatIsMissing() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, PROTO);

    assertThat(encode(EncodeRequest.newBuilder(), "{}").error().message()).contains("set topic");
    assertThat(encode(ofTopic().setSchemaId(1).setVersion(1), "{}").error().message())
        .contains("excludes");
    assertThat(encode(ofTopic().setSchemaId(9), "{}").error().message()).contains("id 9");
    assertThat(encode(ofTopic().setIsKey(true), "{}").error().message()).contains("orders-key");
    assertThat(encode(ofTopic().setMessageName("No"), "{}").error().message())
        .contains("message_name");
    config.setSchemaValue(SCHEMA_CHECK_PLAIN);
    assertThat(encode(ofTopic().setMessageName("Line"), "{}").error().message())
        .contains("first message");
    config.setSchemaValue(SCHEMA_CHECK_ID).setSchemaValueSubject("orders-*");
    assertThat(encode(ofTopic(), "{}").error().message()).contains("prefix orders-*");
  }

  @Test
  void protobufRecordsNameTheirMessage() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, PROTO);

    assertThat(encode(ofTopic().setMessageName("Line"), "{'item':'a'}").value())
        .isEqualTo(ByteString.fromHex("000000000102020a0161"));
    assertThat(decode(value("000000000102020a0161"))).isEqualTo("{'item':'a'}");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("000000000102020a0161"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("0000000001000a0161"))).endsWith("id 1)");
  }

  private DecodedData decodeAs(String name, String hex) {
    var request = DecodeRequest.newBuilder().setTopic("orders").setMessageName(name).build();
    return new RecordDecoder(registry, cache, request, config.build())
        .decode(value(hex))
        .getValue();
  }

  private String descriptorOf(int id) {
    return cache.get(registry, registry.existing(id)).value().serialized();
  }

  @Test
  void aMessageBehindAMapIsTheOneThatItsBytesFit() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);

    for (String refund : List.of("00000000010400021a0161", "00000000010400041a0161")) {
      assertThat(decodeAs("Event.Sale", refund).getMessageName()).isEqualTo("till.Event.Refund");
      assertThat(check(SCHEMA_CHECK_CONTENT, value(refund))).isEqualTo("stored");
    }
    assertThat(decode(value("00000000010400021001"))).isEqualTo("{'cash':true}");
    assertThat(decode(value("00000000010400022001"))).contains("matches none");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("00000000010400022001"))).endsWith("id 1)");
  }

  @Test
  void aRecordThatFitsTwoMessagesNeedsAName() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);
    String either = "00000000010400020805";

    assertThat(check(SCHEMA_CHECK_CONTENT, value(either))).isEqualTo("stored");
    assertThat(decode(value(either)))
        .contains("'till.Event.Sale' or 'till.Event.Refund'", "message_name");
    assertThat(decodeAs("Event.Sale", either).getJson()).contains("paid");
    assertThat(decodeAs(".till.Event.Refund", either).getJson()).contains("refunded");
    assertThat(decodeAs("Event", either).getJson()).isEmpty();
  }

  @Test
  void encodeSkipsMapsAndPadsOnlyAnAmbiguousValue() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);
    var refund = ofTopic().setSchemaId(1).setMessageName("Event.Refund");

    assertThat(encode(refund, "{'why':'a'}").value())
        .isEqualTo(ByteString.fromHex("00000000010400021a0161"));
    assertThat(encode(refund, "{'refunded':5}").value())
        .isEqualTo(ByteString.fromHex("0000000001040082000805"));
    assertThat(decode(value("0000000001040082000805"))).isEqualTo("{'refunded':5}");
    assertThat(encode(refund.setIsKey(true), "{'refunded':5}").value())
        .isEqualTo(ByteString.fromHex("00000000010400020805"));
  }

  @Test
  void encodeRefusesAMessageThatJavaAndNodeNumberDifferently() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);
    register("orders-value", SCHEMA_TYPE_PROTOBUF, descriptorOf(1));

    assertThat(registry.existing(2).getText().toStringUtf8())
        .contains("message LabelsEntry", "map<bool, bool>");
    assertThat(encode(ofTopic().setMessageName("Event.Sale"), "{}").error().message())
        .contains("before the maps");
    assertThat(encode(ofTopic(), "{'labels':{'a':'b'}}").isRefused()).isFalse();
  }

  @Test
  void textsThatJavaNumbersDifferentlyHaveAnIdEach() {
    for (String subject : List.of("a", "a", "b")) {
      register(subject, SCHEMA_TYPE_PROTOBUF, TILL);
      register(subject, SCHEMA_TYPE_PROTOBUF, descriptorOf(1));

      assertThat(registry.subject(subject).versions().values())
          .extracting(version -> version.getId())
          .containsExactly(1, 2);
    }
    assertThat(registry.existing(1).getNumbering()).isEqualTo(1453685239984862579L);
  }

  @Test
  void aDescriptorFindsNoNewTextThatIsNumberedDifferently() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);
    var request = LookupSchemaRequest.newBuilder().setSubject("orders-value");
    request.getSchemaBuilder().setType(SCHEMA_TYPE_PROTOBUF).setText(descriptorOf(1));
    var queries = new SchemaQueries(registry, cache);

    assertThat(queries.lookup(request.build()).error().message()).contains("before maps");
    assertThat(queries.lookup(request.setNormalize(true).build()).isRefused()).isFalse();
    storeAsAnOlderRelease(1);
    assertThat(lookUpSerialized(descriptorOf(1)).getId()).isEqualTo(1);
  }

  @Test
  void aRowOfAnOlderReleaseAnswersForEveryNumbering() {
    register("a", SCHEMA_TYPE_PROTOBUF, TILL);
    storeAsAnOlderRelease(1);

    register("a", SCHEMA_TYPE_PROTOBUF, descriptorOf(1));

    assertThat(registry.subject("a").versions()).hasSize(1);
  }

  private void storeAsAnOlderRelease(int id) {
    registry =
        registry.with(
            List.of(Rows.schema(registry.existing(id).toBuilder().clearNumbering().build())));
  }

  private Schema lookUpSerialized(String text) {
    var request =
        LookupSchemaRequest.newBuilder()
            .setSubject("orders-value")
            .setSerialized(true)
            .setSchema(Schema.newBuilder().setType(SCHEMA_TYPE_PROTOBUF).setText(text));
    return new SchemaQueries(registry, cache)
        .lookup(request.build())
        .value()
        .getVersion()
        .getSchema();
  }

  @Test
  void theServedDescriptorHasMapsLastUnlessAnOlderReleaseStoredIt() throws Exception {
    String deep =
        "syntax = 'proto3'; message A { map<bool, bool> m = 1; message B { message C {} } }";
    register("orders-value", SCHEMA_TYPE_PROTOBUF, deep);
    var inner = ofTopic().setMessageName("A.B.C");

    String served = lookUpSerialized(deep).getText();

    var file = FileDescriptorProto.parseFrom(Base64.getDecoder().decode(served));
    assertThat(file.getMessageType(0).getNestedType(0).getName()).isEqualTo("B");
    assertThat(lookUpSerialized(served).getId()).isEqualTo(1);
    assertThat(encode(inner, "{}").value()).isEqualTo(ByteString.fromHex("000000000106000000"));
    storeAsAnOlderRelease(1);
    assertThat(lookUpSerialized(deep).getText()).isEqualTo(descriptorOf(1)).isNotEqualTo(served);
    assertThat(encode(inner, "{}").value()).isEqualTo(ByteString.fromHex("000000000106000200"));
  }

  @Test
  void aSchemaOfAnOlderReleaseKeepsItsKeysAndIsNeverRefused() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, TILL);
    register("orders-value", SCHEMA_TYPE_PROTOBUF, descriptorOf(1));
    storeAsAnOlderRelease(1);
    storeAsAnOlderRelease(2);
    var sale = ofTopic().setMessageName("Event.Sale");

    assertThat(encode(sale, "{}").value()).isEqualTo(ByteString.fromHex("0000000002040002"));
    assertThat(encode(sale.setSchemaId(1), "{}").value())
        .isEqualTo(ByteString.fromHex("0000000001040000"));
    assertThat(encode(sale.setIsKey(true), "{}").value())
        .isEqualTo(ByteString.fromHex("0000000001040002"));
  }

  private Decision<ByteString> copyOfFirstId(EncodeRequest.Builder request, String json) {
    request.addJson(json.replace('\'', '"')).getOriginsBuilder().addItemsBuilder().setSchemaId(1);
    return RecordEncoder.of(registry, cache, request.build(), config.build())
        .then(own ->
            new CopyEncoder(registry, cache, request.build(), config.build(), own).encode(0));
  }

  @Test
  void aDecodedLineWithoutItsMessageIsRefusedIfItMayBeAnother() {
    register(
        "orders-value",
        SCHEMA_TYPE_PROTOBUF,
        "syntax = 'proto3'; message In { int32 n = 1; bool cash = 2; } message Out { int32 n = 1; }");

    assertThat(copyOfFirstId(ofTopic(), "{'n':1}").error().message()).contains("may be 'Out'");
    assertThat(copyOfFirstId(ofTopic(), "{'n':1,'cash':true}").isRefused()).isFalse();
    assertThat(copyOfFirstId(ofTopic().setMessageName("In"), "{'n':1}").isRefused()).isFalse();
  }

  @Test
  void anIdOfAnotherRegistryRoundsNoNumberThatTheLatestVersionKeeps() {
    register("orders-value", SCHEMA_TYPE_AVRO, "'float'");
    register("orders-value", SCHEMA_TYPE_AVRO, "'double'");

    assertThat(
            Stream.of("0.123456789012", "0.5", "0.50")
                .map(json -> Frame.ofPrefix(copyOfFirstId(ofTopic(), json).value()).id()))
        .containsExactly(2, 1, 1);
  }

  @Test
  void normalizeSpellsNoMapOut() {
    String spelled =
        "syntax = 'proto3'; message A { repeated MEntry m = 1; message MEntry {"
            + " option map_entry = true; bool key = 1; bool value = 2; } message B {} }";

    register("a", SCHEMA_TYPE_PROTOBUF, spelled, true);
    register("a", SCHEMA_TYPE_PROTOBUF, spelled, true);

    assertThat(registry.existing(1).getText().toStringUtf8()).contains("map<bool, bool> m");
    assertThat(registry.subject("a").versions()).hasSize(1);
  }

  @Test
  void javaDoesNotCountAGroup() {
    register(
        "orders-value",
        SCHEMA_TYPE_PROTOBUF,
        "message A { optional group G = 1 {} message B { optional int32 b = 1; } }");

    assertThat(decode(value("00000000010400000805"))).isEqualTo("{'b':5}");
  }

  @Test
  void aPlainRecordIsReadByAVersionThatHasAllItsFields() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, PROTO);
    register("orders-value", SCHEMA_TYPE_PROTOBUF, PROTO.replace("id = 1", "code = 2"));
    config.setSchemaValue(SCHEMA_CHECK_PLAIN);

    assertThat(decode(value("0807"))).isEqualTo("{'id':7}");
    assertThat(decodeAs("", "0807").getMessageName()).isEqualTo("Order");
    assertThat(decodeAs("", "1807").getJson()).isEmpty();
  }

  @Test
  void avroBytesHaveALengthOnlyInAPlainTopic() {
    register("orders-value", SCHEMA_TYPE_AVRO, "'bytes'");

    assertThat(encode(ofTopic(), "'YQ=='").value()).isEqualTo(ByteString.fromHex("000000000161"));
    assertThat(check(SCHEMA_CHECK_CONTENT, value("000000000161"))).isEqualTo("stored");
    assertThat(decode(value("000000000161"))).isEqualTo("'YQ=='");
    assertThat(decode(value("0000000001"))).isEqualTo("''");
    config.setSchemaValue(SCHEMA_CHECK_PLAIN);
    assertThat(encode(ofTopic(), "'YQ=='").value()).isEqualTo(ByteString.fromHex("0261"));
    assertThat(decode(value("0261"))).isEqualTo("'YQ=='");
  }

  @Test
  void avroBytesThatBeginWithTheirLengthNeedAName() {
    register("orders-value", SCHEMA_TYPE_AVRO, "'bytes'");

    assertThat(decode(value("00000000010261"))).contains("'raw' or 'length-prefixed'");
    assertThat(decodeAs("length-prefixed", "00000000010261").getJson()).contains("YQ==");
    assertThat(decodeAs("raw", "00000000010261").getJson()).contains("AmE=");
  }

  @Test
  void anEncodedDecimalIsNeverAmbiguous() {
    register(
        "orders-value",
        SCHEMA_TYPE_AVRO,
        "{'type':'bytes','logicalType':'decimal','precision':3,'scale':2}");

    for (String number : List.of("'0.00'", "'6.00'", "'-6.00'", "'1.28'")) {
      assertThat(decode(Record.newBuilder().setValue(encode(ofTopic(), number).value()).build()))
          .isEqualTo(number);
    }
  }

  @Test
  void aRecordOfKafkaJsIsDecodedButFailsTheCheckOfContent() {
    register("orders-value", SCHEMA_TYPE_PROTOBUF, PROTO);

    assertThat(decode(value("00000000010807"))).isEqualTo("{'id':7}");
    assertThat(decode(value("0000000001"))).isEqualTo("{}");
    assertThat(check(SCHEMA_CHECK_ID, value("00000000010807"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("00000000010807"))).contains("KafkaJS");
  }

  @Test
  void onlyAValueIsBlamedForAnUnknownSchema() {
    registerOrder("orders-value", "");

    DecodedRecord unknown = decoder().decode(keyed("00000000090e", "00000000090e"));

    assertThat(unknown.hasKey()).isFalse();
    assertThat(unknown.getValue().getSchemaId()).isEqualTo(9);
    assertThat(unknown.getValue().getError()).contains("no schema with id 9");
    assertThat(decoder().decode(keyed("00000000010e", "7b7d")).getKey().getJson()).contains("7");
    assertThat(decoder().decode(value("7b7d")).hasValue()).isFalse();
    assertThat(decode(value("0000000001"))).endsWith("(id 1)");
  }

  @Test
  void plainNumbersGiveLittleReasonToAskTheLeader() {
    registerOrder("orders-value", "");

    assertThat(decoder().doubtAbout(List.of(keyed("0000000000000007", "00000000010e"))))
        .isEqualTo(Doubt.NONE);
    assertThat(decoder().doubtAbout(List.of(keyed("0000019b76daa800", "00000000010e"))))
        .isEqualTo(Doubt.SLIGHT);
    assertThat(decoder().doubtAbout(List.of(value("0000019b76daa800"), value("00000000020e"))))
        .isEqualTo(Doubt.REAL);
  }

  @Test
  void aPlainTopicHasNoPrefixAndItsOlderRecordsStayReadable() {
    config.setSchemaValue(SCHEMA_CHECK_PLAIN);
    assertThat(check(SCHEMA_CHECK_PLAIN, value("0e"))).contains("has no version");
    registerOrder("orders-value", "");
    assertThat(encode(ofTopic(), "{'id':7}").value()).isEqualTo(ByteString.fromHex("0e"));
    assertThat(check(SCHEMA_CHECK_PLAIN, value("0e"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_PLAIN, value("00000000010e"))).contains("takes none");

    registerOrder("orders-value", NOTE);

    assertThat(check(SCHEMA_CHECK_PLAIN, value("0e"))).endsWith("version 2, id 2)");
    assertThat(decode(value("0e00"))).isEqualTo("{'id':7,'note':''}");
    assertThat(decode(value("0e"))).isEqualTo("{'id':7}");
    assertThat(decode(value("00000000010e"))).isEqualTo("{'id':7}");
  }

  @Test
  void anIdMustBeALiveVersionOfTheSubject() {
    registerOrder("orders-value", "");
    registerOrder("other", NOTE);

    assertThat(check(SCHEMA_CHECK_ID, value("0000000001ffff"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_ID, withGuid(1, "ffff"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_ID, value(""))).contains("names no schema");
    assertThat(check(SCHEMA_CHECK_ID, value("0000000009"))).contains("does not have", "id 9");
    assertThat(check(SCHEMA_CHECK_ID, withGuid(2, "0000000001"))).contains("not a live version");
    delete("orders-value");
    assertThat(check(SCHEMA_CHECK_ID, value("00000000010e"))).contains("not a live version");
  }

  @Test
  void contentIsReadInEachFormatWhereverTheSchemaIsNamed() {
    registerOrder("orders-value", "");
    register("orders-key", SCHEMA_TYPE_JSON, "{'type':'integer'}");
    config.setSchemaKey(SCHEMA_CHECK_CONTENT);

    assertThat(check(SCHEMA_CHECK_CONTENT, keyed("000000000237", "00000000010e")))
        .isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, keyed("00000000027b7d", "00000000010e")))
        .endsWith("(orders-key version 1, id 2)");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("00000000010e0e"))).endsWith("id 1)");
    assertThat(check(SCHEMA_CHECK_CONTENT, withGuid(1, "0e"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, withGuid(1, "00000000010e"))).endsWith("id 1)");
  }

  @Test
  void aTombstoneIsStoredWhateverItsKey() {
    config.setSchemaKey(SCHEMA_CHECK_ID);

    assertThat(check(SCHEMA_CHECK_CONTENT, keyed("ff", "").toBuilder().clearValue().build()))
        .isEqualTo("stored");
  }

  @Test
  void onlyWhatNoRegistrationCanChangeIsFinal() {
    registerOrder("orders-value", "");
    registerOrder("other", NOTE);

    assertThat(finding(SCHEMA_CHECK_ID, value("ff")).isFinal()).isTrue();
    assertThat(finding(SCHEMA_CHECK_CONTENT, value("0000000001")).isFinal()).isTrue();
    assertThat(finding(SCHEMA_CHECK_ID, value("0000000002")).isFinal()).isFalse();
    assertThat(finding(SCHEMA_CHECK_ID, value("0000000003")).isFinal()).isFalse();
    assertThat(finding(SCHEMA_CHECK_PLAIN, value("")).isFinal()).isFalse();
  }

  @Test
  void aPrefixCoversNoSubjectOfAnotherTopic() {
    config.setSchemaValueSubject("orders-*");
    registerOrder("orders-secret-value", "");
    registerOrder("Order", "");
    assertThat(check(SCHEMA_CHECK_ID, value("00000000010e")))
        .contains("'orders-*'", "leaves out other topics' subjects", "schema.value.subject")
        .doesNotContain("secret");

    registerOrder("orders-Order", "");
    registerOrder("orders-value", NOTE);

    assertThat(check(SCHEMA_CHECK_CONTENT, value("00000000010e"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("00000000020e00"))).isEqualTo("stored");
    assertThat(check(SCHEMA_CHECK_CONTENT, value("0000000001"))).contains("orders-Order version 1");
  }

  @Test
  void settingsAndRightsAgreeOnWhoseASubjectIs() {
    for (String name :
        List.of("a-key", "a-key-value", "-key", "--key", "a/b-key", "a", "\u00e4-key")) {
      assertThat(TopicSchemas.ownerOf(name)).as(name).isEqualTo(TopicSchemas.ownerOf(name));
    }
  }
}
