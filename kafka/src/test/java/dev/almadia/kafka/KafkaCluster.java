// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static dev.almadia.broker.Waits.HANG_MS;

import dev.almadia.broker.server.FreePorts;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.kafka.api.TopicIds;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;

/** Real brokers with Kafka ports in this process. A broker keeps its Kafka port across restarts. */
public final class KafkaCluster implements AutoCloseable {
  private final TestCluster brokers;
  private final List<Integer> ports;
  private Admin admin;

  public KafkaCluster(Path folder, int count) throws IOException {
    brokers = new TestCluster(folder, count);
    ports = FreePorts.choose(count);
    for (int id = 1; id <= count; id++) {
      brokers.with(id, "kafka-listen", "127.0.0.1:" + port(id));
    }
  }

  /** All brokers get this setting when they start. */
  public KafkaCluster with(String key, String value) {
    brokers.with(key, value);
    return this;
  }

  public KafkaCluster startAll() throws Exception {
    brokers.startAll();
    return this;
  }

  /** For gRPC channels, kills and restarts. */
  public TestCluster brokers() {
    return brokers;
  }

  public int port(int id) {
    return ports.get(id - 1);
  }

  public String bootstrap() {
    return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** A new map with the settings that every client needs. */
  public Map<String, Object> clientConfig() {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            bootstrap(),
            "retry.backoff.ms",
            20,
            "reconnect.backoff.ms",
            20,
            "request.timeout.ms",
            HANG_MS,
            "default.api.timeout.ms",
            HANG_MS,
            "delivery.timeout.ms",
            2 * HANG_MS,
            "max.block.ms",
            HANG_MS,
            "metric.reporters",
            "",
            "enable.metrics.push",
            false));
  }

  /** A new connection, which the caller closes. */
  public RawClient raw(int id) throws IOException {
    return new RawClient(port(id));
  }

  /** The UUID by which Kafka's clients know a topic. Broker 1 must run. */
  public Uuid uuidOf(long topicId) {
    return TopicIds.of(brokers.runningBroker(1).image()).uuidOf(topicId);
  }

  /** One client, which is closed with the cluster. */
  public synchronized Admin admin() {
    if (admin == null) {
      admin = Admin.create(clientConfig());
    }
    return admin;
  }

  /** A TLS connection to a secured broker, without credentials. */
  public RawClient encrypted(int id) throws IOException {
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(brokers().certsOf(id).resolve("ca.crt").toFile())
                .build();
    return new RawClient(tls.context().getSocketFactory().createSocket("127.0.0.1", port(id)));
  }

  /** A gRPC channel to a secured broker that sends this token. */
  public Channel channel(int id, String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        brokers().channel(id, brokers().certificates().anonymous()),
        MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    brokers.close();
  }
}
