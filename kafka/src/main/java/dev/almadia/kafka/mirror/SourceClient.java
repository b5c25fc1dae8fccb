// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.base.Splitter;
import com.google.common.net.HostAndPort;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import java.io.File;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the brokers of one source, on a thread of its own. It connects anew when the
 * source's file or one of its stores changes. Any thread may call; futures complete on its thread.
 */
final class SourceClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SourceClient.class);
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RELOAD_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long IDLE_POLL_MS = 500;

  /** Calls wait for a backoff or a throttle, whose end wakes nobody. */
  private static final long BUSY_POLL_MS = 20;

  /** A source that keeps announcing new addresses gets a new network. */
  private static final int LINKS_MAX = 1_024;

  /** A response, and the number of the connection that brought it. */
  record Reply(AbstractResponse response, long connection) {}

  record Call(AbstractRequest.Builder<?> request, CompletableFuture<Reply> done) {
    void fail(MirrorNote why) {
      done.completeExceptionally(MirrorErrors.ofSource(why));
    }
  }

  /**
   * A broker answers in order, and a quota pauses a whole connection. So fetches have their own,
   * and those that wait for records another.
   */
  private record Lane(String address, boolean fetches, boolean waits) {}

  /** Work for the thread. It starts once the network is there, and must end in time. */
  private record Task(
      Consumer<SourceNetwork> start,
      CompletableFuture<?> done,
      @Nullable Lane lane,
      long sinceNanos) {}

  private final Mirror mirror;
  private final Supplier<Map<String, String>> settingsNow;
  private final Thread thread;
  private final Queue<Task> submitted = new ConcurrentLinkedQueue<>();
  private final List<Task> started = new ArrayList<>();
  private final Map<Lane, SourceLink> links = new HashMap<>();
  private Map<String, String> settings = Map.of();
  private List<Long> storeTimes = List.of();
  private long loadedNanos;

  // Written by the thread, and read by callers that wake it.
  private volatile @Nullable SourceNetwork network;

  // Set by any thread.
  private volatile boolean isClosed;

  /** The supplier of the settings runs on the new thread, every few seconds. */
  SourceClient(Mirror mirror, String threadName, Supplier<Map<String, String>> settingsNow) {
    this.mirror = mirror;
    this.settingsNow = settingsNow;
    thread = new Thread(this::run, threadName);
    thread.setUncaughtExceptionHandler(Defects.current());
    thread.setDaemon(true);
    thread.start();
  }

  /** The addresses that the mirror or its file names. */
  CompletableFuture<List<String>> bootstrapServers() {
    CompletableFuture<List<String>> done = new CompletableFuture<>();
    // Kafka's clients accept a listener's name before an address.
    return submit(
        done,
        null,
        ready ->
            done.complete(
                Splitter.on(',')
                    .trimResults()
                    .omitEmptyStrings()
                    .splitToStream(settings.getOrDefault(ClientSettings.SERVERS, ""))
                    .map(server -> server.replaceFirst("^\\w+://", ""))
                    .toList()));
  }

  CompletableFuture<Reply> call(String address, boolean waits, AbstractRequest.Builder<?> request) {
    Call call = new Call(request, new CompletableFuture<>());
    HostAndPort parsed = parse(address);
    if (parsed == null) {
      call.fail(
          MirrorCode.SOURCE_UNREACHABLE.note(
              address.isEmpty()
                  ? "it has no leader on the source"
                  : "an address of the source is not HOST:PORT"));
      return call.done;
    }
    Lane lane = new Lane(address, request.apiKey() == ApiKeys.FETCH, waits);
    return submit(
        call.done,
        lane,
        ready ->
            links
                .computeIfAbsent(
                    lane,
                    same ->
                        new SourceLink(
                            ready,
                            SourceNetwork.node(links.size() + 1, parsed),
                            SafeText.of(address),
                            mirror.getSourceClusterId()))
                .add(call));
  }

  private static @Nullable HostAndPort parse(String address) {
    try {
      HostAndPort parsed = HostAndPort.fromString(address);
      return parsed.hasPort() && !parsed.getHost().isEmpty() ? parsed : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private <T> CompletableFuture<T> submit(
      CompletableFuture<T> done, @Nullable Lane lane, Consumer<SourceNetwork> start) {
    submitted.add(new Task(start, done, lane, System.nanoTime()));
    if (isClosed) {
      done.completeExceptionally(closed());
    }
    wake();
    return done;
  }

  private void wake() {
    LockSupport.unpark(thread);
    SourceNetwork current = network;
    if (current != null) {
      current.client.wakeup();
    }
  }

  private void run() {
    try {
      while (!isClosed) {
        try {
          turn();
        } catch (BrokerException e) {
          reset(e);
        } catch (RuntimeException e) {
          LOG.debug("the source of mirror {} has sent a malformed answer", mirror.getMirror(), e);
          reset(malformed());
        }
      }
    } finally {
      isClosed = true;
      reset(closed());
    }
  }

  static BrokerException malformed() {
    return MirrorErrors.ofSource(
        MirrorCode.SOURCE_UNREACHABLE.note(
            "the source's response does not follow Kafka's protocol; check that the address is a Kafka port"));
  }

  private static BrokerException closed() {
    return MirrorErrors.ofSource(
        MirrorCode.SOURCE_UNREACHABLE.note("this broker has closed its connections to the source"));
  }

  private void turn() {
    if (network == null && submitted.isEmpty()) {
      LockSupport.park(this);
      return;
    }
    SourceNetwork ready = load();
    for (Task task = submitted.poll(); task != null; task = submitted.poll()) {
      started.add(task);
      task.start.accept(ready);
    }
    for (Task task : started) {
      SourceLink link = links.get(task.lane);
      long quotaNanos = link == null ? 0 : TimeUnit.MILLISECONDS.toNanos(2L * link.quotaWaitMs());
      if (System.nanoTime() - task.sinceNanos > CALL_NANOS + quotaNanos) {
        task.done.completeExceptionally(
            MirrorErrors.ofSource(
                MirrorCode.SOURCE_UNREACHABLE.note("the source does not answer in time")));
      }
    }
    started.removeIf(task -> task.done.isDone());
    long nowMs = System.currentTimeMillis();
    links.values().forEach(link -> link.advance(nowMs));
    ready.client.poll(
        links.values().stream().anyMatch(SourceLink::hasWaitingCalls) ? BUSY_POLL_MS : IDLE_POLL_MS,
        nowMs);
  }

  /** The network for the present settings. */
  private SourceNetwork load() {
    SourceNetwork current = network;
    if (current != null
        && links.size() <= LINKS_MAX
        && System.nanoTime() - loadedNanos < RELOAD_NANOS) {
      return current;
    }
    loadedNanos = System.nanoTime();
    Map<String, String> read = settingsNow.get();
    List<Long> times =
        Stream.of("ssl.keystore.location", "ssl.truststore.location")
            .map(read::get)
            .filter(Objects::nonNull)
            .map(path -> new File(path).lastModified())
            .toList();
    if (current != null) {
      if (links.size() > LINKS_MAX || !read.equals(settings) || !times.equals(storeTimes)) {
        throw closed();
      }
      return current;
    }
    settings = read;
    storeTimes = times;
    try {
      current = new SourceNetwork(read);
    } catch (RuntimeException e) {
      throw refused("the client's settings do not work: " + ClientSettings.problemOf(e));
    }
    network = current;
    return current;
  }

  static BrokerException refused(String why) {
    return MirrorErrors.ofSource(MirrorCode.SOURCE_REFUSED.note(why));
  }

  /** Drops all connections, and fails all calls. The next call connects again. */
  private void reset(BrokerException why) {
    SourceNetwork current = network;
    network = null;
    links.clear();
    for (Task task = submitted.poll(); task != null; task = submitted.poll()) {
      started.add(task);
    }
    started.forEach(task -> task.done.completeExceptionally(why));
    started.clear();
    if (current != null) {
      current.close();
    }
  }

  @Override
  public void close() {
    isClosed = true;
    wake();
  }
}
