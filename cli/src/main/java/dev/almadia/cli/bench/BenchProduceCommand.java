// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.Transaction;
import dev.almadia.client.TransactionOptions;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures produce throughput and latency, at full speed or at a fixed rate.
 *
 * <p>Batches are built once and sent many times, so that this process is not the bottleneck. With
 * {@code --single} the client gets records one by one instead. With a rate the load is open-loop:
 * latency counts from the scheduled send time, which avoids coordinated omission.
 */
@Command(
    name = "produce",
    description = {
      "Produce random records and measure throughput and latency (from sending to the"
          + " acknowledgement of each batch).",
      "With --rate the load is open-loop: latency counts from a batch's scheduled send time.",
      "With transactions, records count once committed, and latency runs from a transaction's"
          + " first record to the end of its commit."
    },
    footer = {
      "  almadia bench produce --topic load --create --partitions 16",
      "  almadia bench produce --topic load --record-bytes 100 --producers 4 --duration 30s",
      "  almadia bench produce --topic load --single --linger 0ms --rate 1000 --warmup 5s -o json",
      "  almadia bench produce --topic load --transaction-interval 100ms",
      ""
    })
final class BenchProduceCommand extends ClientCommand {
  private static final int PRODUCERS_MAX = 2_000;

  @Mixin private LoadTopicOptions topic;
  @Mixin private LoadTimeOptions time;
  @Mixin private LoadTransactionOptions transactions;

  @Option(
      names = "--record-bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Bytes of each value (default 1024)")
  private long recordBytes = 1024;

  @Option(
      names = "--batch-bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Size of a batch, at least one record (default 128KiB)")
  private long batchBytes = 128 << 10;

  @Option(
      names = "--single",
      description =
          "Pass records to the client one by one and let it batch them, as applications"
              + " do. By default batches are built once and reused, which takes less CPU")
  private boolean single;

  @Option(
      names = "--linger",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "With --single: how long a batch waits for more records (default 5ms)")
  private @Nullable Duration linger;

  @Option(
      names = "--records",
      paramLabel = "N",
      description = "Number of records to send, instead of --duration")
  private long records;

  @Option(
      names = "--producers",
      paramLabel = "N",
      description = "Number of producer streams (default 1)")
  private int producers = 1;

  @Option(names = "--rate", paramLabel = "N", description = "Total records/s of all streams")
  private long rate;

  @Option(
      names = "--burst",
      paramLabel = "N",
      description = "With --rate: send records in bursts of N on each stream (default 1)")
  private long burst = 1;

  @Option(
      names = "--direct",
      description =
          "Send directly to the partition leaders (implied by --idempotent and by transactions)")
  private boolean direct;

  @Option(
      names = "--idempotent",
      description = "Use sequence numbers, so that each record is stored once")
  private boolean idempotent;

  private final AtomicLong sendsBegun = new AtomicLong();
  private final AtomicLong committed = new AtomicLong();

