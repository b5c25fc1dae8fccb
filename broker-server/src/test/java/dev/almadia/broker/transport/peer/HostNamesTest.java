// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How brokers reach each other by name. */
@Tag("integration")
class HostNamesTest {
  @Test
  void aNameWithAnUnderscoreIsConnectedTo(@TempDir Path temp) throws Exception {
    assertThat(healthOf("shop_broker_1", temp)).isEqualTo("SERVING");
  }

  @Test
  void theProxyOfTheJvmGetsNoCallBetweenBrokers(@TempDir Path temp) throws Exception {
    assertThat(healthOf("broker.test", temp)).isEqualTo("SERVING");
  }

  /** A process of its own, as Java reads its file of hosts once. Its proxy does not listen. */
  private static String healthOf(String host, Path temp) throws Exception {
    Path hosts = Files.writeString(temp.resolve("hosts"), "127.0.0.1 " + host + "\n");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djdk.net.hosts.file=" + hosts,
                "-Dhttps.proxyHost=127.0.0.1",
                "-Dhttps.proxyPort=0",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                host)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();

    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  static final class Main {
    private Main() {}

    public static void main(String[] args) throws Exception {
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(new HealthStatusManager().getHealthService())
              .build()
              .start();
      ManagedChannel channel =
          OutboundPeer.nettyChannel(
              new Endpoint(args[0], server.getPort()),
              InsecureChannelCredentials.create(),
              new GrpcLoops("test", 1));
      System.out.print(
          HealthGrpc.newBlockingStub(channel)
              .check(HealthCheckRequest.getDefaultInstance())
              .getStatus());
      System.exit(0);
    }
  }
}
