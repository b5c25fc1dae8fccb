// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.internal.v1.OpaqueSubscribedRecords;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reads offset ranges of partitions over {@code Subscribe}. After an interruption it resumes at the
 * same offsets on the next broker. Read it from one thread.
 *
 * <p>Each partition has its own stream; above {@value #STREAMS_MAX} partitions, streams are shared.
 * Each stream buffers at most one message, and requests the next when that one is taken. A message
 * has at most 3.5 MiB, unless a single record set is larger.
 *
 * <p>{@link #poll} throws after two minutes without a response from any broker. It throws at once
 * for an error that is not retryable, such as the removal of unread records, unless the options
 * skip them.
 *
 * <p>A stream starts on the current broker, so the first records arrive without a lookup. They name
 * the leader, and the partition moves there once {@link LeaderLocator} has found it. If the direct
 * stream fails, the partition returns to the current broker at once; only errors from that broker
 * count as failures. Shared streams are regrouped by leader at most once a second, because that
 * restarts them. A subscription of more than {@value #STREAMS_ALWAYS_ACCEPTED} partitions looks up
 * the leaders first, for at most half a second, and starts there.
 */
public final class Subscription implements AutoCloseable {
  /** Beyond so many streams, partitions share them. */
  static final int STREAMS_MAX = 64;

  /**
   * Streams that every broker accepts on one connection. Beyond this, its limits are queried first.
   */
  private static final int STREAMS_ALWAYS_ACCEPTED = 10;

  private static final long SILENCE_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);
  private static final int PROGRESS_INTERVAL_MS = 1_000;
  private static final long SORT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A dead broker can delay the lookup of leaders; reading then starts with what is known. */
  private static final Duration FIND_LEADERS_MAX = Duration.ofMillis(500);

  private static final int PROGRESS_INTERVAL_MS_MAX = 10_000;

  /** Up to this many partitions report progress every second. With more, the interval grows. */
  private static final int PROGRESS_PARTITIONS = 1_000;

  private static final FailureLog FAILURES =
      new FailureLog(LoggerFactory.getLogger(Subscription.class), System::nanoTime);

  private final SubscriptionContext context;
  private final BrokerConnections brokers;
  private final LinkedBlockingQueue<SubscribeStream.Event> queue = new LinkedBlockingQueue<>();
  private final Set<SubscribeStream> streams = ConcurrentHashMap.newKeySet();
  private @Nullable AlmadiaException lastFailure;
  private final Set<Integer> missedDeletes = new HashSet<>();
  private int partitionsPerStream;
  private final int progressMs;
  private int unfinished;

  /** One above the highest partition that is or was read. */
  private int nextPartition;

  /** The highest partition count that a broker has reported; 0 if the topic never grew. */
  private int grownTo;

  private boolean followsGrowth;
  private boolean followsLogStart;
  private Consumer<SearchReport> searchListener = report -> {};

  /** Volatile because another thread, such as a shutdown hook, may close the subscription. */
  private volatile boolean closed;

  /** The first lookup of leaders, and the stream that waits for it. */
  private CompletableFuture<Map<Integer, Integer>> firstLeaders =
      CompletableFuture.completedFuture(Map.of());

  private @Nullable SubscribeStream firstStream;

  private long sortedNanos = System.nanoTime();

  /**
   * Whether records have arrived. A program that reads only once should not pay for leader lookups.
   */
  private boolean hasRead;

  /**
   * Records or progress of one partition.
   *
   * @param partition the partition
   * @param records the records in order; empty for a progress update
   * @param nextOffset the next offset to be read
   * @param highWatermark end of the readable records (exclusive)
   * @param caughtUp whether all readable records have been delivered
   * @param lostRecords number of records before nextOffset that were removed unread; an upper bound
   *     on a compacted topic. 0 unless the options skip data loss, or after {@link #followLogStart}
   * @param servedBy id of the broker whose replica was read; 0 without records
   * @param stalenessMs upper bound of the response's staleness, in milliseconds; 0 from a leader
   */
  public record Chunk(
      int partition,
      List<ReadRecord> records,
      long nextOffset,
      long highWatermark,
      boolean caughtUp,
      long lostRecords,
      int servedBy,
      int stalenessMs) {}

  Subscription(SubscriptionContext context, List<Stretch> stretches) {
    this.context = context;
    this.brokers = context.brokers();
    Set<Integer> seen = new HashSet<>();
    List<SubscribedPartition> partitions = new ArrayList<>();
    for (Stretch stretch : stretches) {
      if (!seen.add(stretch.partition())) {
        throw new IllegalArgumentException("partition " + stretch.partition() + " named twice");
      }
      nextPartition = Math.max(nextPartition, stretch.partition() + 1);
      if (stretch.startOffset() < stretch.endOffset()) {
        partitions.add(new SubscribedPartition(stretch));
      }
    }
    this.unfinished = partitions.size();
    this.partitionsPerStream = Math.max(1, (unfinished + STREAMS_MAX - 1) / STREAMS_MAX);
    this.progressMs =
        Math.min(
            PROGRESS_INTERVAL_MS_MAX,
            PROGRESS_INTERVAL_MS * Math.max(1, unfinished / PROGRESS_PARTITIONS));
    if (partitions.size() > STREAMS_ALWAYS_ACCEPTED && context.options().isDirect()) {
      findLeaders(partitions);
    } else {
      open(partitions);
    }
  }

  /** A placeholder stream holds the partitions. The end of the lookup reopens them. */
  private void findLeaders(List<SubscribedPartition> partitions) {
    SubscribeStream waiting = start(brokers.current(), false, partitions);
    Duration waitMax = brokers.clock().realTime(FIND_LEADERS_MAX);
    firstLeaders = context.leaders().findAll(context.topic(), nextPartition, waitMax);
    firstStream = waiting;
    var unused =
        firstLeaders.thenRun(() -> queue.add(new SubscribeStream.Event(waiting, null, null)));
  }

  /**
   * Also reads the partitions that are added to the topic, each from offset 0 and without an end.
   * Use it if the ranges cover the whole topic.
   *
   * @return this subscription
   */
  public Subscription followGrowth() {
    followsGrowth = true;
    openAdded();
    return this;
  }

  /**
   * Starts a range at the log start if retention passes it before its first record is read. {@link
   * Chunk#lostRecords} reports the gap. Use it if the ranges were resolved from the earliest
   * offsets, which a busy topic may remove a moment later.
   *
   * @return this subscription
   */
  public Subscription followLogStart() {
    followsLogStart = true;
    return this;
  }

  /**
   * Passes on the reports of a search, during {@link #poll}. Each covers what no earlier one did,
   * so add them up.
   *
   * @return this subscription
   */
  public Subscription onSearchReport(Consumer<SearchReport> listener) {
    searchListener = listener;
    return this;
  }

  private void openAdded() {
    if (!followsGrowth || nextPartition >= grownTo) {
      return;
    }
    List<SubscribedPartition> added =
        IntStream.range(nextPartition, grownTo)
            .mapToObj(number -> new SubscribedPartition(new Stretch(number, 0, Stretch.NO_END)))
            .toList();
    nextPartition = grownTo;
    unfinished += added.size();
    partitionsPerStream = (unfinished + STREAMS_MAX - 1) / STREAMS_MAX;
    open(added);
  }

  /**
   * Whether compaction may have removed a tombstone of this partition before it was read. A table
   * that was built from the records may then have deleted keys. This happens to a reader that is
   * more than {@code compaction.deletes} behind.
   */
  public boolean mayHaveMissedDeletes(int partition) {
    return missedDeletes.contains(partition);
  }

  /** Whether every range has been read to its end. */
  public boolean isDone() {
    return unfinished == 0;
  }

  /**
   * Returns the next chunk, waiting up to the timeout.
   *
   * @return null on timeout, when all ranges are done, or if the thread was interrupted
   * @throws AlmadiaException if a partition cannot be read any further
   */
  public @Nullable Chunk poll(Duration timeout) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    try {
      while (unfinished > 0 && !closed) {
        leaveSilent();
        sortByLeader();
        long leftNanos = endNanos - System.nanoTime();
        long sliceNanos = Math.min(leftNanos, TimeUnit.SECONDS.toNanos(1));
        var event = queue.poll(Math.max(0, sliceNanos), TimeUnit.NANOSECONDS);
        Chunk chunk = event == null ? null : handle(event);
        if (chunk != null) {
          return chunk;
        }
        if (event == null && leftNanos <= 0) {
          return null;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return null;
  }

  /** Ends all streams. */
  @Override
  public void close() {
    closed = true;
    streams.forEach(SubscribeStream::end);
    queue.clear();
  }

  /** Reads partitions at the broker in use, which reads any. */
  private void open(List<SubscribedPartition> partitions) {
    open(brokers.current(), false, partitions);
  }

  private void open(
      BrokerConnections.Target target, boolean isDirect, List<SubscribedPartition> partitions) {
    if (target.info() == null && partitions.size() > STREAMS_ALWAYS_ACCEPTED) {
      start(target, isDirect, partitions).ask();
      return;
    }
    for (int from = 0; from < partitions.size(); from += partitionsPerStream) {
      int to = Math.min(partitions.size(), from + partitionsPerStream);
      begin(start(target, isDirect, partitions.subList(from, to)));
    }
  }

  private SubscribeStream start(
      BrokerConnections.Target target, boolean isDirect, List<SubscribedPartition> partitions) {
    var stream = new SubscribeStream(target, isDirect, partitions, progressMs, queue::add);
    streams.add(stream);
    if (closed) {
      stream.end();
    }
    return stream;
  }

  private void begin(SubscribeStream stream) {
    stream.begin(context.options().addTo(SubscribeRequest.newBuilder()).setTopic(context.topic()));
  }

  private void end(SubscribeStream stream) {
    stream.end();
    streams.remove(stream);
  }

  private void leaveSilent() {
    for (SubscribeStream stream : streams) {
      if (stream.isSilent()) {
        failed(
            stream,
            AlmadiaException.local(
                Status.Code.UNAVAILABLE,
                "no message from the broker for " + stream.silenceMsMax() + " ms",
                Outcome.NOT_APPLIED,
                "Subscribe",
                stream.target().address()));
      }
    }
  }

  private @Nullable Chunk handle(SubscribeStream.Event event) {
    SubscribeStream from = event.from();
    if (from.isOver()) {
      return null;
    }
    if (event.failure() != null) {
      Chunk gap = skipToLogStart(from, event.failure());
      if (gap != null) {
        return gap;
      }
      failed(from, event.failure());
    } else if (event.message() != null) {
      return take(from, event.message());
    } else if (from.equals(firstStream)) {
      end(from);
      openAtLeaders(from.partitions());
    } else {
      // A pause is over, or the broker has told its limits.
      end(from);
      open(from.isDirect() ? from.target() : brokers.current(), from.isDirect(), from.partitions());
    }
    return null;
  }

  private @Nullable Chunk take(SubscribeStream from, RawMessage raw) {
    OpaqueSubscribeResponse message;
    try {
      message = SharingMarshaller.parse(OpaqueSubscribeResponse.parser(), raw.take());
    } catch (IOException e) {
      // gRPC cancels a call whose response it cannot parse.
      Status status = Status.CANCELLED.withDescription("Failed to read message.").withCause(e);
      failed(
          from,
          AlmadiaException.ofRead(status.asException(), "Subscribe", from.target().address()));
      return null;
    }
    if (message.hasRecords()
        && !message.getRecords().hasSearch()
        && Searches.isSearch(context.options().filter())) {
      failed(from, notSearched(from));
      return null;
    }
    Chunk chunk = null;
    switch (message.getMessageCase()) {
      case RECORDS -> {
        SubscribedPartition of = from.partition(message.getRecords().getPartition());
        chunk = of == null ? null : records(from, of, message.getRecords());
      }
      case PROGRESS -> {
        SubscribedPartition of = from.partition(message.getProgress().getPartition());
        chunk = of == null ? null : progress(from, of, message.getProgress());
      }
      case DATA_LOSS -> {
        DataLoss loss = message.getDataLoss();
        SubscribedPartition of = from.partition(loss.getPartition());
        if (of != null) {
          of.heard();
          of.taken(loss.getNextOffset());
          chunk = news(of, false, loss.getLostRecords());
        }
      }
      case GOING_AWAY -> move(from, message.getGoingAway());
      case MESSAGE_NOT_SET -> {
        // A message of a newer server.
      }
    }
    from.next();
    return chunk;
  }

  /** During an upgrade a stream may reach an older broker, which sends all records. */
  private static AlmadiaException notSearched(SubscribeStream from) {
    return AlmadiaException.local(
        Status.Code.FAILED_PRECONDITION,
        "The broker cannot search; finish the upgrade of the cluster",
        Outcome.NOT_APPLIED,
        "Subscribe",
        from.target().address());
  }

  private Chunk records(
      SubscribeStream from, SubscribedPartition of, OpaqueSubscribedRecords records) {
    if (records.hasSearch()) {
      searchListener.accept(records.getSearch());
    }
    if (of.tombstones.hasMissed(
            of.nextOffset(),
            records.getLogStartOffset(),
            records.getCompactedBefore(),
            records.getDeletesRemovedBefore())
        && missedDeletes.add(of.number())) {
      FAILURES.warn(
          context.topic(),
          "a subscription to '"
              + context.topic()
              + "' may have missed tombstones, which compaction has removed. "
              + TombstoneWatch.REMEDY,
          null);
    }
    List<ReadRecord> list = new ArrayList<>();
    for (ByteString batch : records.getBatchesList()) {
      Batches.unpack(of.number(), batch, of.nextOffset(), of.endOffset(), list);
    }
    of.heard();
    of.servedBy(records.getServedBy());
    of.taken(records.getNextOffset(), records.getHighWatermark());
    if (of.isDone()) {
      finish(from, of);
    } else {
      follow(from, of);
    }
    return new Chunk(
        of.number(),
        list,
        of.nextOffset(),
        of.highWatermark(),
        of.nextOffset() >= of.highWatermark(),
        0,
        records.getServedBy(),
        records.getStalenessMs());
  }

  private Chunk progress(SubscribeStream from, SubscribedPartition of, SubscribeProgress progress) {
    if (progress.hasSearch()) {
      searchListener.accept(progress.getSearch());
    }
    of.heard();
    of.servedBy(progress.getServedBy());
    of.taken(progress.getNextOffset(), progress.getHighWatermark());
    grownTo = Math.max(grownTo, progress.getPartitions());
    openAdded();
    if (progress.getDone()) {
      finish(from, of);
    }
    return news(of, progress.getCaughtUp(), 0);
  }

  private static Chunk news(SubscribedPartition of, boolean caughtUp, long lostRecords) {
    return new Chunk(
        of.number(), List.of(), of.nextOffset(), of.highWatermark(), caughtUp, lostRecords, 0, 0);
  }

  private void finish(SubscribeStream from, SubscribedPartition of) {
    unfinished--;
    from.partitions().remove(of);
    if (from.partitions().isEmpty()) {
      end(from);
    }
  }

  /** Carries on at the leader if that is another broker than this one, and there is a way. */
  private void follow(SubscribeStream from, SubscribedPartition of) {
    boolean isFirst = !hasRead;
    hasRead = true;
    BrokerConnections.Target way = isFirst || partitionsPerStream > 1 ? null : wayTo(of);
    if (way != null && !way.equals(from.target())) {
      end(from);
      open(way, true, from.partitions());
    }
  }

  private BrokerConnections.@Nullable Target wayTo(SubscribedPartition of) {
    if (of.leader() == 0) {
      of.servedBy(firstLeaders.getNow(Map.of()).getOrDefault(of.number(), 0));
    }
    return context.options().isDirect()
        ? context.leaders().find(of.leader(), context.topic(), of.number())
        : null;
  }

  /** Restarts the shared streams whose partitions have a reachable leader on another broker. */
  private void sortByLeader() {
    long nowNanos = System.nanoTime();
    if (partitionsPerStream == 1 || nowNanos - sortedNanos < SORT_NANOS) {
      return;
    }
    sortedNanos = nowNanos;
    Set<SubscribeStream> torn = new LinkedHashSet<>();
    Set<BrokerConnections.Target> gaining = new HashSet<>();
    List<SubscribeStream> running = streams.stream().filter(SubscribeStream::isBegun).toList();
    for (SubscribeStream stream : running) {
      for (SubscribedPartition each : stream.partitions()) {
        BrokerConnections.Target way = wayTo(each);
        if (way != null && !way.equals(stream.target())) {
          torn.add(stream);
          gaining.add(way);
        }
      }
    }
    for (SubscribeStream stream : running) {
      // Else each move would leave another small stream.
      boolean hasRoom = 2 * stream.partitions().size() <= partitionsPerStream;
      if (hasRoom && gaining.contains(stream.target())) {
        torn.add(stream);
      }
    }
    torn.forEach(this::end);
    openAtLeaders(torn.stream().flatMap(stream -> stream.partitions().stream()).toList());
  }

  /** Reads each partition at its leader if that is connected, or else at the current broker. */
  private void openAtLeaders(List<SubscribedPartition> partitions) {
    List<SubscribedPartition> back = new ArrayList<>();
    Map<BrokerConnections.Target, List<SubscribedPartition>> led = new LinkedHashMap<>();
    for (SubscribedPartition each : partitions) {
      BrokerConnections.Target way = wayTo(each);
      (way == null ? back : led.computeIfAbsent(way, w -> new ArrayList<>())).add(each);
    }
    open(back);
    led.forEach((leader, its) -> open(leader, true, its));
  }

  /** Carries on elsewhere at once, if there is another broker; else until this one ends it. */
  private void move(SubscribeStream from, GoingAway asked) {
    context.leaders().avoid(from.target());
    boolean isElsewhere = brokers.leave(from.target(), asked) != null;
    if (isElsewhere || from.isDirect()) {
      end(from);
      open(from.partitions());
    }
  }

  /** Null unless the failure is one that {@link #followLogStart} covers. */
  private @Nullable Chunk skipToLogStart(SubscribeStream from, AlmadiaException failure) {
    List<SubscribedPartition> blamed = blamed(from, failure);
    String told = failure.metadata().getOrDefault("log_start_offset", "");
    long logStart = told.matches("[0-9]{1,18}") ? Long.parseLong(told) : 0;
    if (!followsLogStart
        || failure.metadata().containsKey("given_up")
        || !failure.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE))
        || blamed.size() != 1
        || !blamed.get(0).mayStartAt(logStart)) {
      return null;
    }
    SubscribedPartition of = blamed.get(0);
    long lostRecords = logStart - of.nextOffset();
    of.startAt(logStart);
    end(from);
    open(from.target(), from.isDirect(), from.partitions());
    return news(of, false, lostRecords);
  }

  /** Tries again after a pause, unless that is in vain. */
  private void failed(SubscribeStream from, AlmadiaException failure) {
    end(from);
    lastFailure = failure;
    if (from.isDirect()) {
      context.leaders().avoid(from.target());
      brokers.failed(from.target());
      open(from.partitions());
      return;
    }
    long nowNanos = System.nanoTime();
    List<SubscribedPartition> blamed = blamed(from, failure);
    blamed.forEach(each -> each.failed(nowNanos));
    boolean isLong =
        blamed.stream().anyMatch(each -> each.failingNanos(nowNanos) > SILENCE_NANOS_MAX);
    // This broker may not have heard of a growth that another one reported.
    boolean isLagging =
        failure.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND))
            && blamed.stream().allMatch(each -> each.number() < grownTo);
    if (!(failure.isTransient() || isLagging) || isLong) {
      // Later polls continue with the other partitions.
      from.partitions().removeAll(blamed);
      open(from.partitions());
      throw failure;
    }
    brokers.failed(from.target());
    SubscribeStream next = start(from.target(), false, from.partitions());
    int failuresInRow =
        blamed.stream().mapToInt(SubscribedPartition::failuresInRow).max().orElse(1);
    try {
      var unused =
          context
              .timer()
              .schedule(
                  () -> queue.add(new SubscribeStream.Event(next, null, null)),
                  UnaryCalls.pauseMs(failuresInRow, failure),
                  TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      throw failure;
    }
  }

  /** The partition that an error names, if it is one of the stream's; else all of them. */
  private static List<SubscribedPartition> blamed(SubscribeStream from, AlmadiaException failure) {
    String named = failure.metadata().getOrDefault("partition", "");
    List<SubscribedPartition> all = List.copyOf(from.partitions());
    List<SubscribedPartition> fitting =
        all.stream().filter(each -> named.equals(String.valueOf(each.number()))).toList();
    return fitting.isEmpty() ? all : fitting;
  }

  /** The newest failure of a stream, also one that is being retried; null if there was none. */
  public @Nullable AlmadiaException lastFailure() {
    return lastFailure;
  }
}
