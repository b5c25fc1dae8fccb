// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.WorkloadOptions;
import dev.almadia.simulation.workload.WorkloadOptions.Clients;
import dev.almadia.simulation.workload.produce.PrunedProducersWorkload;
import dev.almadia.simulation.workload.queue.QueueOptions;
import dev.almadia.simulation.workload.schema.SchemaWorkload;
import dev.almadia.simulation.workload.transaction.TransactionOptions;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The table of all workloads. {@link SteadyWorkload} always runs in addition and provides the
 * measurements.
 */
public final class Workloads {
  private static final String TIERING = "tiering";
  private static final long MINUTE_MILLIS = 60_000;
  private static final long VERSIONS_MIN = 20;

  /** The pause of a transactional client at a rate of 1. There are twelve such clients. */
  private static final long TRANSACTION_PAUSE_MILLIS = 24_000;

  /** The pause between writes of jobs at a rate of 1. Each write causes several more calls. */
  private static final long JOB_PAUSE_MILLIS = 6_000;

  private static final List<WorkloadKind> ALL =
      List.of(
          simulated(
              "appends",
              "unique records, produced through every API and read from several offsets",
              new Clients(3, 2, 3, 3, 1),
              options -> options.topics = 3),
          simulated(
              "latest",
              "lookups of the latest offset, which must cover all earlier acknowledgements",
              new Clients(2, 1, 1, 0, 4),
              options -> {}),
          simulated(
              "idempotent",
              "idempotent producers that resend and are fenced, and names that are pruned",
              new Clients(1, 0, 1, 1, 1),
              options -> options.resenders = new Resenders(4, 0),
              PrunedProducersWorkload::start),
          simulated(
              "record-ids",
              "resent records that are deduplicated by record id",
              new Clients(1, 0, 1, 1, 1),
              options -> options.resenders = new Resenders(0, 4)),
          simulated(
              "groups",
              "consumer groups whose members join, leave, crash and become zombies",
              new Clients(2, 1, 1, 0, 1),
              options -> options.consumers = new Consumers(2, 3)),
          simulated(
              "topics",
              "topics are updated, deleted and recreated while in use",
              new Clients(2, 1, 2, 1, 1),
              options -> {
                options.topics = 6;
                options.recreates = true;
              }),
          new Kind(
              "large",
              "records up to 1 MiB in batches up to 3 MiB, whose payload files are written and"
                  + " freed",
              // Journal files of 2 MiB, which become payload files after every 24 MiB.
              List.of("memtable-bytes=4MiB"),
              LargeWorkload::new),
          new Kind(
              "compaction",
              "tables in a compacted topic, with tombstones, look-ups and reads from the start",
              List.of(),
              CompactionWorkload::new),
          new Kind(
              TIERING,
              "a log and a table that are kept only in the object store, trimmed and restored",
              // The sweep must delete objects within an episode.
              List.of("object-keep-ms=10000"),
              TieringWorkload::new),
          new Kind(
              "transactions",
              "a bank, an exactly-once pipeline and other transactions, some abandoned or fenced",
              // As in the simulator: abandoned transactions must expire within an episode.
              List.of("transaction-timeout-max-ms=" + SimBroker.TRANSACTION_MILLIS_MAX),
              Workloads::transactions),
          new Kind(
              "queues",
              "queue groups with key order, dead letters and transactions, whose workers stall and"
                  + " crash",
              List.of(),
              Workloads::queues),
          new Kind(
              "schemas",
              "schemas are registered, imported, deleted and read through all brokers",
              List.of(),
              Workloads::schemas),
          new Kind(
              "kafka",
              "Kafka's Java client: idempotent producers, and a group whose members come and go",
              List.of(),
              KafkaWorkload::new),
          new Kind(
              "kafka-transactions",
              "Kafka's transactional producer, and a reader of committed records with"
                  + " group.protocol=consumer",
              List.of(),
              KafkaTransactionWorkload::new),
          new Kind(
              "mirror",
              "a mirror of a second cluster that is killed too, with a planned promotion",
              List.of(),
              MirrorWorkload::new));

  private Workloads() {}

  public static List<WorkloadKind> all() {
    return ALL;
  }

  private record Kind(
      String name,
      String text,
      List<String> brokerSettings,
      Function<WorkloadContext, Workload> maker)
      implements WorkloadKind {
    @Override
    public boolean needsObjectStore() {
      return name.equals(TIERING);
    }

    @Override
    public Workload create(WorkloadContext context) {
      return maker.apply(context);
    }
  }

  private static Kind simulated(
      String name, String text, Clients clients, Consumer<WorkloadOptions> changes) {
    return simulated(name, text, clients, changes, null);
  }

  private static Kind simulated(
      String name,
      String text,
      Clients clients,
      Consumer<WorkloadOptions> changes,
      dev.almadia.simulation.workload.Workload.@Nullable Kind moreClients) {
    return new Kind(
        name,
        text,
        List.of(),
        context -> {
          WorkloadOptions options = options(2, clients, context.ratePerSecond());
          changes.accept(options);
          return new ClientWorkload(name, context, options, moreClients, Minimums::writesAndReads);
        });
  }

  /** Half of the rate goes to plain clients, which write the pipeline's input. */
  private static Workload transactions(WorkloadContext context) {
    int rate = context.ratePerSecond();
    return new ClientWorkload(
        "transactions",
        context,
        options(1, new Clients(1, 1, 1, 1, 1), Math.max(1, rate / 2)),
        TransactionOptions.allRoles(TRANSACTION_PAUSE_MILLIS / rate),
        minimums -> minimums.writesAndReads().transactions());
  }

  /** No record waits for a wall clock that a fault may move by an hour. */
  private static Workload queues(WorkloadContext context) {
    int rate = context.ratePerSecond();
    return new ClientWorkload(
        "queues",
        context,
        options(1, new Clients(0, 0, 0, 0, 0), rate),
        new QueueOptions(
            JOB_PAUSE_MILLIS / rate,
            /* groups= */ 2,
            /* workers= */ 2,
            /* trims= */ false,
            /* delays= */ !context.clocksJump()),
        Minimums::queues);
  }

  /** The history has no calls of the registry, so its versions are counted apart. */
  private static Workload schemas(WorkloadContext context) {
    AtomicLong versions = new AtomicLong();
    return new ClientWorkload(
        "schemas",
        // Only an administrator may import.
        context.asAdmin(),
        options(1, new Clients(0, 0, 0, 0, 0), context.ratePerSecond()),
        (world, cluster) -> SchemaWorkload.start(world, cluster, versions::incrementAndGet),
        minimums -> minimums.atLeast("schema versions", VERSIONS_MIN, versions.get()));
  }

  private static WorkloadOptions options(int topics, Clients clients, int rate) {
    var options =
        new WorkloadOptions(
            clients, Math.max(1, (int) (rate * MINUTE_MILLIS / 1_000)), MINUTE_MILLIS);
    options.topics = topics;
    return options;
  }
}
