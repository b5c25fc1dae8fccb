// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.RealCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("integration")
class FirstUseTest {
  @RegisterExtension
  static final RealCluster OPEN = new RealCluster().with("auto-create-partitions", "1");

  @RegisterExtension
  static final RealCluster SECURED =
      new RealCluster().secured().with("auto-create-partitions", "1");

  @Test
  void produceAndConsumeCreateTheirTopics() {
    OPEN.run("produce --topic written", "a").succeeds();
    OPEN.run("consume -g readers read --until-end", "").succeeds();

    assertThat(OPEN.run("consume written --from-beginning --until-end -f %v", "").succeeds().out())
        .isEqualTo("a");
    OPEN.run("topic describe read", "").succeeds();
  }

  @Test
  void aQueueGroupCreatesItsTopicsAndItsDeadLetterTopic() {
    OPEN.run("queues create workers --topic jobs --dead-letter jobs.dead", "").succeeds();

    OPEN.run("topic describe jobs", "").succeeds();
    OPEN.run("topic describe jobs.dead", "").succeeds();
  }

  @Test
  void noTopicIsCreatedWhileSecurityIsOn() {
    SECURED.run("produce written", "a").refuses(ExitCode.NOT_FOUND, "no topic 'written'");
  }

  @Test
  void theLagOfAGroupAtTheStartIsTheSizeOfATopicWithUnevenBatches() {
    for (int size : new int[] {500_000, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1}) {
      OPEN.run("produce uneven", "x".repeat(size)).succeeds();
    }
    OPEN.run("groups reset-offsets --group late --topic uneven --to-earliest --execute", "")
        .succeeds();

    long bytes = OPEN.client().admin().listPartitions("uneven").get(0).getLogBytes();
    assertThat(OPEN.run("groups lag late -o json", "").succeeds().out())
        .contains("\"bytes\": \"" + bytes + "\"");
    assertThat(
            OPEN.run("topics list --sort size", "")
                .succeeds()
                .out()
                .lines()
                .skip(1)
                .findFirst()
                .orElseThrow())
        .startsWith("uneven");
  }
}
