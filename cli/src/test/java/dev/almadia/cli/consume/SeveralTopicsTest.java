// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks {@code consume} of several topics without a group. */
class SeveralTopicsTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    for (String topic : List.of("eu.orders", "us.orders", "eu-orders")) {
      cli.run("topics create " + topic + " --partitions 1").succeeds();
      cli.input = "a\nb\n";
      cli.run("produce " + topic).succeeds();
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private List<String> consume(String arguments) {
    return cli.run("consume -f %t:%v\\n " + arguments).succeeds().out().lines().toList();
  }

  @Test
  void aRangeThatEndsReadsEachTopicOnceInTheOrderOfTheArguments() {
    assertThat(consume("us.orders *.orders --until-end"))
        .containsExactly("us.orders:a", "us.orders:b", "eu.orders:a", "eu.orders:b");
    assertThat(consume("??.orders -O -1:end")).containsExactly("eu.orders:b", "us.orders:b");
  }

  @Test
  void theCountIsOfAllTopics() {
    assertThat(consume("*.orders --until-end -n 3")).hasSize(3);
    cli.run("consume *.orders -O -3 -n 3").refuses(ExitCode.USAGE, "of one topic");
  }

  @Test
  void aQuietTopicDoesNotHoldUpTheOthersThatAreFollowed() {
    cli.run("topics create quiet").succeeds();
    assertThat(consume("quiet *.orders -O start -n 4"))
        .containsExactlyInAnyOrder("eu.orders:a", "eu.orders:b", "us.orders:a", "us.orders:b");
  }

  @Test
  void thePartitionsThatAreFollowedAreBounded() {
    cli.run("topics create wide --partitions 256").succeeds();
    cli.run("consume eu.orders wide -O start -n 1").refuses(ExitCode.USAGE, "257 partitions");
    assertThat(consume("wide eu.orders --until-end")).hasSize(2);
  }

  @Test
  void aMissingTopicFailsTheReadBeforeItsFirstRecord() {
    Cli.Run run = cli.run("consume eu.orders missing --until-end");
    run.refuses(ExitCode.NOT_FOUND, "missing");
    assertThat(run.out()).isEmpty();
    cli.run("consume eu.orders x* --until-end").refuses(ExitCode.NOT_FOUND, "matches 'x*'");
  }

  @Test
  void rowsAndProgressNameTheTopic() {
    Cli.Run run = cli.run("consume *.orders --until-end -o table --meta").succeeds();
    assertThat(run.out()).startsWith("eu.orders  0  0  ");
    assertThat(run.err()).contains("partition eu.orders/0: ", "partition us.orders/0: ");
  }
}
