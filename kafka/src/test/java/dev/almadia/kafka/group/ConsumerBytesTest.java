// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.KafkaPartitions;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConsumerBytesTest {
  private final ConsumerBytes bytes = new ConsumerBytes();

  @Test
  void readsWhatKafkaWrites() {
    assertThat(bytes.topicsOf(ConsumerBytes.subscription(List.of("a", "b"))))
        .containsExactly("a", "b");
    assertThat(bytes.partitionsOf(ConsumerBytes.assignment(Map.of("a", List.of(3, 1)))))
        .containsExactly(
            KafkaPartitions.newBuilder().setTopic("a").addPartitions(3).addPartitions(1).build());
  }

  @Test
  void unreadableBytesNameNoTopics() {
    for (String hex :
        List.of("", "0000ffffffff", "00007fffffff", "000000000001ffff", "000000000001000261")) {
      assertThat(bytes.topicsOf(HexFormat.of().parseHex(hex))).isEmpty();
      assertThat(bytes.partitionsOf(HexFormat.of().parseHex(hex))).isEmpty();
    }
  }

  @Test
  @Tag("integration")
  void allAssignmentsOfARequestShareOneLimit() {
    int topics = 200_000;
    byte[] repeated = ByteBuffer.allocate(10 + 6 * topics).putInt(Short.BYTES, topics).array();

    assertThat(bytes.partitionsOf(repeated)).hasSize(topics);
    assertThat(bytes.partitionsOf(repeated)).isEmpty();
  }
}
