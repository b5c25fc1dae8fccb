// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicSchemasTest {

  private static TopicConfig config(SchemaCheck check, String subject) {
    return TopicConfig.newBuilder().setSchemaKey(check).setSchemaKeySubject(subject).build();
  }

  @Test
  void offIsStoredAsNoSetting() {
    TopicConfig off = config(SchemaCheck.SCHEMA_CHECK_OFF, "");

    assertThat(TopicConfigs.check(off).isRefused()).isFalse();
    assertThat(TopicConfigs.withDefaults(off))
        .isEqualTo(TopicConfigs.withDefaults(TopicConfig.getDefaultInstance()));
  }

  @Test
  void malformedSettingsAreRefused() {
    for (TopicConfig config :
        List.of(
            config(SchemaCheck.SCHEMA_CHECK_ID, "a*-key"),
            config(SchemaCheck.SCHEMA_CHECK_ID, "a\n"),
            config(SchemaCheck.SCHEMA_CHECK_ID, "a".repeat(1_001)),
            config(SchemaCheck.SCHEMA_CHECK_PLAIN, "a*"),
            TopicConfig.newBuilder().setSchemaKeyValue(9).build())) {
      assertThat(TopicConfigs.check(config).error().message()).contains("schema_key");
    }
  }
}
