// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.client.TransactionOptions;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups and importers on two real brokers. Notes need a mirror of all topics. */
@Tag("integration")
class MirroredGroupsTest {
  private static final TransactionOptions IMPORTER =
      TransactionOptions.defaults().withProducerId("importer");
  private static Site source;
  private static Site target;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    source = new Site(folder.resolve("source"));
    target = new Site(folder.resolve("target"));
    source.out("topics create orders --partitions 1");
    source.write("orders", "k:a", "k:b", "k:c");
    List.of("deleted", "paused", "__empty_group_id", "both")
        .forEach(group -> commit(source, group, 1));
    source.client.admin().groups().pause("paused", Duration.ZERO);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", source.kafka))) {
      var edit =
          new AlterConfigOp(
              new ConfigEntry("consumer.session.timeout.ms", "50000"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.GROUP, "paused"), List.of(edit)))
          .all()
          .get();
    }
    try (var transaction = source.client.transaction(IMPORTER)) {
      transaction.setNote("line 3");
      transaction.commit();
    }
    target.out("mirrors create orders --from " + source.kafka);
    target.catchUp("orders");
  }

  @AfterAll
  static void stop() {
    target.close();
    source.close();
  }

  private static void commit(Site site, String group, long offset) {
    site.client
        .admin()
        .groups()
        .commit(
            group,
            List.of(
                PartitionOffset.newBuilder()
                    .setSource(TopicPartition.newBuilder().setTopic("orders"))
                    .setOffset(offset)
                    .build()));
  }

  private static long offsetOf(Site site, String group) {
    return site.client.admin().groups().committed(group, List.of()).get(0).getOffset();
  }

  @Test
  void aDeletedGroupGoesHereToo() {
    assertThat(offsetOf(target, "deleted")).isEqualTo(1);
    source.client.admin().groups().delete("deleted");
    target.catchUp("orders");

    assertThat(target.client.admin().groups().list("deleted")).isEmpty();
  }

  @Test
  void aPauseAndConfigsFollow() {
    Group group = target.client.admin().groups().get("paused", false);

    assertThat(group.getState()).isEqualTo(GroupState.GROUP_STATE_PAUSED);
    assertThat(group.getKafkaSessionTimeoutMs()).isEqualTo(50_000);
  }

  @Test
  void anImporterFindsItsNote() {
    try (var transaction = target.client.transaction(IMPORTER)) {
      assertThat(transaction.note()).isEqualTo("line 3");
    }
  }

  @Test
  void groupsReturnBeforeAPromotionAndOnlyForward() {
    assertThat(offsetOf(target, "__empty_group_id")).isEqualTo(1);
    commit(target, "__empty_group_id", 2);
    commit(target, "both", 2);
    commit(source, "both", 3);

    assertThat(target.run("mirrors copy-back orders --all --to " + source.kafka).succeeds().err())
        .contains("'both' keeps offset 3");
    assertThat(List.of(offsetOf(source, "__empty_group_id"), offsetOf(source, "both")))
        .containsExactly(2L, 3L);
  }
}
