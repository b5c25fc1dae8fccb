// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.v1.Topic;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopiedConfigsTest {
  private static final long BATCH_BYTES = 1 << 20;

  @ParameterizedTest
  @CsvSource({
    "'', ALMADIA, false, 0",
    "'', KAFKA, true, 0",
    "compaction: COMPACTION_ON, ALMADIA, true, 0",
    "compaction: COMPACTION_ON compaction_min_age_ms: 0, ALMADIA, true, 0",
    "compaction: COMPACTION_ON compaction_max_age_ms: 1000, ALMADIA, true, 0",
    "compaction: COMPACTION_ON compaction_min_age_ms: 0 compaction_max_age_ms: 1000, ALMADIA, true, 1"
  })
  void aPolicyCompactsUnlessTheSourceShowsThatItIsOnlyALabel(
      String config, MirrorSource.Kind kind, boolean compacts, int warnings) throws Exception {
    Topic original =
        TextFormat.parse(
            "labels { key: 'kafka.cleanup.policy' value: 'compact' } config {" + config + "}",
            Topic.class);
    var described =
        new TopicConfigMapping(BATCH_BYTES, false)
            .describe(original).stream()
                .map(row ->
                    new DescribeConfigsResourceResult()
                        .setName(row.name())
                        .setValue(row.value())
                        .setConfigSource(row.source().id()))
                .toList();

    var configs = CopiedConfigs.of(described, BATCH_BYTES, kind);
    Topic copy = CopiedConfigs.apply(Topic.getDefaultInstance(), configs.values(), BATCH_BYTES);

    assertThat(TopicCompaction.isOn(copy.getConfig())).isEqualTo(compacts);
    assertThat(configs.differences()).hasSize(warnings);
    assertThat(CopiedConfigs.apply(copy, configs.values(), BATCH_BYTES)).isEqualTo(copy);
  }
}
