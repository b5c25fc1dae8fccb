// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Real brokers with the ids 1 to n, on free ports and with temporary data. They create topics at
 * their first use. This class needs no test framework. Any thread.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(1, Map.of());
 *     AlmadiaClient client = AlmadiaClient.connect(cluster.servers())) {
 *   client.send("orders", "customer-7", "paid").join();
 * }
 * }</pre>
 *
 * <p>All clusters of a JVM run in one child process, which ends with that JVM. It needs Java 25 or
 * newer. If the tests run on an older Java, it takes the first that fits from {@code
 * ALMADIA_JAVA_HOME}, {@code JAVA_HOME} and the {@code PATH}. Its log goes to SLF4J.
 */
public final class TestCluster implements AutoCloseable {
  private static final AtomicLong LAST_NUMBER = new AtomicLong();

  private final BrokerProcess process;
  private final String name = String.valueOf(LAST_NUMBER.incrementAndGet());
  private final int count;
  private final String servers;
  private final String kafkaServers;
  private final List<String> httpAddresses;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  TestCluster(BrokerProcess process, int count, Map<String, String> settings) {
    this.process = process;
    this.count = count;
    List<String> request = new ArrayList<>(List.of(name, "open", String.valueOf(count)));
    settings.forEach((key, value) -> request.addAll(List.of(key, value)));
    List<String> addresses = process.call(request);
    servers = addresses.get(0);
    kafkaServers = addresses.get(1);
    httpAddresses = List.of(addresses.get(2).split(",", -1));
  }

  /**
   * Starts a cluster, and returns when all its brokers are ready.
   *
   * @param settings for all brokers, such as {@code auto-create-partitions}
   */
  public static TestCluster start(int brokers, Map<String, String> settings) {
    if (brokers < 1) {
      throw new IllegalArgumentException("a cluster needs at least 1 broker, not " + brokers);
    }
    return new TestCluster(BrokerProcess.ofThisJvm(), brokers, settings);
  }

  /** The gRPC addresses, separated by commas. */
  public String servers() {
    return servers;
  }

  /** The value for {@code bootstrap.servers} of Kafka's clients. */
  public String kafkaServers() {
    return kafkaServers;
  }

  /** The address of a broker's console and HTTP API. */
  public String httpUrl(int brokerId) {
    checkId(count, brokerId);
    return "http://" + httpAddresses.get(brokerId - 1);
  }

  /** Ends a broker as {@code kill -9} would: it warns nobody and hands nothing over. */
  public void kill(int brokerId) {
    call("kill", brokerId);
  }

  /** Starts a killed broker with its data and ports. It does not wait for a majority. */
  public void start(int brokerId) {
    call("start", brokerId);
  }

  /**
   * Cuts the links between a broker and all others until {@link #heal}. Clients still reach it, but
   * it can commit nothing. The cut outlasts a restart.
   */
  public void isolate(int brokerId) {
    checkId(count, brokerId);
    if (count == 1) {
      throw new IllegalStateException("a single broker has no links to cut; start three brokers");
    }
    call("isolate", brokerId);
  }

  /** Ends all cuts. It starts no broker, and does not wait for brokers to catch up. */
  public void heal() {
    call("heal");
  }

  /** Ends all cuts, starts all killed brokers, and waits until they are ready. */
  public void recover() {
    call("recover");
  }

  /**
   * Throws an {@link IllegalStateException} with the cause and the end of the log if the brokers'
   * process has died, or a broker has had a fatal error since the last call.
   */
  public void throwIfFailed() {
    call("check");
  }

  /** Ends the brokers and deletes their data. It then throws what {@link #throwIfFailed} would. */
  @Override
  public void close() {
    if (!isClosed.getAndSet(true)) {
      call("close");
    }
  }

  private void call(String verb) {
    process.call(List.of(name, verb));
  }

  private void call(String verb, int brokerId) {
    checkId(count, brokerId);
    process.call(List.of(name, verb, String.valueOf(brokerId)));
  }

  static void checkId(int count, int brokerId) {
    if (brokerId < 1 || brokerId > count) {
      throw new IllegalArgumentException(
          "the broker id must be from 1 to " + count + ", not " + brokerId);
    }
  }
}
