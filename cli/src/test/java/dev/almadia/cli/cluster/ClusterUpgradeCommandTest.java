// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.FakeMembership;
import dev.almadia.v1.BrokerVersion;
import dev.almadia.v1.Finding;
import dev.almadia.v1.FinishUpgradeRequest;
import dev.almadia.v1.Upgrade;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClusterUpgradeCommandTest {
  private FakeCluster cluster;
  private FakeMembership membership;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    membership = cluster.membership;
    cli = new Cli(cluster);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Brokers 1 and 2 run 2.0, and broker 3 does if nobody is behind. */
  private static Upgrade underWay(List<Integer> behind) {
    Upgrade.Builder upgrade =
        Upgrade.newBuilder()
            .setMinimumVersion("1.0")
            .setAvailableLevel(1)
            .setAvailableVersion("2.0")
            .addAllBehindBrokerIds(behind);
    for (int id = 1; id <= 3; id++) {
      upgrade.addBrokers(
          BrokerVersion.newBuilder()
              .setBrokerId(id)
              .setVersion(behind.contains(id) ? "1.1" : "2.0"));
    }
    return upgrade.build();
  }

  @Test
  void theStatusNamesTheBrokersThatAreLeft() {
    membership.upgrade = underWay(List.of(3));

    Cli.Run run = cli.run("cluster upgrade status").succeeds();

    assertThat(run.out())
        .isEqualTo(
            """
            BROKER  VERSION  UPGRADED
                 1      2.0  yes
                 2      2.0  yes
                 3      1.1  NO
            """);
    assertThat(run.err()).contains("still to be upgraded to 2.0: broker 3");
  }

  @Test
  void finishingIsRefusedWhileABrokerIsOlder() {
    membership.upgrade = underWay(List.of(3));

    Cli.Run run = cli.run("cluster upgrade finish --yes");

    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).contains("install 2.0 or later there", "VERSION_TOO_OLD");
    assertThat(membership.orders).isEmpty();
  }

  @Test
  void thePlanListsTheTopicsThatGetMoreReplicas() {
    Upgrade.Builder upgrade = underWay(List.of()).toBuilder().setMoreRaises(2);
    upgrade.addRaisesBuilder().setTopic("orders").setFromFactor(2).setToFactor(3);
    membership.upgrade = upgrade.build();

    assertThat(cli.run("cluster upgrade finish --dry-run").succeeds().err())
        .contains("raise topic 'orders' from 2 to 3 replicas", "raise 2 other topics");
  }

  @Test
  void finishingNeedsAWordBecauseItCannotBeUndone() {
    membership.upgrade = underWay(List.of());

    assertThat(cli.run("cluster upgrade finish --dry-run").succeeds().err())
        .contains("plan: finish the upgrade to 2.0", "nothing was changed");
    Cli.Run unsure = cli.run("cluster upgrade finish");
    assertThat(unsure.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(unsure.err()).contains("cannot be undone and needs --yes");
    assertThat(membership.orders).isEmpty();

    assertThat(cli.run("cluster upgrade finish --yes").succeeds().err())
        .contains("finished: no upgrade is under way; brokers need version 2.0 or later");
    assertThat(membership.orders).containsExactly(FinishUpgradeRequest.getDefaultInstance());
    assertThat(cli.run("cluster upgrade finish --yes").succeeds().err()).contains("nothing to do");
  }

  @Test
  void finishingNamesTheTopicsThatWaitForCompaction() {
    membership.upgrade = underWay(List.of());
    cli.run("topics create table -r 2 --label kafka.cleanup.policy=compact").succeeds();
    cli.run("topics create plain -r 3 --label kafka.cleanup.policy=delete").succeeds();

    assertThat(cli.run("cluster upgrade finish --yes").succeeds().err())
        .contains("almadia topics alter table --config compaction=on")
        .contains("topic 'table' has not recorded whether it chose its 2 replicas")
        .doesNotContain("plain");
  }

  @Test
  void anUnfinishedUpgradeIsToldByAClusterThatIsHealthy() {
    membership.notes.add(
        Finding.newBuilder()
            .setCode("UPGRADE_UNFINISHED")
            .setMessage("the upgrade to 2.0 is not finished")
            .setHint("do it")
            .build());

    Cli.Run run = cli.run("cluster health").succeeds();

    assertThat(run.out()).contains("healthy");
    assertThat(run.err()).contains("the upgrade to 2.0 is not finished; do it");
  }

  @Test
  void olderBrokersStillShowTheirClusterAndOtherCommandsFailInOneLine() {
    cluster.isTooOld = true;

    assertThat(cli.run("cluster info").succeeds().out()).contains("not counted until");
    cli.run("topics list")
        .refuses(ExitCode.PRECONDITION, "upgrade the brokers first", "reason=VERSION_TOO_OLD");
  }
}
