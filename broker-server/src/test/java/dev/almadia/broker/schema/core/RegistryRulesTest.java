// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.Compatibility.COMPATIBILITY_BACKWARD_TRANSITIVE;
import static dev.almadia.v1.Compatibility.COMPATIBILITY_FORWARD;
import static dev.almadia.v1.Compatibility.COMPATIBILITY_FULL;
import static dev.almadia.v1.Compatibility.COMPATIBILITY_NONE;
import static dev.almadia.v1.SubjectMode.SUBJECT_MODE_IMPORT;
import static dev.almadia.v1.SubjectMode.SUBJECT_MODE_READONLY;
import static dev.almadia.v1.SubjectMode.SUBJECT_MODE_READWRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ImportSchemasResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.LookupSchemaResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RegistryRulesTest {
  private static final Schema INT = avro("\"int\"");
  private static final Schema LONG = avro("\"long\"");
  private static final Schema STRING = avro("\"string\"");
  private static final Schema MONEY = avro("{\"type\":\"fixed\",\"name\":\"Money\",\"size\":8}");

  private final ParsedSchemas cache = new ParsedSchemas(ParsedSchemas.CACHE_BYTES);
  private final List<Record> log = new ArrayList<>();
  private Registry registry = Registry.EMPTY;
  private SubjectUse use = SubjectUse.ORDINARY;

  private static Schema avro(String text) {
    return Schema.newBuilder().setText(text).build();
  }

  private static Schema record(String name, String type) {
    return avro(
        "{\"type\":\"record\",\"name\":\"%s\",\"fields\":[{\"name\":\"f\",\"type\":%s}]}"
            .formatted(name, type));
  }

  private static Schema using(String name, String used, String subject, int version) {
    return record(name, '"' + used + '"').toBuilder()
        .addReferences(
            SchemaReference.newBuilder().setName(used).setSubject(subject).setVersion(version))
        .build();
  }

  private static SchemaVersion foreign(String subject, int version, int id, Schema schema) {
    return SchemaVersion.newBuilder()
        .setSubject(subject)
        .setVersion(version)
        .setSchema(schema.toBuilder().setId(id))
        .build();
  }

  private static String code(Decision<?> refused) {
    return refused.error().metadata().get(SchemaErrors.CODE);
  }

  private <T> Decision<T> apply(Decision<Change<T>> decision) {
    return decision.map(change -> {
      log.addAll(change.records());
      registry = registry.with(change.records());
      return change.result();
    });
  }

  private Decision<Change<RegisterSchemaResponse>> decide(String subject, Schema schema) {
    return new Registrations(
            registry,
            cache,
            RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema).build())
        .register(7, use);
  }

  private Decision<SchemaVersion> register(String subject, Schema schema) {
    return apply(decide(subject, schema)).map(RegisterSchemaResponse::getVersion);
  }

  private int id(String subject, Schema schema) {
    return register(subject, schema).value().getSchema().getId();
  }

  /** The version 0 is the whole subject. */
  private Decision<List<Integer>> delete(String subject, int version, boolean isPermanent) {
    var request = DeleteSchemaRequest.newBuilder().setSubject(subject).setPermanent(isPermanent);
    return apply(
            new Deletes(registry, (version == 0 ? request : request.setVersion(version)).build())
                .delete(Stream.of(), topic -> true))
        .map(DeleteSchemaResponse::getVersionsList);
  }

  private void remove(String subject) {
    delete(subject, 0, false).require();
    delete(subject, 0, true).require();
  }

  private Decision<?> configure(SubjectConfig.Builder config) {
    return apply(
        SubjectConfigs.update(
            registry, UpdateSubjectConfigRequest.newBuilder().setConfig(config).build()));
  }

  private Decision<?> level(String subject, Compatibility level) {
    return configure(SubjectConfig.newBuilder().setSubject(subject).setCompatibility(level));
  }

  private Decision<?> mode(String subject, SubjectMode mode) {
    return configure(SubjectConfig.newBuilder().setSubject(subject).setMode(mode));
  }

  private ImportSchemasResponse copy(SchemaVersion... versions) {
    return copy(ImportSchemasRequest.newBuilder().addAllVersions(List.of(versions)));
  }

  private ImportSchemasResponse copy(ImportSchemasRequest.Builder request) {
    return apply(Imports.copy(registry, cache, request.build())).value();
  }

  private Decision<SchemaVersion> get(GetSchemaRequest.Builder request) {
    return new SchemaQueries(registry, cache)
        .get(request.build())
        .map(GetSchemaResponse::getVersion);
  }

  private Decision<SchemaVersion> lookup(String subject, Schema schema) {
    return new SchemaQueries(registry, cache)
        .lookup(LookupSchemaRequest.newBuilder().setSubject(subject).setSchema(schema).build())
        .map(LookupSchemaResponse::getVersion);
  }

  /** Follows pages of one version, and returns "SUBJECT:VERSION". */
  private List<String> list(ListSchemasRequest.Builder request) {
    List<String> all = new ArrayList<>();
    do {
      ListSchemasResponse page =
          new SchemaListing(registry, cache, request.setPageSize(1).build())
              .page(name -> !name.equals("hidden"))
              .value();
      page.getVersionsList().forEach(one -> all.add(one.getSubject() + ":" + one.getVersion()));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return all;
  }

  @Test
  void equalSchemasShareOneIdAndOneGuidInAllSubjects() {
    Schema first = register("a", STRING).value().getSchema();
    assertThat(register("b", avro("{ \"type\": \"string\" }")).value().getSchema())
        .isEqualTo(first);
    assertThat(get(GetSchemaRequest.newBuilder().setGuid(first.getGuid())).value().getSchema())
        .isEqualTo(first);
    assertThat(id("c", INT)).isEqualTo(2);
  }

  @Test
  void identitiesNeverChange() {
    id("money", MONEY);
    Schema schema =
        using("Order", "Money", "money", 1).toBuilder()
            .setMetadataJson("{\"b\":1,\"a\":2}")
            .build();
    assertThat(register("s", schema).value().getSchema().getGuid())
        .isEqualTo("865e659f-db19-1ef2-78ca-65d8c56c0d9c");
  }

  @Test
  void aKnownSchemaKeepsItsVersionAfterNewerOnesAndInModeReadonly() {
    id("s", INT);
    id("s", LONG);
    mode("", SUBJECT_MODE_READONLY).require();
    assertThat(decide("s", INT).value().records()).isEmpty();
    assertThat(register("s", INT).value().getVersion()).isEqualTo(1);
    assertThat(
            List.of(
                register("s", avro("\"double\"")),
                delete("s", 1, false),
                level("s", COMPATIBILITY_NONE)))
        .extracting(RegistryRulesTest::code)
        .containsOnly("42205");
  }

  @Test
  void eachLevelComparesInItsDirection() {
    level("forward", COMPATIBILITY_FORWARD).require();
    level("full", COMPATIBILITY_FULL).require();
    List.of("backward", "forward", "full").forEach(subject -> id(subject, LONG));
    Schema wider = avro("\"double\"");
    assertThat(List.of(decide("backward", wider), decide("forward", INT)))
        .noneMatch(Decision::isRefused);
    assertThat(
            List.of(
                decide("backward", INT),
                decide("forward", wider),
                decide("full", INT),
                decide("full", wider)))
        .extracting(RegistryRulesTest::code)
        .containsOnly("40901");
  }

  @Test
  void onlyATransitiveLevelComparesWithOlderLiveVersions() {
    level("s", COMPATIBILITY_NONE).require();
    id("s", STRING);
    id("s", INT);
    level("s", Compatibility.COMPATIBILITY_BACKWARD).require();
    assertThat(decide("s", LONG).isRefused()).isFalse();
    level("s", COMPATIBILITY_BACKWARD_TRANSITIVE).require();
    assertThat(decide("s", LONG).error().message()).contains("version 1");
    delete("s", 1, false).require();
    assertThat(decide("s", LONG).isRefused()).isFalse();
  }

  @Test
  void anotherFormatIsIncompatible() {
    id("s", INT);
    Schema json = Schema.newBuilder().setType(SchemaType.SCHEMA_TYPE_JSON).setText("{}").build();
    assertThat(code(register("s", json))).isEqualTo("40901");
  }

  @Test
  void everySchemaIsCompatibleWithTheLatestOfAMissingSubject() {
    var request = CheckCompatibilityRequest.newBuilder().setSubject("s").setSchema(INT);
    assertThat(
            new Compatibilities(registry, cache, "s", use)
                .check(request.setVersion(-1).build())
                .value()
                .getCompatible())
        .isTrue();
    assertThat(
            code(
                new Compatibilities(registry, cache, "s", use)
                    .check(request.setVersion(1).build())))
        .isEqualTo("40401");
  }

  @Test
  void aSoftDeleteKeepsTheIdReadableAndTheNumberTaken() {
    int id = id("s", INT);
    assertThat(code(delete("s", 1, true))).isEqualTo("40407");
    assertThat(code(delete("s", 0, true))).isEqualTo("40405");
    delete("s", -1, false).require();
    assertThat(code(delete("s", 1, false))).isEqualTo("40406");
    assertThat(code(delete("s", 0, false))).isEqualTo("40404");
    assertThat(code(lookup("s", INT))).isEqualTo("40401");
    assertThat(get(GetSchemaRequest.newBuilder().setId(id)).isRefused()).isFalse();
    assertThat(register("s", STRING).value().getVersion()).isEqualTo(2);
  }

  @Test
  void anIdGoesWithItsLastVersionAndIsNeverGivenAgain() {
    int id = id("a", INT);
    id("b", INT);
    level("a", COMPATIBILITY_NONE).require();
    remove("a");
    assertThat(registry.config("a").getCompatibilityValue()).isZero();
    assertThat(registry.schema(id)).isNotNull();
    remove("b");
    assertThat(code(get(GetSchemaRequest.newBuilder().setId(id)))).isEqualTo("40403");
    assertThat(id("a", INT)).isGreaterThan(id);
  }

  @Test
  void aReferrerHoldsItsTargetUntilItIsDeletedInTheSameWay() {
    id("money", MONEY);
    assertThat(
            register("s", using("Order", "Money", "money", -1))
                .value()
                .getSchema()
                .getReferences(0)
                .getVersion())
        .isEqualTo(1);
    assertThat(code(delete("money", 0, false))).isEqualTo("42206");
    delete("s", 0, false).require();
    delete("money", 0, false).require();
    assertThat(code(delete("money", 1, true))).isEqualTo("42206");
    assertThat(code(register("t", using("Other", "Money", "money", 1)))).isEqualTo("42201");
    delete("s", 0, true).require();
    assertThat(delete("money", 0, true).value()).containsExactly(1);
  }

  @Test
  void aVersionNumberThatReturnsGivesItsReferrersANewIdentity() {
    id("money", MONEY);
    String guid = register("s", using("Order", "Money", "money", 1)).value().getSchema().getGuid();
    remove("s");
    remove("money");
    id("money", avro(MONEY.getText().replace("8", "4")));
    assertThat(register("s", using("Order", "Money", "money", 1)).value().getSchema().getGuid())
        .isNotEqualTo(guid);
  }

  @Test
  void aLookUpAlsoMatchesWithReferencesInlined() {
    id("money", MONEY);
    int id = id("s", using("Order", "Money", "money", 1));
    assertThat(lookup("s", record("Order", MONEY.getText())).value().getSchema().getId())
        .isEqualTo(id);
    assertThat(code(lookup("s", INT))).isEqualTo("40403");
  }

  @Test
  @Tag("integration")
  void aSchemaMayUseAThousandOthersAndNoMore() {
    id("s0", record("T0", "\"int\""));
    for (int i = 1; i <= SchemaLimits.REFERENCES; i++) {
      // The names are unused, so the chain adds no levels.
      Schema link =
          record("T" + i, "\"int\"").toBuilder()
              .addReferences(
                  SchemaReference.newBuilder()
                      .setName("T" + (i - 1))
                      .setSubject("s" + (i - 1))
                      .setVersion(1))
              .build();
      id("s" + i, link);
    }
    assertThat(
            new ParsedSchemas(1)
                .get(registry, registry.existing(registry.totals().maxId()))
                .isRefused())
        .isFalse();
    assertThat(register("s", using("Last", "T1000", "s1000", 1)).error().message())
        .contains("more than 1,000 schemas");
  }

  @Test
  void aNewVersionInheritsMetadataAndALookUpNeedsNone() {
    id(
        "s",
        INT.toBuilder()
            .setMetadataJson("{\"properties\":{\"major\":\"1\"},\"tags\":null}")
            .build());
    assertThat(register("s", LONG).value().getSchema().getMetadataJson())
        .isEqualTo("{\"properties\":{\"major\":\"1\"}}");
    assertThat(register("s", LONG).value().getVersion()).isEqualTo(2);
    assertThat(
            register(
                    "s",
                    LONG.toBuilder().setMetadataJson("{\"properties\":{\"major\":\"2\"}}").build())
                .value()
                .getVersion())
        .isEqualTo(3);
    assertThat(
            get(GetSchemaRequest.newBuilder().setSubject("s").putMetadataProperties("major", "1"))
                .value()
                .getVersion())
        .isEqualTo(2);
  }

  @Test
  void malformedInputIsRefusedWithItsCode() {
    assertThat(List.of("", ":.other:s", "a\nb", "é".repeat(501)))
        .extracting(name -> code(register(name, INT)))
        .containsOnly("42208");
    assertThat(List.of("[]", "{", "{\"a\":".repeat(200) + "1" + "}".repeat(200)))
        .extracting(json -> code(register("s", INT.toBuilder().setRuleSetJson(json).build())))
        .containsOnly("42201");
    assertThat(code(register("s", INT.toBuilder().setTypeValue(9).build()))).isEqualTo("42201");
    assertThat(code(configure(SubjectConfig.newBuilder().setCompatibilityValue(99))))
        .isEqualTo("42203");
  }

  @Test
  void onlyTheModeImportTakesIdsAndItOverwritesNone() {
    id("other", INT);
    assertThat(code(mode("other", SUBJECT_MODE_IMPORT))).isEqualTo("42205");
    Schema chosen = STRING.toBuilder().setId(50).build();
    assertThat(code(register("s", chosen))).isEqualTo("42205");
    mode("s", SUBJECT_MODE_IMPORT).require();
    assertThat(List.of(register("s", chosen), register("s", chosen)))
        .extracting(one -> one.value().getVersion())
        .containsOnly(1);
    assertThat(List.of(register("s", LONG), register("s", LONG.toBuilder().setId(1).build())))
        .extracting(RegistryRulesTest::code)
        .containsOnly("42205");
    mode("s", SUBJECT_MODE_READWRITE).require();
    assertThat(id("t", LONG)).isEqualTo(51);
  }

  @Test
  void anImportCanBeRepeatedAlsoInModeReadonlyAndFollowsSoftDeletes() {
    mode("", SUBJECT_MODE_READONLY).require();
    SchemaVersion first = foreign("s", 3, 10, INT);
    SchemaVersion twin = foreign("s", 5, 11, INT);
    assertThat(copy(first, twin).getCopiedVersions()).isEqualTo(2);
    assertThat(copy(first, twin).getKnownVersions()).isEqualTo(2);
    assertThat(registry.existing(10).getGuid()).isNotEqualTo(registry.existing(11).getGuid());
    copy(
        ImportSchemasRequest.newBuilder()
            .addVersions(first.toBuilder().setDeleted(true))
            .setMaxId(99));
    assertThat(list(ListSchemasRequest.newBuilder())).containsExactly("s:5");
    assertThat(registry.totals().maxId()).isEqualTo(99);
  }

  @Test
  void anImportWithAConflictNamesAllAndWritesNothing() {
    id("s", INT);
    int rows = log.size();
    assertThat(
            copy(
                    foreign("fine", 1, 5, LONG),
                    foreign("t", 1, 1, STRING),
                    foreign("s", 1, 6, STRING),
                    foreign(":.c:u", 1, 7, INT))
                .getConflictsList())
        .hasSize(3);
    assertThat(log).hasSize(rows);
  }

  @Test
  void anImportTakesADeletedIdForAnotherSchemaOnlyOnRequest() {
    id("s", INT);
    remove("s");
    assertThat(copy(foreign("t", 1, 1, STRING)).getConflicts(0)).contains("--reuse-deleted-ids");
    assertThat(
            copy(ImportSchemasRequest.newBuilder()
                    .addVersions(foreign("t", 1, 1, STRING))
                    .setReuseDeletedIds(true))
                .getCopiedVersions())
        .isEqualTo(1);
  }

  @Test
  void aDeletedSchemasGuidGoesToNoOtherSchema() {
    String guid = register("s", INT).value().getSchema().getGuid();
    remove("s");
    assertThat(code(get(GetSchemaRequest.newBuilder().setGuid(guid)))).isEqualTo("40403");
    assertThat(copy(foreign("t", 1, 9, STRING.toBuilder().setGuid(guid).build())).getConflicts(0))
        .contains("GUID");
    assertThat(register("s", INT).value().getSchema().getGuid()).isEqualTo(guid);
  }

  @Test
  void onlyImportsAndLookUpsTakeAWrongDefault() {
    Schema wrong = record("R", "\"int\",\"default\":\"x\"");
    assertThat(code(register("s", wrong))).isEqualTo("42201");
    copy(foreign("s", 1, 4, wrong));
    assertThat(List.of(lookup("s", wrong), register("s", wrong)))
        .extracting(one -> one.value().getSchema().getId())
        .containsOnly(4);
  }

  @Test
  void aListSelectsVersionsAcrossPages() {
    List.of("b", "a/x", "hidden", "gone")
        .forEach(subject -> List.of(INT, LONG).forEach(schema -> id(subject, schema)));
    delete("gone", 0, false).require();
    delete("b", 2, false).require();
    assertThat(list(ListSchemasRequest.newBuilder())).containsExactly("a/x:1", "a/x:2", "b:1");
    assertThat(list(ListSchemasRequest.newBuilder().setId(2).setIncludeDeleted(true)))
        .containsExactly("a/x:2", "b:2", "gone:2");
    assertThat(list(ListSchemasRequest.newBuilder().setLatestOnly(true).setIncludeDeleted(true)))
        .containsExactly("a/x:2", "b:1", "gone:2");
    assertThat(list(ListSchemasRequest.newBuilder().setLatestOnly(true).setDeletedOnly(true)))
        .containsExactly("gone:2");
    assertThat(list(ListSchemasRequest.newBuilder().setSubjectPrefix("b").setDeletedOnly(true)))
        .containsExactly("b:2");
  }

  @Test
  void aFullRegistryRefusesGrowthButTakesDeletes() {
    id("s", INT);
    assertThat(code(decide("s", LONG).value().within(registry, registry.totals().bytes())))
        .isEqualTo("42209");
    for (boolean isPermanent : List.of(false, true)) {
      DeleteSchemaRequest request =
          DeleteSchemaRequest.newBuilder().setSubject("s").setPermanent(isPermanent).build();
      apply(
              new Deletes(registry, request)
                  .delete(Stream.of(), topic -> true)
                  .value()
                  .within(registry, 1))
          .require();
    }
    assertThat(registry.subjectNames()).isEmpty();
  }

  @Test
  void aSubjectHasAtMostTenThousandVersions() {
    id("s", INT);
    StoredVersion same = StoredVersion.newBuilder().setId(1).build();
    registry =
        registry.with(
            IntStream.rangeClosed(2, Registrations.VERSIONS_MAX)
                .mapToObj(number -> Rows.version("s", number, same))
                .toList());
    assertThat(code(register("s", LONG))).isEqualTo("42209");
  }

  @Test
  @Tag("integration")
  void afterRandomChangesNoIdNamesTwoSchemasAndACompactedLogGivesTheSameRegistry() {
    checkRandomChanges(30);
  }

  @Test
  void afterRandomChangesNoIdNamesTwoSchemasAndACompactedLogGivesTheSameRegistryForAFewSeeds() {
    checkRandomChanges(3);
  }

  private void checkRandomChanges(int seeds) {
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed);
      registry = Registry.EMPTY;
      log.clear();
      level("", COMPATIBILITY_NONE).require();
      Map<Integer, ByteString> texts = new HashMap<>();
      for (int step = 0; step < 100; step++) {
        String subject = "s" + random.nextInt(4);
        Schema schema = record("R" + random.nextInt(8), "\"int\"");
        switch (random.nextInt(4)) {
          case 0 -> register(subject, schema);
          case 1 -> copy(foreign(subject, 1 + random.nextInt(5), 1 + random.nextInt(12), schema));
          default -> delete(subject, random.nextInt(5) - 1, random.nextBoolean());
        }
        registry
            .subjects()
            .flatMap(one -> one.versions().values().stream())
            .map(version -> registry.existing(version.getId()))
            .forEach(stored ->
                assertThat(texts.computeIfAbsent(stored.getId(), id -> stored.getText()))
                    .isEqualTo(stored.getText()));
      }
      Map<ByteString, Record> compacted = new LinkedHashMap<>();
      log.forEach(row -> compacted.put(row.getKey(), row));
      for (Iterable<Record> rows :
          List.of(
              compacted.values().stream().filter(Record::hasValue).toList(), registry.records())) {
        List<Record> all = new ArrayList<>();
        rows.forEach(all::add);
        Registry loaded = Registry.EMPTY.with(all);
        assertThat(loaded.records())
            .as("seed " + seed)
            .containsExactlyElementsOf(registry.records());
        assertThat(loaded.totals()).as("seed " + seed).isEqualTo(registry.totals());
      }
    }
  }

  @Test
  void theCacheDropsAReferenceOnlyAfterTheSchemaThatHoldsIt() {
    StoredSchema money = stored(id("money", MONEY));
    StoredSchema order = stored(id("s", using("Order", "Money", "money", 1)));
    ParsedSchemas small = new ParsedSchemas(1);
    small.get(registry, order).require();
    assertThat(small.cached(money)).isNotNull();
    StoredSchema other = stored(id("t", INT));
    small.get(registry, other).require();
    assertThat(List.of(money, order)).extracting(small::cached).containsOnlyNulls();
  }

  private List<String> warnings(String subject, Schema schema) {
    var request = CheckCompatibilityRequest.newBuilder().setSchema(schema).build();
    var checked = new Compatibilities(registry, cache, subject, use).check(request).value();
    List<String> warnings = apply(decide(subject, schema)).value().getWarningsList();
    assertThat(checked.getWarningsList()).isEqualTo(warnings);
    return warnings;
  }

  @Test
  void aFurtherSchemaForKeysGetsAWarning() {
    use = new SubjectUse(false, true);
    assertThat(warnings("s", INT)).isEmpty();
    assertThat(warnings("s", INT)).isEmpty();
    delete("s", 0, false).require();
    assertThat(warnings("s", INT)).isEmpty();
    assertThat(warnings("s", LONG)).singleElement().asString().contains("another partition");
    level("s", COMPATIBILITY_NONE).require();
    assertThat(warnings("s", STRING)).hasSize(1);
  }

  @Test
  void aPlainSubjectKeepsItsFirstMessageUnlessItsLevelIsNone() {
    use = new SubjectUse(true, false);
    id("s", proto("message A {}"));
    id("s", proto("message A {} message B {}"));
    Schema moved = proto("message B {} message A {}");
    assertThat(register("s", moved).error().message()).contains("plain", "Keep that message first");
    level("s", COMPATIBILITY_NONE).require();
    assertThat(warnings("s", moved)).singleElement().asString().contains("version 2 may be");
    assertThat(warnings("s", INT)).singleElement().asString().contains("another format");
  }

  @Test
  void plainRecordsOfASoftDeletedVersionCount() {
    use = new SubjectUse(true, false);
    id("s", INT);
    delete("s", 0, false).require();
    assertThat(register("s", STRING).error().message()).contains("delete it permanently");
    delete("s", 0, true).require();
    assertThat(warnings("s", STRING)).isEmpty();
  }

  private static Schema proto(String messages) {
    return Schema.newBuilder()
        .setType(SchemaType.SCHEMA_TYPE_PROTOBUF)
        .setText("syntax = 'proto3'; " + messages)
        .build();
  }

  @Test
  void aRefusedChangeNamesTheWayOut() {
    id("s", INT);
    id("a b", INT);
    assertThat(delete("s", 0, true).error().message()).endsWith("'almadia schemas delete s'");
    assertThat(delete("s", -1, true).error().message()).endsWith("delete s --version 1'");
    assertThat(delete("a b", 0, true).error().message()).endsWith("delete SUBJECT'");
    assertThat(copy(foreign("t", 1, 1, STRING)).getConflicts(0))
        .contains("softly and then permanently", "--reuse-deleted-ids");
  }

  private StoredSchema stored(int id) {
    return registry.existing(id);
  }
}
