// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.testing.RealCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("integration")
class AffectedQueuesTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  @Test
  void thePlanOfADeletionNamesTheQueueGroupsOfTheTopic() {
    CLUSTER.run("topics create doomed --partitions 1", "").succeeds();
    CLUSTER.run("topics create doomed.dead --partitions 1", "").succeeds();
    CLUSTER.run("queues create mailer --topic doomed --dead-letter doomed.dead", "").succeeds();

    assertThat(AffectedQueues.describe(CLUSTER.client().admin(), "doomed"))
        .endsWith("unfinished jobs in it: mailer");
    assertThat(CLUSTER.run("topics delete doomed.dead --dry-run", "").succeeds().toString())
        .contains("lose their dead letters: mailer");
  }
}
