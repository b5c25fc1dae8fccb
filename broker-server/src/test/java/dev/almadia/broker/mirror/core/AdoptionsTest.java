// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListMirrorsResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Topic;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdoptionsTest {
  private static Mirror mirror(long id, String cluster) {
    return Mirror.newBuilder().setMirrorId(id).setSourceClusterId(cluster).build();
  }

  private static Topic.Builder copyFrom(String cluster, Topic.Builder original) {
    Topic.Builder copy = Topic.newBuilder();
    copy.getConfigBuilder()
        .getMirroredFromBuilder()
        .setUpstreamClusterIds(
            new CopiedSettings(mirror(1, cluster), original.build(), 1).upstream());
    return copy;
  }

  private static List<String> refusedClusters(Topic.Builder topic, Mirror... mirrors) {
    var there =
        new Adoptions.Counterpart(
            new SourceTopic("orders", "", List.of()),
            Decision.accept(GetTopicResponse.newBuilder().setTopic(topic).build()),
            Decision.accept(
                ListMirrorsResponse.newBuilder().addAllMirrors(List.of(mirrors)).build()));
    return List.of("a", "b", "other").stream().filter(id -> !there.circle(id).isEmpty()).toList();
  }

  @Test
  void onlyTheEarlierClustersOfAChainWouldCloseACircle() {
    assertThat(refusedClusters(copyFrom("b", copyFrom("a", Topic.newBuilder()))))
        .containsExactly("a", "b");
  }

  @Test
  void aPromotionBeginsANewChain() {
    Topic.Builder onB = copyFrom("a", Topic.newBuilder());
    onB.getConfigBuilder().getMirroredFromBuilder().setPromoted(true);
    assertThat(refusedClusters(onB)).isEmpty();
    assertThat(refusedClusters(copyFrom("b", onB))).containsExactly("b");
  }

  @Test
  void anOlderMirrorShowsItsDirectSource() {
    Topic.Builder copy = Topic.newBuilder();
    copy.getConfigBuilder().getMirroredFromBuilder().setMirrorId(2);
    assertThat(refusedClusters(copy, mirror(1, "a"), mirror(2, "b"))).containsExactly("b");
  }
}
