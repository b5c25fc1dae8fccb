// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import com.google.protobuf.ByteString;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Batches;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.Outcome;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Value;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The writers of the steady load, recorded in a history. Streams share the load, start at different
 * brokers and fail over as the Java client does. Each broker also gets a few unary calls without
 * retry or failover, which show what a client of only that broker sees. One thread calls; responses
 * arrive on others.
 */
public final class SteadyWriters implements AutoCloseable {
  /** Answers of unary calls that may be missing at one time, for each broker. */
  private static final int PROBES_UNDER_WAY_MAX = 1_000;

  /** The report lists this many failed writes and as many failed probes, and counts the rest. */
  private static final int FAILURES_KEPT_MAX = 1_000;

  /** Longer than a broker looks for a leader, so that its own answer arrives. */
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(10);

  /** Hears what becomes of the records of streams. Any thread; all times are System.nanoTime. */
  public interface Listener {
    void acknowledged(long dueNanos, long nowNanos);

    default void failed(long dueNanos, long nowNanos) {}
  }

  /**
   * A write that failed.
   *
   * @param begunMillis when it was sent, wall clock since 1970
   * @param millis when it failed, likewise
   * @param probe whether it was a unary call to one broker, tried once
   * @param where that broker, or the one that a stream used
   */
  public record Failure(
      long begunMillis,
      long millis,
      boolean probe,
      String where,
      int partition,
      Outcome outcome,
      String text) {}

  static final Produce.Sending NUMBERED =
      new Produce.Sending(Produce.Durability.SYNCED, 1, true, Produce.Copies.ONE);

  private final Recorder recorder;
  private final PartitionId topic;
  private final int partitions;
  private final ProducerOptions options;
  private final Produce.Sending sending;
  private final Listener listener;
  private final List<AlmadiaClient> clients = new ArrayList<>();
  private final List<Producer> streams = new ArrayList<>();
  private final List<Probe> probes = new ArrayList<>();
  private final List<Failure> failures = Collections.synchronizedList(new ArrayList<>());
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong failedProbes = new AtomicLong();
  private long nextSequence;

  private record Probe(int client, String where, AlmadiaClient to, Semaphore room) {}

  /**
   * A write without an answer.
   *
   * @param millis when it was sent, wall clock since 1970
   */
  private record Sent(Recorder.Begun<Produce> begun, int partition, long millis) {}

  /**
   * Writers of a topic; nothing is sent.
   *
   * @param topic its name and id; the number is not used
   * @param options of the streams
   */
  public SteadyWriters(
      Recorder recorder,
      PartitionId topic,
      int partitions,
      ProducerOptions options,
      Listener listener) {
    this.recorder = recorder;
    this.topic = topic;
    this.partitions = partitions;
    this.options = options;
    this.sending = options.isIdempotent() ? NUMBERED : Produce.Sending.STREAMED;
    this.listener = listener;
  }

  /** Adds as many streams, and a prober for each address if there are to be any. */
  public void connect(ClientOptions cluster, int streamCount, boolean isProbed) {
    for (int i = 0; i < streamCount; i++) {
      AlmadiaClient client = Clients.connectRotated(cluster, i, PROBE_DEADLINE);
      clients.add(client);
      streams.add(client.producer(topic.topic(), options));
    }
    for (HostAndPort address : isProbed ? cluster.servers() : List.<HostAndPort>of()) {
      AlmadiaClient client = Clients.connectTo(cluster, address, PROBE_DEADLINE);
      clients.add(client);
      int number = streamCount + probes.size();
      Semaphore room = new Semaphore(PROBES_UNDER_WAY_MAX);
      probes.add(new Probe(number, address.toString(), client, room));
    }
  }

  /** Number of brokers that get unary calls. */
  public int probeCount() {
    return probes.size();
  }

  /** Sends record number i of the load; it goes to the partition and stream of its number. */
  public void send(long i, long dueNanos) {
    int partition = (int) (i % partitions);
    // The same stream for all of a partition, so that its order can be judged.
    int number = partition % streams.size();
    Value value = new Value(number, nextSequence++, topic.topicId());
    Sent sent = begin(number, partition, value, sending);
    try {
      var _ =
          streams
              .get(number)
              .send(recordOf(value), partition)
              .whenComplete((place, error) -> streamed(sent, dueNanos, place, error));
    } catch (AlmadiaException e) {
      streamFailed(sent, dueNanos, e);
    }
  }

