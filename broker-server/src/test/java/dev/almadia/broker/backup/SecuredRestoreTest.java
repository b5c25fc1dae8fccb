// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores from a cluster that enforced security. */
@Tag("integration")
class SecuredRestoreTest {
  @TempDir static Path folder;
  private static String source;

  private static TestCluster cluster(String name) throws IOException {
    return new TestCluster(Files.createDirectory(folder.resolve(name)), 1)
        .with("object-store", "file:" + folder.resolve("store"))
        .with("object-keep-ms", "1000");
  }

  private static void expect(String answer, TestCluster cluster, String rpc, String request) {
    await()
        .untilAsserted(() ->
            assertThat(new TextCall(cluster.channel(1), rpc, request).first())
                .containsPattern(answer));
  }

  @BeforeAll
  static void backUp() throws Exception {
    try (TestCluster old = cluster("old").secured().startAll()) {
      source = old.runningBroker(1).image().clusterId();
      expect(
          "^OK",
          old,
          "CreateTopic",
          "topic {topic: 'pay' partitions: 1 config {tiering: TIERING_ON}}");
      await().ignoreExceptions().until(SecuredRestoreTest::hasSavedTopic);
    }
  }

  private static boolean hasSavedTopic() {
    ObjectStore store = StoreAddress.of(folder.resolve("store")).open();
    return SavedCluster.read(store, "", source, 1, null).catalog(store).getTopicsCount() > 0;
  }

  @Test
  void anOpenClusterRestoresNeitherTheClusterNorOneOfItsTopics() throws Exception {
    try (TestCluster open = cluster("open").startAll()) {
      String refusal = "enforced security, and this one";
      expect(refusal, open, "RestoreCluster", "cluster_id: '" + source + "'");
      expect(refusal, open, "RestoreCluster", "validate_only: true cluster_id: '" + source + "'");
      expect(refusal, open, "CreateTopic", "topic {topic: 'a'} restore_from: '" + source + "/pay'");

      assertThat(open.runningBroker(1).image().topic("pay")).isNull();
    }
  }

  @Test
  void theSettingInsecureAllowsTheRestore() throws Exception {
    try (TestCluster open = cluster("insecure").with("insecure", "true").startAll()) {
      expect("security_was_enforced: true", open, "RestoreCluster", "cluster_id: '" + source + "'");
    }
  }

  @Test
  void enforcedSecurityAllowsTheRestore() throws Exception {
    try (TestCluster secured = cluster("secured").secured().startAll()) {
      expect("^OK", secured, "RestoreCluster", "cluster_id: '" + source + "'");
    }
  }
}
