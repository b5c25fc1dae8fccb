// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_JSON;
import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which id a request gets. The texts have single quotes in place of double ones. */
class SchemaIdsTest {
  private static final Schema STRING = avro("'string'");
  private static final Schema BYTES = avro("'bytes'");
  private static final Schema COIN = avro("{'type':'fixed','name':'Coin','size':1}");
  private static final Schema INLINED = avro("[" + COIN.getText() + "]");
  private static final Schema REFERRING = referring(avro("['Coin']"), "Coin");
  private static final String OWNER = "{'properties':{'owner':'a'}}";

  private final RegisterSchemaRequest.Builder request =
      RegisterSchemaRequest.newBuilder().setSubject("s");
  private final ParsedSchemas cache = new ParsedSchemas(1 << 20);
  private Registry registry = Registry.EMPTY;

  private static Schema avro(String text) {
    return Schema.newBuilder().setText(text.replace('\'', '"')).build();
  }

  private static Schema json(String text) {
    return avro(text).toBuilder().setType(SCHEMA_TYPE_JSON).build();
  }

  private static Schema proto(String text) {
    return avro("syntax = 'proto3'; " + text).toBuilder().setType(SCHEMA_TYPE_PROTOBUF).build();
  }

  private static Schema referring(Schema schema, String name) {
    return schema.toBuilder()
        .addReferences(SchemaReference.newBuilder().setName(name).setSubject("used").setVersion(1))
        .build();
  }

  private static Schema with(Schema schema, String metadata) {
    return schema.toBuilder().setMetadataJson(metadata.replace('\'', '"')).build();
  }

  private static Schema ruled(String rules) {
    return STRING.toBuilder().setRuleSetJson(rules.replace('\'', '"')).build();
  }

  /**
   * Adds versions with the next ids and without checks, as an import or release 0.4.0 left them.
   */
  private void store(String subject, Schema... schemas) {
    for (Schema schema : schemas) {
      int id = registry.totals().maxId() + 1;
      StoredSchema row = Candidate.existing(registry, cache, schema).value().stored();
      registry =
          registry.with(
              List.of(
                  Rows.schema(
                      row.toBuilder().setId(id).setGuid(Identities.newGuid(registry, row)).build()),
                  Rows.version(
                      subject,
                      Registrations.nextNumber(registry.subject(subject)),
                      StoredVersion.newBuilder().setId(id).build())));
    }
  }

  private void configure(SubjectConfig.Builder config) {
    registry = registry.with(List.of(Rows.config(config.build())));
  }

  private Decision<RegisterSchemaResponse> register(Schema schema) {
    return new Registrations(registry, cache, request.setSchema(schema).build())
        .register(7, SubjectUse.ORDINARY)
        .map(change -> {
          registry = registry.with(change.records());
          return change.result();
        });
  }

  private SchemaVersion version(Schema schema) {
    return register(schema).value().getVersion();
  }

  /** The id of each registration, which a look-up must find too. */
  private List<Integer> ids(Schema... schemas) {
    return List.of(schemas).stream()
        .map(schema -> {
          SchemaVersion version = version(schema);
          var lookup =
              LookupSchemaRequest.newBuilder()
                  .setSubject(request.getSubject())
                  .setSchema(schema)
                  .setNormalize(request.getNormalize());
          assertThat(new SchemaQueries(registry, cache).lookup(lookup.build()).value().getVersion())
              .isEqualTo(version);
          return version.getSchema().getId();
        })
        .toList();
  }

  private Schema descriptorOf(Schema schema) {
    return schema.toBuilder()
        .setText(Candidate.existing(registry, cache, schema).value().parsed().serialized())
        .build();
  }

  @Test
  void inlinedReferencesFindTheirVersionAlsoInModeReadonly() {
    store("used", COIN);
    store("s", REFERRING, with(INLINED, OWNER));
    configure(SubjectConfig.newBuilder().setMode(SubjectMode.SUBJECT_MODE_READONLY));
    assertThat(ids(INLINED)).containsExactly(2);
  }

  @Test
  void aSchemaThatGainsReferencesOrFileOptionsIsNew() {
    store("used", COIN);
    assertThat(ids(INLINED, REFERRING, INLINED)).containsExactly(2, 3, 2);
    request.setSubject("p");
    assertThat(ids(proto("message A {}"), proto("option java_package = 'a'; message A {}")))
        .containsExactly(4, 5);
  }

