// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists come in pages that clients of any language take: most refuse messages above 4 MiB. */
@Tag("integration")
class PagedListsTest {
  private static final int TOPICS = 160;

  @Test
  void topicsWithLongLabelsComeOnMorePages(@TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      List<String> names = new ArrayList<>();
      List<Future<?>> created = new ArrayList<>();
      for (int i = 0; i < TOPICS; i++) {
        Topic.Builder topic = Topic.newBuilder().setTopic("t" + (1_000 + i)).setPartitions(1);
        for (int label = 0; label < 32; label++) {
          // Three bytes each.
          topic.putLabels("label" + label, "\u8a9e".repeat(255));
        }
        names.add(topic.getTopic());
        created.add(
            TopicServiceGrpc.newFutureStub(cluster.channel(1))
                .createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build()));
      }
      for (Future<?> each : created) {
        assertThat(each.get(HANG_MS, TimeUnit.MILLISECONDS)).isNotNull();
      }
      List<String> listed = new ArrayList<>();
      int pages = 0;
      String token = "";
      do {
        ListTopicsResponse page =
            TopicServiceGrpc.newBlockingStub(cluster.channel(1))
                .listTopics(ListTopicsRequest.newBuilder().setPageToken(token).build());
        assertThat(page.getSerializedSize()).isLessThanOrEqualTo(3_670_016);
        page.getTopicsList().forEach(topic -> listed.add(topic.getTopic()));
        token = page.getNextPageToken();
        pages++;
      } while (!token.isEmpty());
      assertThat(listed).isEqualTo(names);
      assertThat(pages).isEqualTo(2);
    }
  }
}
