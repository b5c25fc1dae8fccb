// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * A client of an Almadia cluster. Thread-safe. Close it when done.
 *
 * <p>Any broker serves any call, so one address is enough. With several, the client fails over to
 * the next. Connections open on first use, are pinged every 10 s while calls are in flight, and
 * accept messages up to 16 MiB.
 *
 * <p>The brokers must be of this client's release or a later one. Otherwise all calls but those of
 * {@code ClusterService} fail with VERSION_TOO_OLD.
 */
public final class AlmadiaClient implements AutoCloseable {
  private final ClientOptions options;
  private final BrokerConnections brokers;
  private final LeaderLocator leaders;
  private final UnaryCalls calls;
  private final Duration timeout;
  private final SafeTracer tracer;
  private final ScheduledThreadPoolExecutor timer;
  private final TransactionCalls transactionCalls;
  private final RecordRules rules;
  private final OutputLedger output = new OutputLedger();
  private final LeaseMarks leaseMarks = new LeaseMarks(output);
  private final OpenMembers members;
  private final OpenProducers producers;
  private final SharedProducers shared;

  AlmadiaClient(ClientOptions options, TimeoutClock clock) {
    this.options = options;
    this.brokers = new BrokerConnections(options, clock);
    this.leaders = new LeaderLocator(brokers);
    this.calls = new UnaryCalls(brokers);
    this.timeout = options.timeout();
    this.tracer = new SafeTracer(options.tracer());
    this.timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "almadia-client-timer");
              thread.setDaemon(true);
              return thread;
            });
    timer.setRemoveOnCancelPolicy(true);
    this.transactionCalls =
        new TransactionCalls(
            calls, timeout, new ProducerPool(this::stagingProducer, timer), tracer, leaseMarks);
    this.rules = new RecordRules(brokers);
    ExitHook hook = new ExitHook(this::atExit);
    this.members = new OpenMembers(hook);
    this.producers = new OpenProducers(options.flushTimeout(), hook, output);
    this.shared = new SharedProducers(topic -> producer(topic, ProducerOptions.defaults()), timer);
  }

  /**
   * Creates a client. Connections open on first use.
   *
   * @throws IllegalArgumentException if a TLS file is unusable, or a token would be sent
   *     unencrypted
   */
  public static AlmadiaClient connect(ClientOptions options) {
    return new AlmadiaClient(options, TimeoutClock.SYSTEM);
  }

  /** Connects to comma-separated addresses, with the defaults of {@link ClientOptions}. */
  public static AlmadiaClient connect(String addresses) {
    return connect(ClientOptions.to(addresses).build());
  }

  /**
   * Opens a channel for generated stubs to the first of the options' brokers, with their TLS files
   * and token. It has no retries or failover. The caller shuts it down.
   *
   * @throws IllegalArgumentException as {@link #connect(ClientOptions)} does
   */
  public static ManagedChannel openChannel(ClientOptions options) {
    return new ChannelFactory(options).open(options.servers().get(0));
  }

  /** Returns the API for roles, API keys, quotas and the security mode. */
  public AccessAdmin access() {
    return new AccessAdmin(calls, timeout);
  }

  /** Returns the API for administering topics and the cluster. */
  public Admin admin() {
    return new Admin(brokers, calls, timeout);
  }

  /** Returns the API for inspecting and aborting transactions. */
  public TransactionAdmin transactions() {
    return new TransactionAdmin(calls, timeout);
  }

  /** Returns the API of the schema registry, which also turns records into JSON and back. */
  public SchemaClient schemas() {
    return new SchemaClient(calls, timeout);
  }

  /** Returns the API of mirrors, which copy topics of another cluster. */
  public MirrorAdmin mirrors() {
    return new MirrorAdmin(calls, timeout);
  }

  /** Returns the API for single fetches. */
  public Reader reader() {
    return new Reader(calls, timeout);
  }

  /** Creates a producer for one topic. It sends nothing before the first record. */
  public Producer producer(String topic, ProducerOptions wanted) {
    Producer producer = producer(topic, wanted, tracer, output);
    producers.add(producer.core());
    return producer;
  }

  private Producer producer(
      String topic, ProducerOptions wanted, SafeTracer sends, @Nullable OutputLedger ledger) {
    return Producer.open(
        new ProducerContext(brokers, timer, topic, options.withListener(wanted)),
        sends,
        rules,
        producers,
        ledger);
  }

  /**
   * Sends text as UTF-8. See {@link #send(String, Record)}.
   *
   * @param key null for none
   * @param value null for none
   */
  public CompletableFuture<Acknowledged> send(
      String topic, @Nullable String key, @Nullable String value) {
    return send(topic, KeyValues.record(key, value));
  }

  /**
   * Sends a record with a producer that all threads share. It has the default options, and {@link
   * #close} flushes it. See {@link Producer#send(Record, Integer)}.
   */
  public CompletableFuture<Acknowledged> send(String topic, Record record) {
    return shared.use(topic, producer -> producer.send(record));
  }

  /** Sends a job with the shared producer. See {@link Producer#sendAfter}. */
  public CompletableFuture<Acknowledged> sendAfter(String topic, Record record, Duration delay) {
    return sendAt(topic, record, RecordRules.after(delay));
  }

  /** Sends a job with the shared producer. See {@link Producer#sendAt}. */
  public CompletableFuture<Acknowledged> sendAt(String topic, Record record, Instant time) {
    return shared.use(topic, producer -> producer.sendAt(record, time));
  }

  /**
   * Returns the record with a delivery time, for a transaction, a batch or a chosen partition. It
   * sends nothing.
   *
   * @throws AlmadiaException where {@link Producer#sendAt} would fail
   */
  public Record withDeliveryTime(String topic, Record record, Instant time) {
    Record timed = RecordRules.withTime(record, time);
    rules.checkTime(topic, time, timeout);
    return timed;
  }

  /** Begins a transaction with the default options. */
  public Transaction transaction() {
    return transaction(TransactionOptions.defaults());
  }

  /**
   * Begins a transaction. Transactions reuse each other's streams and handles, so a loop needs no
   * setup of its own.
   */
  public Transaction transaction(TransactionOptions wanted) {
    return Transaction.begin(transactionCalls, wanted);
  }

  private int partitionsOf(String topic) {
    try {
      return admin().getTopic(topic).getPartitions();
    } catch (AlmadiaException e) {
      if (e.code() != Status.Code.NOT_FOUND) {
        throw e;
      }
      // A broker that creates topics at their first use does so in this call.
      Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
      return admin().resolveOffsets(topic, List.of(), latest).size();
    }
  }

  private Producer stagingProducer(ProducerPool.Key key) {
    int partitions = partitionsOf(key.topic());
    // The transaction traces its records, whose futures never complete.
    Producer producer = producer(key.topic(), key.options(), SafeTracer.NONE, null);
    producer.core().setPartitions(partitions);
    return producer;
  }

  /** Joins a consumer group, to read, process and write each record exactly once. */
  public ExactlyOnceConsumer exactlyOnce(ConsumerOptions wanted) {
    return exactlyOnce(wanted, TransactionOptions.defaults());
  }

  /**
   * Creates an exactly-once consumer whose transactions have this timeout and these producer
   * options. See {@link #exactlyOnce(ConsumerOptions)}.
   */
  public ExactlyOnceConsumer exactlyOnce(ConsumerOptions wanted, TransactionOptions results) {
    return new ExactlyOnceConsumer(
        context(wanted.withExactlyOnce(), true), transactionCalls, results, null);
  }

  /**
   * Joins a consumer group, and passes records to the handler until the consumer is closed. What
   * the handler sends to its output is committed exactly once. If it throws, its record comes again
   * after a backoff, while the other partitions go on.
   */
  public ExactlyOnceConsumer exactlyOnce(ConsumerOptions wanted, ExactlyOnceHandler handler) {
    return exactlyOnce(wanted, TransactionOptions.defaults(), handler);
  }

  /**
   * Runs a handler in transactions with this timeout and these producer options. See {@link
   * #exactlyOnce(ConsumerOptions, ExactlyOnceHandler)}.
   */
  public ExactlyOnceConsumer exactlyOnce(
      ConsumerOptions wanted, TransactionOptions results, ExactlyOnceHandler handler) {
    return ExactlyOnceConsumer.run(
        context(wanted.withExactlyOnce(), true), transactionCalls, results, handler);
  }

  /** Subscribes with the default options. See {@link #subscribe(String, List, ReadOptions)}. */
  public Subscription subscribe(String topic, List<Stretch> stretches) {
    return subscribe(topic, stretches, ReadOptions.defaults());
  }

  /** Joins a consumer group. The caller gets records with {@link GroupConsumer#poll}. */
  public GroupConsumer consumer(ConsumerOptions wanted) {
    return GroupConsumer.open(context(wanted, true), null);
  }

  /** Joins a consumer group, and passes records to the handler until the consumer is closed. */
  public GroupConsumer consumer(ConsumerOptions wanted, RecordHandler handler) {
    return GroupConsumer.run(context(wanted, false), handler);
  }

  /** Returns the plain calls on a queue group's topic. */
  public QueueClient queue(String group, String topic) {
    return new QueueClient(calls, timeout, leaseMarks, group, topic);
  }

  /** Passes the records of a queue to the handler until the worker is closed. */
  public Worker worker(WorkerOptions wanted, JobHandler handler) {
    QueueClient queue = queue(wanted.group(), wanted.topic());
    return Worker.start(
        new Worker.Context(queue, timer, brokers.clock(), tracer, output, members),
        options.withListener(wanted),
        handler);
  }

  private ConsumerContext context(ConsumerOptions wanted, boolean isPolled) {
    return new ConsumerContext(
        brokers,
        leaders,
        timer,
        timeout,
        options.withListener(wanted),
        isPolled,
        tracer,
        output,
        members);
  }

  /**
   * Reads offset ranges of partitions; a range may be open-ended. See {@link Subscription}.
   *
   * @param stretches at least one range, and at most one per partition
   */
  public Subscription subscribe(String topic, List<Stretch> stretches, ReadOptions wanted) {
    return new Subscription(
        new SubscriptionContext(brokers, leaders, timer, topic, wanted), stretches);
  }

  /**
   * Appends one batch and waits for the result. Retries on the next broker only if the batch was
   * certainly not applied. A batch for several partitions fails unless all its parts are stored. If
   * {@code require_all_parts} is false, check each result instead.
   *
   * @throws AlmadiaException on failure, with the write's outcome
   */
  public ProduceResponse produce(ProduceRequest request) {
    return calls.write(ProducerServiceGrpc.getProduceMethod(), request, timeout);
  }

  /**
   * Appends one batch only if the partition ends at the expected offset. Retries like {@link
   * #produce}.
   *
   * @param expectedOffset the offset that the first record must get
   * @throws AlmadiaException on failure, with the write's outcome; EXPECTED_OFFSET_MISMATCH if the
   *     partition ends at another offset
   */
  public ProduceResponse produceAt(
      String topic, int partition, long expectedOffset, PreparedBatch batch) {
    return calls.write(
        OpaqueMethods.PRODUCE,
        OpaqueProduceRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setExpectedNextOffset(expectedOffset)
            .setBatch(batch.opaque())
            .build(),
        timeout);
  }

  /**
   * Appends one batch through the current broker, without retries. After a failure, later calls use
   * the next broker. The future completes on a gRPC thread; its error is an {@link
   * AlmadiaException}.
   */
  public CompletableFuture<ProduceResponse> produceOnce(ProduceRequest request, Duration deadline) {
    return calls.once(ProducerServiceGrpc.getProduceMethod(), request, deadline);
  }

  /**
   * Flushes all producers of this client, including those of {@link #send}. See {@link
   * Producer#flush}.
   *
   * @return false on timeout, or if the thread was interrupted
   * @throws AlmadiaException once, if a record has failed unseen
   */
  public boolean flush(Duration atMost) {
    boolean isDone = producers.flush(atMost);
    raiseUnseen();
    return isDone;
  }

  private void raiseUnseen() {
    try {
      output.raiseUnseen();
    } finally {
      producers.updateHook();
    }
  }

  /**
   * Closes the consumers and workers, whose handlers can send until they have ended. It then waits
   * for the records of {@link #send}, and up to {@link ClientOptions#flushTimeout} for those of
   * other open producers, and for asynchronous commits. Last, it cancels all calls in flight and
   * closes the connections, within about two seconds.
   *
   * @throws AlmadiaException if the close of a consumer fails, or a record has failed unseen; the
   *     client is closed even so
   */
  @Override
  public void close() {
    List<RuntimeException> failures = new ArrayList<>(members.close());
    shared.close();
    producers.close();
    // Only asynchronous commits are left. Those that the close cancels must fail before it looks.
    output.awaitSettled(options.flushTimeout());
    transactionCalls.close();
    timer.shutdownNow();
    brokers.close();
    output.awaitSettled(Duration.ofSeconds(1));
    try {
      raiseUnseen();
    } catch (AlmadiaException e) {
      failures.add(e);
    }
    if (!failures.isEmpty()) {
      RuntimeException first = failures.remove(0);
      failures.forEach(first::addSuppressed);
      throw first;
    }
  }

  private void atExit() {
    members.closeAtExit().forEach(FailureLog::errorAtExit);
    producers.flushAtExit();
  }
}