  /**
   * Describes the work of each stream, and when all of them end.
   *
   * @param batch null to send single records
   * @param sends of all streams together
   */
  private record Plan(
      List<Record> records,
      @Nullable PreparedBatch batch,
      long sends,
      int partitionCount,
      long endNanos) {
    Record record(long turn) {
      return records.get((int) (turn % records.size()));
    }

    int partition(long turn) {
      return (int) (turn % partitionCount);
    }

    int unit() {
      return batch == null ? 1 : batch.records();
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    check();
    int count;
    CpuUsage processors;
    List<Record> made = records();
    PreparedBatch batch = single ? null : PreparedBatch.of(made);
    try (AlmadiaClient client = global.connect()) {
      count = topic.prepare(client);
      processors = CpuUsage.of(client, global);
    }
    int unit = batch == null ? 1 : batch.records();
    long sends = records > 0 ? (records + unit - 1) / unit : Long.MAX_VALUE;
    LoadStats figures = new LoadStats(time, rate, records > 0, System::nanoTime);
    Plan plan = new Plan(made, batch, sends, count, figures.endNanos());
    if (rate > 0 && 1e9 * unit / rate > figures.endNanos() - figures.startNanos()) {
      console.say(
          "one batch has more records than --rate allows in the whole run; use --single or a"
              + " smaller --batch-bytes");
    }
    LoadRunner watch = new LoadRunner(console, global, figures, processors);
    watch.run(producers, records > 0 ? records : -1, number -> run(number, plan, figures));
    return report(plan, figures, watch);
  }

  private void check() {
    time.check();
    transactions.check();
    if (transactions.isOn() && (idempotent || linger != null)) {
      throw CliException.usage("--idempotent and --linger do not apply to transactions");
    }
    if (producers < 1 || producers > PRODUCERS_MAX) {
      throw CliException.usage("--producers must be from 1 to " + PRODUCERS_MAX);
    }
    if (recordBytes < 0 || recordBytes > 10 << 20 || batchBytes < 1 || batchBytes > 10 << 20) {
      throw CliException.usage("--record-bytes and --batch-bytes may be at most 10MiB");
    }
    if (rate < 0 || records < 0) {
      throw CliException.usage("--rate and --records may not be negative");
    }
    if (burst < 1) {
      throw CliException.usage("--burst must be at least 1");
    }
    if (burst > 1 && rate == 0) {
      throw CliException.usage("--burst needs a --rate, as in --rate 1000");
    }
    if (linger != null && !single) {
      throw CliException.usage("--linger is for --single: prebuilt batches do not wait");
    }
  }

  private List<Record> records() {
    // Random bytes, so that no compression below flatters the figures; a fixed seed, so that two
    // runs send the same.
    Random random = new Random(42);
    List<Record> list = new ArrayList<>();
    long size = 0;
    do {
      byte[] value = new byte[(int) recordBytes];
      random.nextBytes(value);
      Record record = Record.newBuilder().setValue(ByteString.copyFrom(value)).build();
      list.add(record);
      size += record.getSerializedSize() + 4L;
    } while (size + recordBytes + 8 <= batchBytes
        && (records == 0 || list.size() < Math.max(1, records / producers)));
    return list;
  }

  private ProducerOptions options() {
    ProducerOptions options = ProducerOptions.defaults();
    if (!idempotent) {
      options = options.withoutIdempotence().withDirect(direct);
    }
    if (single) {
      options = options.withBatchBytes((int) batchBytes);
    }
    return linger == null ? options : options.withLinger(linger);
  }

  private void run(int number, Plan plan, LoadStats figures) {
    // Each stream starts at another broker, as many clients would.
    List<HostAndPort> addresses = new ArrayList<>(global.addresses());
    Collections.rotate(addresses, -number);
    try (AlmadiaClient client = global.connect(addresses)) {
      if (transactions.isOn()) {
        runTransactions(client, number, plan, figures);
      } else {
        runPlain(client, number, plan, figures);
      }
    } catch (AlmadiaException e) {
      figures.failed(plan.unit(), e);
    }
  }

  private void runPlain(AlmadiaClient client, int number, Plan plan, LoadStats figures) {
    try (Producer producer = client.producer(topic.name, options())) {
      pace(
          number,
          plan,
          figures,
          (turn, due) -> {
            var _ =
                send(producer, plan, turn)
                    .whenComplete((ack, error) -> done(plan.unit(), due, error, figures));
          });
    }
  }

  private void runTransactions(AlmadiaClient client, int number, Plan plan, LoadStats figures) {
    TransactionOptions options =
        TransactionOptions.defaults().withProducerOptions(options().withDirect(true));
    TransactionLoad.Results results =
        (count, due, error) -> {
          if (error == null && figures.counts(System.nanoTime())) {
            committed.incrementAndGet();
          }
          done(count, due, error, figures);
        };
    try (TransactionLoad load =
        new TransactionLoad(() -> client.transaction(options), transactions, results)) {
      pace(
          number,
          plan,
          figures,
          (turn, due) ->
              load.send(plan.unit(), due, transaction -> stage(transaction, plan, turn)));
    }
  }

  /** Sends one record or batch. */
  private interface Sender {
    void send(long turn, long dueNanos);
  }

  /** Calls the sender whenever a send of this stream is due, until the load ends. */
  private void pace(int number, Plan plan, LoadStats figures, Sender sender) {
    double gapNanos = rate == 0 ? 0 : 1e9 * plan.unit() * producers / rate;
    for (long i = 0; ; i++) {
      long due =
          rate == 0
              ? System.nanoTime()
              : figures.startNanos()
                  + (long) (gapNanos * (i - i % burst + (double) number / producers));
      if (due - plan.endNanos() >= 0
          || sendsBegun.getAndIncrement() >= plan.sends()
          || figures.isHopeless()) {
        return;
      }
      if (rate > 0) {
        Pacer.awaitUntil(due);
        if (System.nanoTime() - plan.endNanos() >= 0) {
          return;
        }
      }
      sender.send(number + i, due);
    }
  }

  private void stage(Transaction transaction, Plan plan, long turn) {
    PreparedBatch batch = plan.batch();
    if (batch == null) {
      transaction.send(topic.name, plan.record(turn));
    } else {
      transaction.sendBatch(topic.name, batch, plan.partition(turn));
    }
  }

  private static CompletableFuture<?> send(Producer producer, Plan plan, long turn) {
    PreparedBatch batch = plan.batch();
    return batch == null
        ? producer.send(plan.record(turn))
        : producer.sendBatch(batch, plan.partition(turn));
  }

  private void done(long count, long dueNanos, @Nullable Throwable error, LoadStats figures) {
    if (error == null) {
      figures.done(count, count * recordBytes, dueNanos);
    } else {
      figures.failed(count, error);
    }
  }

  private int report(Plan plan, LoadStats figures, LoadRunner watch) {
    int exitCode = figures.end(console, "bench produce " + topic.name);
    JsonObject tree = new JsonObject();
    Table table = new Table("FIGURE", "VALUE");
    tree.addProperty("topic", topic.name);
    tree.addProperty("recordBytes", recordBytes);
    tree.addProperty("batchRecords", plan.records().size());
    tree.addProperty("batchBytes", plan.batch() == null ? batchBytes : plan.batch().bytes());
    tree.addProperty("producers", producers);
    figures.addThroughput(tree, table, false);
    if (transactions.isOn()) {
      tree.addProperty("transactions", committed.get());
      var _ = table.row("transactions", Units.count(committed.get()));
    }
    figures.addLatencies(tree, table);
    watch.addTo(tree, table);
    output().tree(tree, table);
    return exitCode;
  }
}