  @Test
  void aSerializerMayLeaveOutTheReferenceToABuiltInFile() {
    Schema schema =
        proto("import 'google/protobuf/empty.proto'; message A { google.protobuf.Empty e = 1; }");
    store("used", proto("package google.protobuf; message Empty {}"));
    store("s", referring(schema, "google/protobuf/empty.proto"));
    assertThat(ids(schema)).containsExactly(2);
  }

  @Test
  void aTextKeepsTheIdThatAnOlderReleaseCreatedForIt() {
    Schema padded = with(STRING, "{'properties':{'owner':'a'},'tags':{}}");
    store("used", COIN);
    store(
        "s", REFERRING, with(REFERRING, OWNER), with(INLINED, OWNER), with(STRING, OWNER), padded);
    assertThat(ids(REFERRING, INLINED, with(STRING, OWNER), padded)).containsExactly(2, 4, 5, 6);
  }

  @Test
  void importedTwinsKeepTheirIdsWhateverPrintsThem() {
    Schema first = proto("enum E { Z = 0; } message A { int32 a = 1; E b = 2; }");
    store("s", avro("{'type':'int','a':1,'b':2}"), avro("{'type':'int','b':2,'a':1}"));
    store("s", json("{'é':1,'b':2}"), json("{'b':2,'é':1}"));
    store("s", first, proto("enum E { Z = 0; } message A { E b = 2; int32 a = 1; }"));
    assertThat(
            ids(
                avro("{'a':1, 'b':2, 'type':'int'}"),
                json("{'\\u00e9': 1, 'b': 2}"),
                descriptorOf(first),
                proto("message A { /* } */ int32 a=1; E b=2; } enum E { Z=0; }")))
        .containsExactly(1, 3, 5, 5);
  }

  @Test
  void aDescriptorFindsTheTwinWithFullNames() {
    Schema written = proto("package p; message A { A a = 1; }");
    store("s", proto("package p; message A { .p.A a = 1; }"), written);
    assertThat(ids(descriptorOf(written), written)).containsExactly(1, 2);
  }

  @Test
  void anotherSubjectGetsTheIdOfItsTwin() {
    String large = "'a':'" + "x\\n".repeat(50_000) + "'";
    store("other", json("{" + large + ",'b':2}"), json("{'b':2," + large + "}"));
    assertThat(ids(json("{'b': 2, " + large + "}"))).containsExactly(2);
  }

  @Test
  void normalizeFindsTheSortedTwin() {
    Schema[] unsorted = {
      avro("{'type':'int','b':2,'a':1}"),
      json("{'b':2,'a':1}"),
      proto("message A { bool b = 10; bool a = 9; }")
    };
    store(
        "s",
        avro("{'type':'int','a':1,'b':2}"),
        json("{'a':1,'b':2}"),
        proto("message A { bool a = 9; bool b = 10; }"));
    store("s", unsorted);
    request.setNormalize(true);
    assertThat(ids(unsorted)).containsExactly(1, 2, 3);
    request.setNormalize(false);
    assertThat(ids(unsorted)).containsExactly(4, 5, 6);
    configure(SubjectConfig.newBuilder().setNormalize(true));
    assertThat(ids(unsorted)).containsExactly(1, 2, 3);
  }

  @Test
  void normalizeFindsTheRespeltOptionsOfConnect() {
    String text = "message A { int32 a = 1 [(confluent.field_meta) = { params: %s }]; }";
    store("s", proto(text.formatted("{ key: 'connect.type', value: 'int16' }")));
    request.setNormalize(true);
    assertThat(
            ids(
                proto(text.formatted("[{ value: 'int16', key: 'connect.type' }]")),
                proto(text.formatted("[{ value: 'int8', key: 'connect.type' }]"))))
        .containsExactly(1, 2);
  }

  @Test
  void addedMetadataChangesNoIdOfASerializer() {
    store("other", json("{'a':1,'b':2}"));
    Schema sent = json("{'b':2,'a':1}");
    assertThat(ids(sent, with(sent, OWNER), sent)).containsExactly(1, 2, 1);
  }

