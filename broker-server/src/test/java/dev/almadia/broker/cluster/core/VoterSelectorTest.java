// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Four brokers have formed a cluster, and broker 1 has not registered yet. */
class VoterSelectorTest {
  private static final long GONE_MILLIS = 60_000;
  private static final List<Integer> FOUNDERS = List.of(1, 2, 3, 4);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFounderGetsALimitedTimeToRegister(boolean isConnected) {
    assertThat(wanted(formed(), isConnected, GONE_MILLIS - 1)).isEqualTo(FOUNDERS);
    assertThat(wanted(formed(), isConnected, GONE_MILLIS)).containsExactly(2, 3, 4);
  }

  @Test
  void theLastRegistrationEndsTheWait() {
    assertThat(wanted(Images.register(formed(), 1, "i1", ""), true, 0)).containsExactly(1, 2, 3);
  }

  private static MetadataImage formed() {
    InitCluster.Builder init = InitCluster.newBuilder().setClusterId("c");
    FOUNDERS.forEach(id -> init.putFormedWith(id, "i" + id));
    MetadataImage image =
        Images.apply(
            MetadataImage.EMPTY, MetadataCommand.newBuilder().setInitCluster(init).build());
    for (int id : List.of(2, 3, 4)) {
      image = Images.register(image, id, "i" + id, "");
    }
    return image;
  }

  private static List<Integer> wanted(MetadataImage image, boolean isConnected, long nowMillis) {
    NavigableMap<Integer, ClusterFacts.Link> links = new TreeMap<>();
    FOUNDERS.forEach(id -> links.put(id, new ClusterFacts.Link(id != 1 || isConnected, 0)));
    var facts = new ClusterFacts(nowMillis, 0, links, new TreeMap<>(), new TreeMap<>());
    return new VoterSelector(image, facts, GONE_MILLIS).wanted();
  }
}
