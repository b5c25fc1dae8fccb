// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.ProducerOptions;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.history.check.Anomaly;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A fixed-rate load from the Java client's idempotent producers and subscriptions. Its {@link
 * Meter} measures availability and latency. One thread, except for {@link #meter}.
 */
public final class SteadyWorkload implements Workload {
  private static final int STREAMS = 3;
  private static final int READERS = 3;
  private static final Duration CALL = Duration.ofSeconds(20);
  private static final Duration KNOWN = Duration.ofSeconds(5);
  private static final long LOOK_NANOS = 20_000_000;

  /**
   * Describes the load.
   *
   * @param topic a name that is free; the topic is made, and deleted in the end
   * @param partitions of the topic
   * @param ratePerSecond records in a second
   * @param recordsMax it stops by itself after so many
   * @param keeps the topic stays
   */
  public record Terms(
      String topic, int partitions, int ratePerSecond, long recordsMax, boolean keeps) {}

  private final ClientOptions cluster;
  private final Terms terms;
  private final Recorder recorder = new Recorder(System::nanoTime);
  private final Meter meter = new Meter(System.nanoTime());
  private final Thread thread = new Thread(this::write, "almadia-chaos-steady");
  private @Nullable SteadyWriters writers;
  private @Nullable SteadyReaders readers;
  private boolean made;
  // Set by who finishes, read by the writing thread.
  private volatile boolean stopping;

  public SteadyWorkload(ClientOptions cluster, Terms terms) {
    this.cluster = cluster;
    this.terms = terms;
    thread.setDaemon(true);
  }

  public Meter meter() {
    return meter;
  }

  @Override
  public void start() {
    PartitionId topic = create();
    int partitions = terms.partitions();
    SteadyWriters writing =
        new SteadyWriters(recorder, topic, partitions, ProducerOptions.defaults(), meter);
    writers = writing;
    writing.connect(cluster, STREAMS, false);
    SteadyReaders reading = new SteadyReaders(recorder, topic, partitions, cluster, STREAMS);
    readers = reading;
    reading.start(READERS);
    thread.start();
  }

  private PartitionId create() {
    Topic wanted =
        Topic.newBuilder().setTopic(terms.topic()).setPartitions(terms.partitions()).build();
    try (AlmadiaClient client = Clients.connect(cluster, CALL)) {
      Topic topic =
          client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build());
      made = true;
      cluster.servers().forEach(this::awaitKnown);
      return new PartitionId(topic.getTopic(), topic.getTopicId(), PartitionId.UNKNOWN);
    }
  }

  /** A broker may hear of a new topic a moment later, and until then refuses readers for good. */
  private void awaitKnown(HostAndPort broker) {
    long startNanos = System.nanoTime();
    boolean isOver = false;
    try (AlmadiaClient client = Clients.connectTo(cluster, broker, KNOWN)) {
      while (!isOver) {
        try {
          isOver = client.admin().getTopic(terms.topic()).getTopicId() != 0;
        } catch (AlmadiaException e) {
          // One that cannot be reached keeps nobody from using the others.
          isOver = System.nanoTime() - startNanos > KNOWN.toNanos();
          LockSupport.parkNanos(LOOK_NANOS);
        }
      }
    }
  }

  /** Whether it writes: it has not been finished, and has not written all that it may. */
  public boolean isWriting() {
    return thread.isAlive();
  }

  private void write() {
    SteadyWriters writing = writers;
    if (writing == null) {
      return;
    }
    long startNanos = System.nanoTime();
    double pauseNanos = 1e9 / terms.ratePerSecond();
    for (long i = 0; i < terms.recordsMax() && !stopping; i++) {
      long dueNanos = startNanos + (long) (i * pauseNanos);
      for (long left = dueNanos - System.nanoTime();
          left > 0;
          left = dueNanos - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
      meter.due(dueNanos);
      writing.send(i, dueNanos);
    }
  }

  @Override
  public List<String> tooLittle() {
    return new Minimums(recorder.history()).writesAndReads().unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    SteadyWriters writing = writers;
    SteadyReaders reading = readers;
    if (writing == null || reading == null) {
      throw new IllegalStateException("not started");
    }
    List<Anomaly> broken = new ArrayList<>();
    try {
      stopping = true;
      thread.join(atMost.toMillis());
      if (!writing.flush(atMost)) {
        broken.add(late("every write is answered", "not all after " + atMost.toSeconds() + " s"));
      }
      List<Integer> behind = reading.finish(atMost);
      if (!behind.isEmpty()) {
        broken.add(
            late(
                "a healed cluster can be followed",
                "readers did not come to the end of partitions " + behind));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } catch (AlmadiaException e) {
      broken.add(late("a healed cluster can be read", String.valueOf(e.getMessage())));
    }
    reading
        .failures()
        .forEach(failure ->
            broken.add(late("a reader is served", String.valueOf(failure.getMessage()))));
    SortedMap<String, Long> operations = new TreeMap<>();
    operations.put("steady applied", meter.acknowledged());
    operations.put("steady failed", meter.failed());
    return new Account(recorder.history(), broken, operations);
  }

  private static Anomaly late(String rule, String text) {
    return new Anomaly(rule, "G11", text, List.of());
  }

  @Override
  public void close() {
    stopping = true;
    SteadyWriters writing = writers;
    if (writing != null) {
      writing.close();
    }
    SteadyReaders reading = readers;
    if (reading != null) {
      reading.stop();
    }
    if (!made || terms.keeps()) {
      return;
    }
    try (AlmadiaClient client = Clients.connect(cluster, CALL)) {
      client.admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(terms.topic()).build());
    } catch (AlmadiaException e) {
      // What stays has a name of its own, and disturbs nobody.
      return;
    }
  }
}