  @Test
  void withoutAnExactMatchTheLatestMetadataDecides() {
    store("s", with(STRING, OWNER), with(STRING, "{'sensitive':['a']}"), with(BYTES, OWNER));
    assertThat(ids(STRING)).containsExactly(1);
  }

  @Test
  void emptyPartsDefaultsAndTheOrderOfSetsDoNotCount() {
    store("other", with(STRING, "{'sensitive':['b','a'],'tags':{}}"));
    assertThat(
            ids(
                STRING,
                with(STRING, "{'tags':{},'sensitive':[]}"),
                with(STRING, "{'sensitive':['a','b']}")))
        .containsExactly(2, 2, 1);
    assertThat(
            ids(
                ruled("{'domainRules':[{'name':'r','type':'CEL'}]}"),
                ruled(
                    "{'domainRules':[{'name':'r','type':'CEL','kind':'TRANSFORM','disabled':false}],'migrationRules':[]}"),
                ruled("{'domainRules':[{'name':'r','type':'CEL','disabled':true}]}")))
        .containsExactly(3, 3, 4);
  }

  @Test
  void aLaterVersionWithEmptyMetadataTakesNoIdOver() {
    store("s", STRING, with(STRING, "{'tags':{}}"), ruled("{}"));
    assertThat(ids(STRING, with(STRING, "{'tags':{}}"), ruled("{}"))).containsExactly(1, 2, 3);
  }

  @Test
  void aNewRuleGetsTheDefaultsThatClientsNeed() {
    Schema sent = ruled("{'domainRules':[{'name':'r','type':'ENCRYPT','disabled':'false'}]}");
    assertThat(ids(sent, sent)).containsExactly(1, 1);
    assertThat(registry.existing(1).getRuleSetJson().replace('"', '\''))
        .contains("'disabled':false,'kind':'TRANSFORM','mode':'WRITEREAD'");
  }

  @Test
  void aRequestWhoseRuleWasCompletedKeepsTheVersionThatInherited() {
    Schema.Builder rule = ruled("{'domainRules':[{'name':'r','type':'CEL'}]}").toBuilder();
    Schema sent = rule.mergeFrom(json("{'type':'string','title':'t'}")).build();
    Schema reordered = rule.mergeFrom(json("{'title':'t','type':'string'}")).build();
    assertThat(ids(with(json("{'type':'string'}"), OWNER), sent, with(reordered, "{}"), sent))
        .containsExactly(1, 2, 3, 2);
  }

  @Test
  void aStoredRuleThatClientsSkipCanBeCorrected() {
    Schema skipped = ruled("{'domainRules':[{'name':'r','type':'ENCRYPT'}]}");
    Schema whole =
        ruled(
            "{'domainRules':[{'name':'r','type':'ENCRYPT','kind':'TRANSFORM','mode':'WRITEREAD'}]}");
    store("s", skipped);
    assertThat(ids(whole, whole, skipped)).containsExactly(2, 2, 1);
    request.setSubject("other");
    assertThat(ids(whole)).containsExactly(2);
  }

  @Test
  void aServedDescriptorIsNotFoundWithOtherReferences() {
    store("used", proto("message U { int32 a = 1; }"), proto("message U { string b = 2; }"));
    String text = "import 'u'; message A { map<string, U> m = 1; message B {} }";
    SchemaVersion version = version(referring(proto(text), "u"));
    SchemaQueries queries = new SchemaQueries(registry, cache);
    var lookup =
        LookupSchemaRequest.newBuilder()
            .setSubject("s")
            .setSchema(queries.inFormat(version, true).value().getSchema());
    assertThat(queries.lookup(lookup.build()).isRefused()).isFalse();
    lookup.getSchemaBuilder().getReferencesBuilder(0).setVersion(2);
    assertThat(queries.lookup(lookup.build()).isRefused()).isTrue();
  }

  @Test
  void aRuleThatCannotRunIsRefusedUnlessItIsStored() {
    for (String rules :
        List.of(
            "{'domainRules':[{'name':'r'}]}",
            "{'domainRules':[{'type':'CEL'}]}",
            "{'encodingRules':[{'name':'r','type':'CEL','mode':'UPGRADE'}]}",
            "{'migrationRules':[{'name':'r','type':'CEL'}]}")) {
      assertThat(register(ruled(rules)).error().message()).contains("needs a name, a type");
      store("s", ruled(rules));
      assertThat(register(ruled(rules)).value().getCreated()).isFalse();
    }
  }

