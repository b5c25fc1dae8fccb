// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SubjectConfig;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MirroredRegistryTest {
  private static final String ORDERS = "orders-value";
  private static final MirrorScope STANDBY = new MirrorScope(Set.of("orders"), Set.of(), List.of());
  private static final MirrorScope BUSY =
      new MirrorScope(Set.of("orders"), Set.of("local"), List.of());
  private static final Registry FIRST = add(Registry.EMPTY, ORDERS, schema(1, "first"));

  private static StoredSchema.Builder schema(int id, String text) {
    return StoredSchema.newBuilder()
        .setId(id)
        .setText(ByteString.copyFromUtf8(text))
        .setIdentity(ByteString.copyFromUtf8("%32s".formatted(text)))
        .setGuid(ByteString.copyFromUtf8("%16s".formatted(text)));
  }

  private static StoredVersion version(int id, boolean isDeleted) {
    return StoredVersion.newBuilder().setId(id).setDeleted(isDeleted).build();
  }

  private static Record config(String subject, boolean normalizes) {
    return Rows.config(
        SubjectConfig.newBuilder().setSubject(subject).setNormalize(normalizes).build());
  }

  private static Registry with(Registry registry, Record... rows) {
    return registry.with(List.of(rows));
  }

  private static Registry add(Registry registry, String subject, StoredSchema.Builder schema) {
    int number = Registrations.nextNumber(registry.subject(subject));
    return with(
        registry,
        Rows.schema(schema.build()),
        Rows.version(subject, number, version(schema.getId(), false)));
  }

  private static Registry follow(Registry before, Registry source, MirrorScope scope) {
    Registry own = before;
    for (int change = 0; change < 4; change++) {
      own = own.with(MirroredRegistry.nextRows(own, source, scope));
    }
    assertThat(MirroredRegistry.nextRows(own, source, scope)).isEmpty();
    return own;
  }

  private static void assertBecomesEqual(Registry before, Registry source) {
    Registry own = follow(before, source, STANDBY);
    assertThat(own.records()).containsExactlyElementsOf(source.records());
    assertThat(new RegistryGaps(own, source, STANDBY).find()).isEmpty();
  }

  @Test
  void rowsArriveAsTheyAreStored() {
    var odd = schema(7, "odd").setNumbering(42).setMetadataJson("{\"tags\":7}");

    assertBecomesEqual(
        Registry.EMPTY, with(add(FIRST, "shared", odd), config("", true), Rows.maxId(9)));
  }

  @Test
  void softDeletesAndChangedSettingsFollow() {
    assertBecomesEqual(
        with(FIRST, config("", true), config(ORDERS, true)),
        with(FIRST, config("", false), Rows.version(ORDERS, 1, version(1, true))));
  }

  @Test
  void aPermanentDeleteFollowsAndFreesItsVersionNumber() {
    Registry deleted = with(Registry.EMPTY, Rows.retired(FIRST.existing(1)));

    assertBecomesEqual(FIRST, add(deleted, ORDERS, schema(2, "second")));
    assertBecomesEqual(deleted, FIRST);
  }

  @Test
  void anEmptySourceRemovesNothing() {
    assertThat(MirroredRegistry.nextRows(FIRST, Registry.EMPTY, STANDBY)).isEmpty();
  }

  @Test
  void aVersionThatTheSourceNeverSawGivesUpItsNumberAndStaysReadable() {
    var reference = SchemaReference.newBuilder().setSubject(ORDERS).setVersion(2);
    Registry before =
        add(
            add(FIRST, ORDERS, schema(2, "unseen")),
            "user",
            schema(3, "user").addReferenceIds(2).addReferences(reference));
    Registry source = add(FIRST, ORDERS, schema(200_000, "after failover"));

    Registry own = follow(before, source, STANDBY);

    assertThat(own.versionsOf(ORDERS).values())
        .containsExactly(version(1, false), version(200_000, false), version(2, true));
    assertThat(own.schema(2)).isEqualTo(before.schema(2));
    assertThat(own.existing(3).getReferences(0).getVersion()).isEqualTo(3);
    assertThat(new RegistryGaps(own, source, STANDBY).find())
        .extracting(MirrorGap::getKind)
        .containsExactly(MIRROR_GAP_KIND_LEFT_OUT);
    assertBecomesEqual(source, own);
  }

  @Test
  void theSourcesVersionIsTheLatestEvenIfItNeverSawSeveral() {
    Registry before = add(add(FIRST, ORDERS, schema(2, "unseen")), ORDERS, schema(3, "unseen too"));
    Registry source = add(FIRST, ORDERS, schema(200_000, "after failover"));

    assertThat(follow(before, source, STANDBY).versionsOf(ORDERS).values())
        .containsExactly(
            version(1, false), version(200_000, false), version(3, true), version(2, true));
  }

  @Test
  void aTakenIdKeepsItsSchemaAndBlocksTheTopicThatUsesIt() {
    Registry live = add(Registry.EMPTY, "local-value", schema(1, "other"));

    for (Registry own : List.of(live, with(Registry.EMPTY, Rows.retired(live.existing(1))))) {
      assertThat(MirroredRegistry.nextRows(own, FIRST, BUSY)).isEmpty();
      assertThat(new RegistryGaps(own, FIRST, BUSY).find())
          .extracting(MirrorGap::getKind, MirrorGap::getTopic)
          .containsExactly(
              tuple(MIRROR_GAP_KIND_BLOCKED, "orders"), tuple(MIRROR_GAP_KIND_LEFT_OUT, ""));
    }
  }

  @Test
  void aClusterWithItsOwnTopicsKeepsTheirSubjectsAndItsGlobalSettings() {
    Registry source = with(add(FIRST, "local-value", schema(2, "theirs")), config("", true));

    Registry own = follow(Registry.EMPTY, source, BUSY);

    assertThat(own.subjectNames()).containsExactly(ORDERS);
    assertThat(own.configs()).isEmpty();
    assertThat(new RegistryGaps(own, source, BUSY).find().toString())
        .contains("local-value", "settings of the registry");
  }

  private static MirrorScope borrowing(String topic, String subject) {
    var rule = new PartRule(topic, Part.VALUE, SchemaCheck.SCHEMA_CHECK_PLAIN, subject);
    return new MirrorScope(BUSY.mirrored(), BUSY.others(), List.of(rule));
  }

  @Test
  void noDeleteFollowsInASubjectThatALocalTopicMayUse() {
    Registry shared = add(Registry.EMPTY, "shared", schema(1, "first"));
    Registry softly = with(shared, Rows.version("shared", 1, version(1, true)));
    Registry permanently = with(Registry.EMPTY, Rows.retired(FIRST.existing(1)));

    assertThat(MirroredRegistry.nextRows(shared, softly, BUSY)).isEmpty();
    assertThat(MirroredRegistry.nextRows(FIRST, permanently, borrowing("local", ORDERS))).isEmpty();
  }

  @Test
  void aSubjectThatOnlyALocalTopicNamesGetsNoVersion() {
    Registry own = add(Registry.EMPTY, "shared", schema(1, "first"));
    Registry source = add(own, "shared", schema(2, "second"));

    assertThat(follow(own, source, borrowing("local", "shared")).versionsOf("shared")).hasSize(1);
  }

  @Test
  void aTakenIdBlocksATopicThatBorrowsItsSubject() {
    Registry source = add(Registry.EMPTY, "common-value", schema(1, "other"));

    assertThat(new RegistryGaps(FIRST, source, borrowing("orders", "common-value")).find())
        .extracting(MirrorGap::getKind, MirrorGap::getTopic)
        .contains(tuple(MIRROR_GAP_KIND_BLOCKED, "orders"));
  }

  @Test
  void onlyTheFirstIdOfASeriesLeavesAMargin() {
    IdSeries series = new IdSeries(-5);
    int id = series.nextId(FIRST);
    Registry after = add(FIRST, ORDERS, schema(id, "own").setSeries(series.hash()));

    assertThat(id).isGreaterThan(100_001).isNotEqualTo(new IdSeries(77).nextId(FIRST));
    assertThat(series.nextId(after)).isEqualTo(id + 1);
    assertThat(series.nextId(with(after, Rows.retired(after.existing(id))))).isEqualTo(id + 1);
    assertThat(new IdSeries(77).nextId(after)).isGreaterThan(id + 100_000);
    assertThat(IdSeries.NONE.nextId(after)).isEqualTo(id + 1);
    assertThat(series.nextId(with(FIRST, Rows.maxId(Integer.MAX_VALUE - 1))))
        .isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void anExportHidesSubjectsAndRepeatsRowsOnlyAfterAChange() {
    LogState state = LogState.NO_TOPIC.with(Rows.page(FIRST.records().iterator()), 1, 3);
    ExportSchemasResponse page =
        new Exports(ExportSchemasRequest.getDefaultInstance(), String::isEmpty).page(state);
    var again = ExportSchemasRequest.newBuilder().setEtag(page.getEtag()).setHasAll(true).build();

    assertThat(page.getHiddenSubjects()).isEqualTo(1);
    assertThat(Registry.EMPTY.with(page.getRowsList()).subjectNames()).isEmpty();
    assertThat(new Exports(again, String::isEmpty).page(state).getRowsList()).isEmpty();
    assertThat(new Exports(again, subject -> true).page(state).getRowsList())
        .containsExactlyElementsOf(FIRST.records());
  }
}
