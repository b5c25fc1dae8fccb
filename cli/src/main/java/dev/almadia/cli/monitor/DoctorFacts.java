// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.Errors;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.Broker;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.GetServerInfoResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The input of the doctor's checks: one broker's view of the cluster, and each broker's view of
 * itself.
 *
 * @param cluster the cluster's description
 * @param health the broker's health findings
 * @param probes the result of calling each broker directly
 */
record DoctorFacts(
    GetClusterResponse cluster, GetClusterHealthResponse health, List<Probe> probes) {
  private static final int THREADS_MAX = 16;

  DoctorFacts {
    probes = List.copyOf(probes);
  }

  /**
   * A broker asked itself, at its public address.
   *
   * @param broker as the cluster knows it
   * @param info what it says of itself; null if it did not answer
   * @param sees the brokers as it sees them; empty if it did not answer
   * @param failure why it did not answer, in one line; empty if it did
   */
  record Probe(
      Broker broker, @Nullable GetServerInfoResponse info, List<Broker> sees, String failure) {

    Probe {
      sees = List.copyOf(sees);
    }

    int brokerId() {
      return broker.getBrokerId();
    }
  }

  /**
   * Looks at everything.
   *
   * @param options the credentials and timeout for each broker
   * @throws AlmadiaException if no broker tells of the cluster
   */
  static DoctorFacts gather(AlmadiaClient client, ClientOptions options)
      throws InterruptedException {
    Admin admin = client.admin();
    GetClusterResponse cluster = admin.cluster();
    GetClusterHealthResponse health = admin.monitoring().allChecks();
    return new DoctorFacts(cluster, health, probe(cluster.getBrokersList(), options));
  }

  private static List<Probe> probe(List<Broker> brokers, ClientOptions options)
      throws InterruptedException {
    ExecutorService pool =
        Executors.newFixedThreadPool(Math.max(1, Math.min(THREADS_MAX, brokers.size())));
    try {
      List<Future<Probe>> futures = new ArrayList<>();
      for (Broker broker : brokers) {
        futures.add(pool.submit(() -> probe(broker, options)));
      }
      List<Probe> probes = new ArrayList<>();
      for (Future<Probe> future : futures) {
        probes.add(future.get());
      }
      return probes;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } finally {
      pool.shutdownNow();
    }
  }

  private static Probe probe(Broker broker, ClientOptions options) {

    try (AlmadiaClient client =
        AlmadiaClient.connect(
            options.withServers(List.of(HostAndPort.parse(broker.getEndpoint()))))) {
      List<Broker> sees = client.admin().listBrokers();
      return new Probe(broker, client.admin().serverInfo(), sees, "");
    } catch (AlmadiaException e) {
      return silent(broker, Errors.oneLine(Errors.why(e)));
    } catch (IllegalArgumentException e) {
      return silent(broker, String.valueOf(e.getMessage()));
    }
  }

  private static Probe silent(Broker broker, String failure) {
    return new Probe(broker, null, List.of(), failure);
  }
}
