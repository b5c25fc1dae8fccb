// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.Errors;
import dev.almadia.cli.transactions.TransactionView;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Broker;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The input of the doctor's checks: one broker's view of the cluster, and each broker's view of
 * itself.
 *
 * @param cluster the cluster's description
 * @param health the broker's health findings
 * @param balancing the balancing status; empty if unavailable
 * @param running running operations; empty if unavailable
 * @param transactions unfinished transactions; empty if unavailable
 * @param probes the result of calling each broker directly
 */
record DoctorFacts(
    GetClusterResponse cluster,
    GetClusterHealthResponse health,
    Optional<Balancing> balancing,
    Optional<List<Operation>> running,
    Optional<Transactions> transactions,
    List<Probe> probes) {
  private static final int THREADS_MAX = 16;

  /** Copies the list. */
  DoctorFacts {
    probes = List.copyOf(probes);
  }

  /**
   * The unfinished transactions.
   *
   * @param nowMs the time of the answering broker, just before it listed them
   */
  record Transactions(ListTransactionsResponse listed, long nowMs) {}

  /**
   * A broker asked itself, at its public address.
   *
   * @param broker as the cluster knows it
   * @param info what it says of itself; null if it did not answer
   * @param sees the brokers as it sees them; empty if it did not answer
   * @param clockAheadMs its clock minus ours
   * @param clockErrorMs how far off that can be at most
   * @param failure why it did not answer, in one line; empty if it did
   */
  record Probe(
      Broker broker,
      @Nullable GetServerInfoResponse info,
      List<Broker> sees,
      long clockAheadMs,
      long clockErrorMs,
      String failure) {
    /** Copies the list. */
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
   * @param timeout for each broker
   * @throws AlmadiaException if no broker tells of the cluster
   */
  static DoctorFacts gather(AlmadiaClient client, Duration timeout) throws InterruptedException {
    Admin admin = client.admin();
    GetClusterResponse cluster = admin.cluster();
    return new DoctorFacts(
        cluster,
        admin.health(),
        ifTold(admin::balancing),
        ifTold(() -> admin.listOperations(true)),
        transactions(client),
        probe(cluster.getBrokersList(), timeout));
  }

  private static Optional<Transactions> transactions(AlmadiaClient client) {
    return ifTold(client.admin()::serverInfo)
        .filter(DoctorFacts::hasTransactions)
        .flatMap(
            info ->
                ifTold(() -> new Transactions(client.transactions().list(""), info.getTimeMs())));
  }

  /** Whether the cluster has the feature, even if it could not list its transactions. */
  boolean hasTransactions() {
    return transactions.isPresent()
        || probes.stream().anyMatch(probe -> hasTransactions(probe.info()));
  }

  private static boolean hasTransactions(@Nullable GetServerInfoResponse info) {
    return info != null && info.getFeaturesList().contains(TransactionView.FEATURE);
  }

  /** An older broker does not tell, and without a metadata leader nobody can. */
  private static <T> Optional<T> ifTold(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (AlmadiaException e) {
      return Optional.empty();
    }
  }

  private static List<Probe> probe(List<Broker> brokers, Duration timeout)
      throws InterruptedException {
    ExecutorService pool =
        Executors.newFixedThreadPool(Math.max(1, Math.min(THREADS_MAX, brokers.size())));
    try {
      List<Future<Probe>> futures = new ArrayList<>();
      for (Broker broker : brokers) {
        futures.add(pool.submit(() -> probe(broker, timeout)));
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

  private static Probe probe(Broker broker, Duration timeout) {
    HostAndPort address;
    try {
      address = HostAndPort.parse(broker.getEndpoint());
    } catch (IllegalArgumentException e) {
      return silent(broker, String.valueOf(e.getMessage()));
    }
    try (AlmadiaClient client = AlmadiaClient.connect(List.of(address), timeout)) {
      List<Broker> sees = client.admin().listBrokers();
      // The connection is there by now, so the clock is compared over one short call.
      long beforeMs = System.currentTimeMillis();
      GetServerInfoResponse info = client.admin().serverInfo();
      long afterMs = System.currentTimeMillis();
      return new Probe(
          broker,
          info,
          sees,
          info.getTimeMs() - (beforeMs + afterMs) / 2,
          (afterMs - beforeMs) / 2 + 1,
          "");
    } catch (AlmadiaException e) {
      return silent(broker, Errors.oneLine(Errors.why(e)));
    }
  }

  private static Probe silent(Broker broker, String failure) {
    return new Probe(broker, null, List.of(), 0, 0, failure);
  }
}
