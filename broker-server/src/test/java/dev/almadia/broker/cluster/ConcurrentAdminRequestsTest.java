// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.OperationResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class ConcurrentAdminRequestsTest {
  private static final int TOPICS = 24;
  @TempDir Path folder;

  @Test
  void requestsThatAreAppliedTogetherEachGetTheirOwnOperation() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 2).startAll()) {
      for (int i = 0; i < TOPICS; i++) {
        cluster.createTopic("t" + i, 1);
      }
      List<Future<OperationResponse>> answers = new ArrayList<>();
      for (int i = 0; i < TOPICS; i++) {
        answers.add(
            ClusterServiceGrpc.newFutureStub(cluster.channel(1))
                .changeReplicationFactor(
                    ChangeReplicationFactorRequest.newBuilder()
                        .setTopic("t" + i)
                        .setReplicationFactor(1)
                        .build()));
      }
      for (int i = 0; i < TOPICS; i++) {
        var operation = answers.get(i).get(HANG_MS, TimeUnit.MILLISECONDS).getOperation();
        assertThat(operation.getName()).startsWith("operations/");
        assertThat(operation.getResource()).isEqualTo("topics/t" + i);
      }
    }
  }
}
