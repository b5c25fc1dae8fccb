// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import dev.almadia.cli.demo.DemoCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Three real brokers for the tests of one class. */
public final class RealCluster implements BeforeAllCallback, AfterAllCallback {
  private Path folder;
  private DemoCluster cluster;
  private AlmadiaClient client;
  private boolean isSecure;

  /** Makes the brokers enforce security. The client and commands are the administrator's. */
  public RealCluster secured() {
    isSecure = true;
    return this;
  }

  public Path certs(String holder) {
    return cluster.certs(holder);
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    folder = Files.createTempDirectory("almadia-test-");
    cluster = new DemoCluster(folder);
    if (isSecure) {
      cluster.secure();
    }
    client = AlmadiaClient.connect(options().build());
    IntStream.rangeClosed(1, DemoCluster.BROKERS).forEach(cluster::start);
    run("cluster health --wait", "").succeeds();
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    client.close();
    IntStream.rangeClosed(1, DemoCluster.BROKERS).forEach(cluster::kill);
    try (Stream<Path> files = Files.walk(folder)) {
      files.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    }
  }

  public String servers() {
    return cluster.servers();
  }

  public ClientOptions.Builder options() {
    return cluster.clientOptions().toBuilder().timeout(Duration.ofSeconds(30));
  }

  public AlmadiaClient client() {
    return client;
  }

  /** Runs the command with this standard input. */
  public Cli.Run run(String line, String input) {
    Cli cli = new Cli();
    cli.input = input;
    if (isSecure) {
      cli.environment.put("ALMADIA_CLIENT_CERTS", certs("admin").toString());
    }
    return cli.plain((line + " --timeout 60s --server " + servers()).split(" +"));
  }
}
