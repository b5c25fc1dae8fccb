// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PromotionGateTest {
  static final SourcePartition PARTITION = new SourcePartition("orders", "id", 0, "kafka:9092", 0);
  static final TopicImage TOPIC =
      new TopicImage(
          "orders",
          1,
          1,
          TopicConfig.newBuilder()
              .setMirroredFrom(MirrorOrigin.newBuilder().setRevision(1).setSourceUuid("id"))
              .build(),
          Map.of(),
          Images.with(Images.brokers(1), "orders", 1, 1).topic("orders").partitions(),
          1,
          1,
          0,
          "",
          List.of());

  private final PromotionGate gate = new PromotionGate();

  private String obstacleAt(long nowMs, long end) {
    return gate.obstacle(
        List.of(TOPIC),
        new Completeness.Facts(
            Map.of("orders", new SourceTopic("orders", "id", List.of(PARTITION))),
            Map.of(PARTITION, new SourceRange(0, end, end)),
            Map.of(),
            new MirrorReports(List.of()),
            null),
        nowMs);
  }

  @Test
  void theSourceMustStandStillForFiveSeconds() {
    assertThat(obstacleAt(0, 9)).contains("not been quiet");
    assertThat(obstacleAt(4_000, 10)).contains("still takes writes");
    assertThat(obstacleAt(8_999, 10)).contains("still takes writes");
    assertThat(obstacleAt(9_000, 10)).isNull();
  }
}
