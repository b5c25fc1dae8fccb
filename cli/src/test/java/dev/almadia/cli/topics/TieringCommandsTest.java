// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import java.nio.file.Path;
import org.assertj.core.util.Files;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the manual says of tiering, on three real brokers that share a directory. */
class TieringCommandsTest {
  private static final Path STORE = Files.newTemporaryFolder().toPath();

  @RegisterExtension
  static final RealCluster CLUSTER =
      new RealCluster().with("object-store", "file:" + STORE).with("object-keep-ms", "10000");

  @Order(0)
  @RegisterExtension
  static final AfterAllCallback CLEANUP = context -> MoreFiles.deleteRecursively(STORE);

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static String out(String line) {
    return run(line).succeeds().out();
  }

  @Test
  void uploadedRecordsAreReadWithoutABrokerAndRestored() {
    out(
        "topics create orders --config tiering=on --config tiering.lag=1s --config local.retention.time=1ms");
    CLUSTER.run("produce orders --key-separator :", "a:1\nb:2\na:3\n").succeeds();
    String read = "consume orders --from-store file:" + STORE + " -f %o=%v,";
    await().until(() -> run(read).out().equals("0=1,1=2,2=3,"));
    assertThat(out(read + " -O 1:2")).isEqualTo("1=2,");
    assertThat(out(read + " -O -1")).isEqualTo("2=3,");
    assertThat(out(read + " -O @2020-01-01 -n 2")).isEqualTo("0=1,1=2,");
    assertThat(out(read + " --key-prefix a")).isEqualTo("0=1,2=3,");
    run(read + " -p 1").refuses(ExitCode.NOT_FOUND, "partitions 0 to 0");
    assertThat(out("topics describe orders"))
        .contains("in the object store")
        .containsPattern("tiering.lag +1s");
    assertThat(out("partitions verify orders --store")).containsPattern("0 +yes");
    assertThat(out("topics create copy --restore-from orders")).containsPattern("copy +1 +3 ");
    assertThat(out("consume copy -O start:end -f %o=%v,")).isEqualTo("0=1,1=2,2=3,");
    var absent = run("topics create other --restore-from absent");
    absent.refuses(ExitCode.NOT_FOUND, "no records of topic");
    assertThat(absent.err()).doesNotContain("create it");
    run("cluster restore --from absent").refuses(ExitCode.USAGE, "no catalog of that cluster");
  }
}