  private void streamFailed(Sent sent, long dueNanos, AlmadiaException failure) {
    fail(sent, false, failure.where(), failure);
    listener.failed(dueNanos, System.nanoTime());
  }

  private Sent begin(int client, int partition, Value value, Produce.Sending how) {
    PartitionId there = new PartitionId(topic.topic(), topic.topicId(), partition);
    Recorder.Begun<Produce> begun =
        recorder.begin(client, client, call -> Produce.begun(call, there, List.of(value), how));
    return new Sent(begun, partition, System.currentTimeMillis());
  }

  private void streamed(
      Sent sent, long dueNanos, @Nullable Acknowledged place, @Nullable Throwable error) {
    if (place != null) {
      sent.begun().complete(produce -> produce.applied(place.offset()));
      listener.acknowledged(dueNanos, System.nanoTime());
      return;
    }
    streamFailed(sent, dueNanos, of(error));
  }

  /** Sends a unary call to one broker. */
  public void probe(int which, long i) {
    Probe probe = probes.get(which);
    if (!probe.room().tryAcquire()) {
      return;
    }
    int partition = (int) (i % partitions);
    Value value = new Value(probe.client(), nextSequence++, topic.topicId());
    Sent sent = begin(probe.client(), partition, value, Produce.Sending.ONCE);
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(topic.topic())
            .setPartition(partition)
            .setBatch(Batches.of(List.of(recordOf(value))))
            .build();
    var _ =
        probe
            .to()
            .produceOnce(request, PROBE_DEADLINE)
            .whenComplete((answer, error) -> probed(probe, sent, answer, error));
  }

  private void probed(
      Probe probe, Sent sent, @Nullable ProduceResponse answer, @Nullable Throwable error) {
    probe.room().release();
    if (answer != null) {
      sent.begun().complete(produce -> produce.applied(answer.getResults(0).getFirstOffset()));
      return;
    }
    fail(sent, true, probe.where(), of(error));
  }

  private static Record recordOf(Value value) {
    return Record.newBuilder().setValue(ByteString.copyFrom(value.encode())).build();
  }

  static AlmadiaException of(@Nullable Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    if (cause instanceof AlmadiaException failure) {
      return failure;
    }
    throw new IllegalStateException("a write failed in an unknown way", cause);
  }

  static Produce failed(Produce produce, AlmadiaException failure) {
    return failure.outcome() == Outcome.NOT_APPLIED
        ? produce.notApplied(failure.reason())
        : produce.unknown(failure.reason());
  }

  private void fail(Sent sent, boolean isProbe, String where, AlmadiaException failure) {
    sent.begun().complete(produce -> failed(produce, failure));
    if ((isProbe ? failedProbes : failed).incrementAndGet() <= FAILURES_KEPT_MAX) {
      String reason = failure.reason().isEmpty() ? failure.code().name() : failure.reason();
      String text = reason + ": " + String.valueOf(failure.getMessage());
      failures.add(
          new Failure(
              sent.millis(),
              System.currentTimeMillis(),
              isProbe,
              where,
              sent.partition(),
              failure.outcome(),
              text));
    }
  }

  /**
   * Waits until each write has been answered.
   *
   * @return whether it was
   */
  public boolean flush(Duration atMost) throws InterruptedException {
    long endNanos = System.nanoTime() + atMost.toNanos();
    boolean isDone = true;
    for (Producer stream : streams) {
      isDone &= stream.flush(Duration.ofNanos(Math.max(1, endNanos - System.nanoTime())));
    }
    for (Probe probe : probes) {
      long leftNanos = Math.max(1, endNanos - System.nanoTime());
      isDone &= probe.room().tryAcquire(PROBES_UNDER_WAY_MAX, leftNanos, TimeUnit.NANOSECONDS);
    }
    return isDone;
  }

  /** The first thousand failed writes, and the first thousand failed probes. */
  public List<Failure> failures() {
    synchronized (failures) {
      return List.copyOf(failures);
    }
  }

  /** Number of failed records of streams. */
  public long failedCount() {
    return failed.get();
  }

  public long failedProbeCount() {
    return failedProbes.get();
  }

  @Override
  public void close() {
    // A stream that has nothing to wait for closes at once.
    streams.forEach(Producer::close);
    clients.forEach(AlmadiaClient::close);
  }
}