  @Test
  void aDeletedIdReturnsWithItsMalformedMetadata() {
    Schema typo = with(STRING, "{'tags':['PII']}");
    store("s", typo);
    registry =
        registry.with(List.of(Rows.version("s", 1, null), Rows.retired(registry.existing(1))));
    configure(SubjectConfig.newBuilder().setMode(SubjectMode.SUBJECT_MODE_IMPORT));
    assertThat(ids(typo.toBuilder().setId(1).build())).containsExactly(1);
  }

  @Test
  void emptyMetadataIsNotReplacedByInheritedOne() {
    assertThat(ids(with(STRING, OWNER), with(STRING, "{}"))).containsExactly(1, 2);
  }

  @Test
  void whatClientsCannotReadIsRefused() {
    store("s", STRING);
    for (Schema typo :
        List.of(
            with(STRING, "{'tags':['PII']}"),
            with(STRING, "{'tags':[]}"),
            with(STRING, "{'tags':{'f':'PII'}}"),
            with(STRING, "{'properties':{'a':{}}}"),
            with(STRING, "{'sensitive':[null]}"),
            ruled("{'domainRules':{}}"),
            ruled("{'enableAt':'HOME'}"),
            ruled("{'encodingRules':[{'mode':'write'}]}"))) {
      assertThat(register(typo).error().message()).contains("in place of");
      var foreign =
          SchemaVersion.newBuilder()
              .setSubject("t")
              .setVersion(1)
              .setSchema(typo.toBuilder().setId(9));
      assertThat(Imports.rowsOf(registry, cache, foreign.build(), false).error().message())
          .contains("in place of");
    }
  }

  @Test
  void storedMalformedMetadataIsFoundButNotInherited() {
    Schema typo = with(STRING, "{'tags':['PII']}");
    store("s", with(STRING, OWNER), typo);
    assertThat(ids(typo, STRING)).containsExactly(2, 1);
    RegisterSchemaResponse next = register(BYTES).value();
    assertThat(next.getVersion().getSchema().getMetadataJson())
        .contains("owner")
        .doesNotContain("PII");
    assertThat(next.getWarningsList()).anyMatch(warning -> warning.contains("not inherited"));
  }

  @Test
  void onlyAsLatestRollsBackAndItsRetryAddsNothing() {
    store("s", STRING, BYTES);
    request.setVersion(-1);
    assertThat(version(STRING).getVersion()).isEqualTo(1);
    request.setAsLatest(true);
    assertThat(List.of(version(STRING), version(STRING))).allMatch(one -> one.getVersion() == 3);
    request.setAsLatest(false);
    assertThat(ids(STRING)).containsExactly(1);
  }

  @Test
  void theVersionPropertyIsTheVersionsOwnNumber() {
    String number = "{\"properties\":{\"confluent:version\":\"%d\"}}";
    assertThat(
            ids(with(STRING, number.formatted(7)), BYTES, with(BYTES, number.formatted(3)), STRING))
        .containsExactly(1, 2, 3, 1);
    assertThat(List.of(1, 2, 3))
        .allMatch(id -> registry.existing(id).getMetadataJson().equals(number.formatted(id)));
  }

  @Test
  void validationYieldsToTheSettingAndToAnImportedVersion() {
    String text = "{'type':'record','name':'R','fields':[{'name':'f-1','type':'%s'}]}";
    Schema next = avro(text.formatted("long"));
    assertThat(register(next).isRefused()).isTrue();
    store("s", avro(text.formatted("int")));
    assertThat(ids(next)).containsExactly(2);
    request.setSubject("t");
    configure(SubjectConfig.newBuilder().setValidateNewSchemas(false));
    assertThat(ids(next)).containsExactly(2);
  }

  @Test
  void validateFieldsUsesInheritedMetadata() {
    String text = "{'type':'record','name':'R','fields':[%s]}";
    store("s", with(avro(text.formatted("")), "{'properties':{'confluent:reserved':'f'}}"));
    configure(SubjectConfig.newBuilder().setValidateFields(true));
    assertThat(
            register(avro(text.formatted("{'name':'f','type':'int','default':1}")))
                .error()
                .message())
        .contains("is reserved");
  }
}
