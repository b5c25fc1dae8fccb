// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.v1.Topic;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicWarningsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          compaction: COMPACTION_ON                        | config.compaction      | unfinished jobs
          compaction: COMPACTION_ON                        | config                 | unfinished jobs
          compaction: COMPACTION_ON                        | partitions             | keeps its old value
          retention_bytes: 1                               | config.retention_bytes | aborted transactions
          dedup_window_ms: 1                               | config.dedup_window_ms | records of transactions
          dedup_window_ms: 1                               | partitions             | record id again
          dedup_window_ms: 1 schema_value: SCHEMA_CHECK_ID | config.schema_value    | refuse a resend
          mirrored_from {} schema_key: SCHEMA_CHECK_ID     | config.schema_key      | its mirror
          """)
  void aCombinationWarnsOnlyWhenItIsChanged(String config, String path, String warning)
      throws Exception {
    assertThat(warnings(config, path)).singleElement().asString().contains(warning);
    assertThat(warnings(config, "config.compaction_min_age_ms")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "compaction: COMPACTION_OFF retention_bytes: -1",
    "mirrored_from {} schema_key: SCHEMA_CHECK_OFF",
    "mirrored_from {promoted: true} schema_key: SCHEMA_CHECK_ID"
  })
  void aFeatureThatIsOffGivesNoWarning(String config) throws Exception {
    assertThat(warnings(config, "config")).isEmpty();
    assertThat(warnings(config, "partitions")).isEmpty();
  }

  private static List<String> warnings(String config, String path) throws Exception {
    Topic topic = TextFormat.parse("config {" + config + "}", Topic.class);
    return new TopicWarnings(topic, List.of(path)).all();
  }
}
