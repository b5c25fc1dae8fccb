// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The health check covers all brokers, whichever one answers. */
@Tag("integration")
class ClusterHealthTest {
  @TempDir Path folder;

  @Test
  void reportsTheFullDiskOfAnotherBroker() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      // From 500 partitions on, scans run on the read pool and callers share their result.
      var unused =
          TopicServiceGrpc.newBlockingStub(cluster.channel(1))
              .createTopic(
                  CreateTopicRequest.newBuilder()
                      .setTopic(Topic.newBuilder().setTopic("large").setPartitions(500))
                      .build());
      cluster.join(2, Map.of("disk-reserve-bytes", "1TiB", "zone", "b"));
      var service = ClusterServiceGrpc.newBlockingStub(cluster.channel(1));
      GetClusterHealthRequest request =
          GetClusterHealthRequest.newBuilder().setAllChecks(true).build();
      await()
          .untilAsserted(() ->
              assertThat(service.getClusterHealth(request).getFindingsList())
                  .extracting(one -> one.getCode() + " " + one.getResource())
                  .contains("DISK_LOW brokers/2"));
      await()
          .untilAsserted(() ->
              assertThat(service.getClusterHealth(request).getWarningsList())
                  .extracting(Finding::getCode)
                  .contains("ZONES_UNEVEN"));
    }
  }
}
