// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.storage.NewerRows;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that goes back to an older version, on a disk that a newer one has written. */
@Tag("integration")
class NewerVersionTest {
  private static final String ADVICE = "written by a newer version: install the version that";
  private static final int KIND = 9;

  @TempDir Path folder;

  private static List<Finding> findings(TestCluster cluster, int broker) {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(broker))
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
        .getFindingsList();
  }

  private static void awaitFinding(TestCluster cluster, int broker, String code, String... texts) {
    await()
        .alias("health names the version")
        .untilAsserted(() ->
            assertThat(findings(cluster, broker))
                .filteredOn(finding -> finding.getCode().equals(code))
                .singleElement()
                .extracting(Finding::getMessage)
                .asString()
                .contains(texts));
  }

  @Test
  void aPartitionThatItCannotReadStandsStillAndAllOthersAreServed() throws Exception {
    Path disk = folder.resolve("broker-3");
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      cluster.createTopic("others", 4);
      produce(cluster.channel(1), "orders", 0, "before");
      awaitEqual(cluster.channel(1), "orders", 0, 1);
      cluster.stop(3);
      long group = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
      long last = NewerRows.lastIndex(disk, group);
      NewerRows.Content known = NewerRows.replace(disk, group, last, KIND, null);

      cluster.start(3);
      cluster.awaitSettled();
      for (int partition = 0; partition < 4; partition++) {
        assertThat(produce(cluster.channel(3), "others", partition, "x")).isZero();
      }
      assertThat(produce(cluster.channel(3), "orders", 0, "meanwhile")).isEqualTo(1);
      awaitFinding(
          cluster, 1, "REPLICA_NEEDS_UPGRADE", "an entry of kind 9 at index " + last, ADVICE);
      for (int partition = 0; partition < 4; partition++) {
        awaitEqual(cluster.channel(1), "others", partition, 1);
      }

      cluster.stop(3);
      assertThat(NewerRows.replace(disk, group, last, known.kind(), null).kind())
          .as("left as it was")
          .isEqualTo(KIND);
      cluster.start(3);
      cluster.awaitReady();
      awaitHealthy(cluster.channel(1));
      awaitEqual(cluster.channel(1), "orders", 0, 2);
      assertThat(fetch(cluster.channel(3), "orders", 0)).containsExactly("before", "meanwhile");
    }
  }

  @Test
  void aBrokerThatCannotFollowTheMetadataServesNobodyAndSaysWhy() throws Exception {
    Path disk = folder.resolve("broker-3");
    byte[] command =
        MetadataCommand.newBuilder()
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build())
            .build()
            .toByteArray();
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      // A stop would leave a checkpoint, and the start would not replay the entry.
      cluster.kill(3);
      long last = NewerRows.lastIndex(disk, MetadataImage.METADATA_GROUP);
      NewerRows.Content known =
          NewerRows.replace(disk, MetadataImage.METADATA_GROUP, last, 2, command);

      cluster.start(3);
      awaitFinding(
          cluster, 1, "BROKER_STARTING", "a command of kind [99] at index " + last, ADVICE);
      assertThat(cluster.broker(3).isReady()).isFalse();
      assertThatThrownBy(() -> produce(cluster.channel(3), "orders", 0, "no"))
          .hasMessageContainingAll("Broker 3 cannot serve clients", ADVICE);
      assertThat(produce(cluster.channel(1), "orders", 0, "yes")).isZero();

      cluster.kill(3);
      NewerRows.Content unused =
          NewerRows.replace(
              disk, MetadataImage.METADATA_GROUP, last, known.kind(), known.payload());
      cluster.start(3);
      cluster.awaitReady();
      awaitHealthy(cluster.channel(1));
    }
  }
}
