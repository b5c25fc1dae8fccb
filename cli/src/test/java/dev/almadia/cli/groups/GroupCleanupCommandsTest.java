// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("integration")
class GroupCleanupCommandsTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static void commitIn(String group, String topic) {
    run("topics create " + topic + " --partitions 1").succeeds();
    CLUSTER.run("produce " + topic, "one\n").succeeds();
    run("consume " + topic + " --group " + group + " --from start --until-end").succeeds();
  }

  private static List<String> topicsOf(String group) {
    return CLUSTER.client().admin().groups().get(group, false).getPartitionsList().stream()
        .map(one -> one.getSource().getTopic())
        .toList();
  }

  @Test
  void offsetsOfOneTopicAreRemovedOnlyWhenConfirmed() {
    commitIn("billing", "old");
    commitIn("billing", "new");

    assertThat(run("groups delete-offsets billing old --dry-run").succeeds().err())
        .contains("has 1 offset in topic 'old'; nothing was changed");
    run("groups delete-offsets billing old").refuses(ExitCode.USAGE, "needs --yes");
    assertThat(topicsOf("billing")).containsExactlyInAnyOrder("old", "new");

    assertThat(run("groups delete-offsets billing old --yes").succeeds().err())
        .contains("removed 1 offset");
    assertThat(topicsOf("billing")).containsExactly("new");
  }
}
