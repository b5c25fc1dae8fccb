// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.consume.OffsetRange;
import dev.almadia.cli.oidc.PrivateFiles;
import dev.almadia.client.AccessAdmin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.TokenSource;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.FetchRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The steps of {@code demo --secure}: it creates API keys, and checks who is refused. */
final class DemoSecurity {
  static final String WRITER = "shop";
  static final String CONSOLE = "console";

  private final DemoCluster cluster;
  private final Path data;
  private final String topic;

  DemoSecurity(DemoCluster cluster, Path data, String topic) {
    this.cluster = cluster;
    this.data = data;
    this.topic = topic;
  }

  Path tokenFile(String key) {
    return data.resolve(key + ".token");
  }

  /** Creates a key that may only write to the topic, and an administrator's for the console. */
  void createKeys(AccessAdmin access) throws IOException {
    createKey(
        access,
        WRITER,
        Binding.newBuilder().setRole(AccessRole.ACCESS_ROLE_WRITER).addTopicPatterns(topic));
    createKey(access, CONSOLE, Binding.newBuilder().setRole(AccessRole.ACCESS_ROLE_ADMIN));
  }

  private void createKey(AccessAdmin access, String name, Binding.Builder role) throws IOException {
    PrivateFiles.write(tokenFile(name), access.createKey(name, Duration.ZERO).getToken() + "\n");
    var _ = access.grant(role.setPrincipal("key:" + name).build());
  }

  ClientOptions writer() {
    return anonymous().withToken(TokenSource.file(tokenFile(WRITER)));
  }

  private ClientOptions anonymous() {
    return ClientOptions.of(cluster.servers()).withCa(cluster.certs("ca").resolve("ca.crt"));
  }

  /** Tries three reads that must be refused, and returns a line for each. */
  List<String> refusals() {
    return List.of(
        refusal("without TLS", ClientOptions.of(cluster.servers()), "TLS_REQUIRED"),
        refusal("without credentials", anonymous(), "UNAUTHENTICATED"),
        refusal("with the writer's key", writer(), "ACCESS_DENIED"));
  }

  private String refusal(String how, ClientOptions options, String reason) {
    try (AlmadiaClient client = AlmadiaClient.connect(options)) {
      var _ =
          client
              .reader()
              .fetch(
                  FetchRequest.newBuilder()
                      .setTopic(topic)
                      .setPosition(OffsetRange.end().position())
                      .build());
    } catch (AlmadiaException e) {
      if (!e.reason().equals(reason)) {
        throw e;
      }
      return "a read " + how + " is refused: " + reason;
    }
    throw new CliException(ExitCode.FAILED, "a read " + how + " was not refused");
  }
}
