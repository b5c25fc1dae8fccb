// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Decision;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SettingsAndDeletesTest {
  private final ParsedSchemas cache = new ParsedSchemas(1 << 20);
  private Registry registry = Registry.EMPTY;

  private <T> Decision<T> apply(Decision<Change<T>> decision) {
    return decision.map(change -> {
      registry = registry.with(change.records());
      return change.result();
    });
  }

  private void configure(SubjectConfig.Builder config) {
    apply(
            SubjectConfigs.update(
                registry, UpdateSubjectConfigRequest.newBuilder().setConfig(config).build()))
        .require();
  }

  private Decision<?> register(String subject, String field, String reserved) {
    var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
    request
        .getSchemaBuilder()
        .setType(SchemaType.SCHEMA_TYPE_PROTOBUF)
        .setText("syntax = 'proto3'; message A {} message B { int32 " + field + " = 1; }")
        .setMetadataJson(
            reserved.isEmpty()
                ? ""
                : "{\"properties\":{\"confluent:reserved\":\"" + reserved + "\"}}");
    return apply(
        new Registrations(registry, cache, request.build()).register(7, SubjectUse.ORDINARY));
  }

  /** The warnings for a subject that these topics use. The caller may not describe 'hidden'. */
  private List<String> warningsOfDelete(String subject, SchemaCheck check, String... topics) {
    register(subject, "n", "").require();
    var request = DeleteSchemaRequest.newBuilder().setSubject(subject);
    apply(new Deletes(registry, request.build()).delete(Stream.of(), topic -> true)).require();
    var rules = Stream.of(topics).map(topic -> new PartRule(topic, Part.VALUE, check, subject));
    var delete = new Deletes(registry, request.setPermanent(true).build());
    return apply(delete.delete(rules, topic -> !topic.equals("hidden"))).value().getWarningsList();
  }

  @Test
  void everyFieldIsASettingWithADefault() {
    assertThat(SubjectSetting.values())
        .hasSize(SubjectConfig.getDescriptor().getFields().size() - 1)
        .allMatch(setting -> setting.isIn(SubjectSetting.DEFAULTS));
  }

  @Test
  void aSubjectsFalseBeatsTheGlobalTrueAlsoAfterARestore() {
    configure(SubjectConfig.newBuilder().setNormalize(true));
    configure(SubjectConfig.newBuilder().setSubject("own").setNormalize(false));
    var copy = new RegistryCopy(RegistryCopy.Purpose.RESTORE, false);
    Registry restored =
        Registry.EMPTY.with(
            copy.add(Registry.EMPTY, Lists.newArrayList(RegistryCopy.rowsOf(registry))).records());

    assertThat(SubjectConfigs.effective(restored, "own").getNormalize()).isFalse();
    assertThat(SubjectConfigs.effective(restored, "other").getNormalize()).isTrue();
  }

  @Test
  void validateFieldsKeepsReservedNamesAtAnyLevel() {
    register("lax", "old", "old").require();
    configure(
        SubjectConfig.newBuilder()
            .setValidateFields(true)
            .setCompatibility(Compatibility.COMPATIBILITY_NONE));

    assertThat(register("s", "old", "old").error().message()).contains("'old' is reserved");
    register("s", "n", "gone, old").require();
    assertThat(register("s", "old", "").error().message()).contains("'old' is reserved");
    assertThat(register("s", "m", "old").error().message()).contains("must keep 'gone'");
    register("s", "m", "").require();
  }

  @Test
  void aWarningNamesOnlyTopicsThatTheCallerMayDescribe() {
    assertThat(warningsOfDelete("t-value", SchemaCheck.SCHEMA_CHECK_OFF, "hidden", "t").get(0))
        .startsWith("topic 't' may still hold records of schema id 1,");
    assertThat(warningsOfDelete("t-value", SchemaCheck.SCHEMA_CHECK_ID, "hidden").get(0))
        .startsWith("a topic may");
    assertThat(warningsOfDelete("t-value", SchemaCheck.SCHEMA_CHECK_ID)).isEmpty();
  }

  @Test
  void anIdThatStaysHelpsAllButPlainRecords() {
    register("other", "n", "").require();
    assertThat(warningsOfDelete("t-value", SchemaCheck.SCHEMA_CHECK_ID, "t")).isEmpty();
    assertThat(warningsOfDelete("t-value", SchemaCheck.SCHEMA_CHECK_PLAIN, "t")).hasSize(1);
  }
}
