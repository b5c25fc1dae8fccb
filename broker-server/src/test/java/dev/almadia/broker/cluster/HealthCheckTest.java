// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.v1.Finding;
import dev.almadia.v1.ReplicaRole;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class HealthCheckTest {
  @Test
  void aStateThatCannotBeSentIsAFindingWithItsRemedy(@TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      cluster.createTopic("orders", 1);
      RunningBroker broker = cluster.runningBroker(1);

      assertThat(findings(broker, 0)).isEmpty();
      assertThat(findings(broker, 17 << 20))
          .singleElement()
          .satisfies(one -> {
            assertThat(one.getResource()).contains("orders");
            assertThat(one.getHint()).contains("almadia cluster upgrade");
          });
    }
  }

  private static List<Finding> findings(RunningBroker broker, int unsentBytes) {
    long groupId = broker.image().topic("orders").partitions().get(0).raftGroupId();
    ReplicaReport leader =
        ReplicaReport.newBuilder()
            .setGroupId(groupId)
            .setRole(ReplicaRole.REPLICA_ROLE_LEADER)
            .setConfig(
                ByteString.copyFrom(GroupConfigCodec.encode(GroupConfig.ofVoters(List.of(1)))))
            .setUnsentStateBytes(unsentBytes)
            .build();
    Reports reports = new Reports(Map.of(1, Map.of(groupId, leader)), Collections.emptySortedMap());
    return new HealthCheck(broker, broker.router(), broker.disk(), broker.image(), reports)
        .run(Map.of()).getFindingsList().stream()
            .filter(one -> one.getCode().equals("STATE_TOO_LARGE"))
            .toList();
  }
}
