// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProduceWindow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends batches to one broker, in order, over one stream at a time. Under the producer's lock.
 *
 * <p>The home lane sends to the client's current broker. It lives as long as the producer, reopens
 * failed streams, and moves when its broker sends GoingAway. A direct lane sends to a partition
 * leader. When its stream fails, it returns its remaining batches to the producer.
 */
final class ProducerLane {
  /** The producer. All methods but {@link #locked} are called under its lock. */
  interface Owner {
    /** Takes the lock, runs the step, lets all lanes send what they may, and gives it back. */
    void locked(Runnable step);

    /** A stream is open. */
    void opened(ProducerLane lane, ProduceConnection stream);

    /** A stream reports the number of partitions. */
    void counted(ProduceConnection stream);

    /** The highest number of partitions that a broker has reported. */
    int partitions();

    /** How large batches may be; the same for all lanes. */
    BatchLimits limits();

    /** A batch was divided, and its parts are here in its place. */
    void divided(PendingBatch batch, List<PendingBatch> parts);

    /** A batch is acknowledged and no longer here. */
    void acknowledged(PendingBatch batch, ProduceStreamAck ack, String where);

    /** A batch is given up and no longer here. */
    void finish(PendingBatch batch, AlmadiaException failure, Outcome outcome);

    /** A stream ended with an error. */
    void streamFailed(AlmadiaException failure);

    /**
     * The stream was refused with an error that is not retryable. All waiting batches must fail.
     */
    void refused(AlmadiaException failure);

    /** The broker of a direct lane sent GoingAway. */
    void leaving(ProducerLane lane);

    /** A direct lane ended. {@code left} holds the batches that may be sent elsewhere, in order. */
    void lost(ProducerLane lane, AlmadiaException failure, List<PendingBatch> left);
  }

  private final Owner owner;
  private final BrokerConnections brokers;
  private final TimeoutClock clock;
  private final ScheduledExecutorService timer;
  private final String topic;
  private final ProducerOptions options;
  private final @Nullable ProducerSession session;
  private final BrokerConnections.@Nullable Target direct;

  /** Batches waiting to be sent or resent, in order. */
  private final Deque<PendingBatch> ready = new ArrayDeque<>();

  private final InFlightBatches inFlight = new InFlightBatches();
  private final ServerLimitsLookup serverLimits;
  private final Resends resends;
  private @Nullable ProduceConnection connection;

  /**
   * The next stream after GoingAway. It is used once it is open and nothing is in flight, because
   * two active streams would reorder batches.
   */
  private @Nullable ProduceConnection successor;

  /** The last stream that was reported to the owner as open. */
  private @Nullable ProduceConnection announced;

  private final AckDeadlines deadlines;

  /** When a batch was last acknowledged; System.nanoTime. */
  private long ackedNanos = System.nanoTime();

  /** Number of batches still to be sent one at a time, to find the one that was refused. */
  private int oneByOneCount;

  /** Reconnects since the last acknowledgement; determines the backoff. */
  private int failuresInRow;

  /** Why the last stream ended; null if something was acknowledged since. */
  private @Nullable AlmadiaException lastFailure;

  /** Whether a backoff or the cluster check must finish before a stream is opened. */
  private boolean reopening;

  /** The broker of a direct lane said that it is of the same cluster. */
  private boolean isChecked;

  private boolean closed;

  /**
   * A lane that has no stream yet.
   *
   * @param direct the one broker that it goes to; null for whichever is in use
   */
  ProducerLane(ProducerContext context, Owner owner, BrokerConnections.@Nullable Target direct) {
    this.owner = owner;
    this.brokers = context.brokers();
    this.clock = brokers.clock();
    this.timer = context.timer();
    this.topic = context.topic();
    this.options = context.options();
    this.session = context.session();
    this.direct = direct;
    this.serverLimits = new ServerLimitsLookup(owner.limits(), owner::locked);
    this.resends = new Resends(owner, options, session, this::isExpired);
    this.deadlines = new AckDeadlines(options.ackTimeout().toNanos());
  }

  /** Address of the broker that it sends to, host:port; empty if there is none at present. */
  String where() {
    ProduceConnection open = connection;
    return direct != null ? direct.address() : open == null ? "" : open.where();
  }

  /** Whether it may send at once. */
  boolean isOpen() {
    return connection != null && connection.window() != null;
  }

  /** Whether no batch is queued or in flight. */
  boolean isIdle() {
    return ready.isEmpty() && inFlight.isEmpty();
  }

  boolean hasInFlight() {
    return !inFlight.isEmpty();
  }

  /** Whether partial batches should be sealed now; see {@link InFlightBatches#allowsRound}. */
  boolean takesRound() {
    return ready.isEmpty() && inFlight.allowsRound();
  }

  /** Starts a round with the batches that are added next. */
  void beginRound() {
    inFlight.beginRound();
  }

  /** Takes a batch; it goes out when the lanes are pumped. */
  void add(PendingBatch batch) {
    ready.addLast(batch);
  }

  /**
   * Takes over a failed lane's batches. {@code oneByOne} sends them singly, to find which of them
   * was refused.
   */
  void takeOver(List<PendingBatch> batches, boolean oneByOne) {
    ready.addAll(batches);
    if (oneByOne && !batches.isEmpty()) {
      oneByOneCount = Math.max(oneByOneCount, inFlight.size() + ready.size());
    }
  }

  /** Begins a stream, though there is nothing to send yet. */
  void open() {
    if (connection != null || reopening || closed) {
      return;
    }
    if (direct == null) {
      connection = connect(brokers.current());
    } else if (isChecked) {
      connection = connect(direct);
    } else {
      reopening = true;
      var unused =
          LeaderLocator.isOfSameCluster(brokers, direct)
              .whenComplete(
                  (same, failure) -> owner.locked(() -> checked(Boolean.TRUE.equals(same))));
    }
  }

  /** A hinted address may reach another cluster from here, with a topic of the same name. */
  private void checked(boolean isOfSameCluster) {
    reopening = false;
    if (closed) {
      return;
    }
    isChecked = isOfSameCluster;
    if (isOfSameCluster) {
      open();
    } else {
      closed = true;
      owner.lost(this, ProducerErrors.elsewhere(where()), List.of());
    }
  }

  private ProduceConnection connect(BrokerConnections.Target target) {
    OpaqueProduceStreamOpen.Builder opening =
        session == null ? OpaqueProduceStreamOpen.newBuilder() : session.attach();
    return ProduceConnection.open(target, opening.setTopic(topic).build(), new Events());
  }

  /** Sends what may be sent; opens a stream if there is none and something waits. */
  void pump() {
    if (ready.isEmpty() || closed || !maySend()) {
      return;
    }
    open();
    move();
    ProduceConnection open = connection;
    if (open != null) {
      sendReady(open);
      open.flush();
    }
  }

  private void sendReady(ProduceConnection open) {
    while (!ready.isEmpty() && mayStart(open, ready.element())) {
      PendingBatch batch = ready.element();
      if (serverLimits.mustWait(batch, open)) {
        return;
      }
      if (batch.isDivisible() && !owner.limits().fits(batch)) {
        ready.remove();
        List<PendingBatch> parts = batch.divide(owner.limits());
        for (int i = parts.size() - 1; i >= 0; i--) {
          ready.addFirst(parts.get(i));
        }
        owner.divided(batch, parts);
        continue;
      }
      AlmadiaException misfit = misfit(batch, open);
      if (misfit != null) {
        ready.remove();
        owner.finish(batch, misfit, Outcome.NOT_APPLIED);
        if (!maySend()) {
          return;
        }
        continue;
      }
      if (session != null) {
        session.number(batch);
        if (!open.follows(batch)) {
          renew(open);
          return;
        }
      }
      ready.remove();
      inFlight.add(batch);
      if (ready.isEmpty()) {
        inFlight.endRound();
      }
      open.send(batch, owner.partitions());
    }
  }

  private boolean maySend() {
    return session == null || session.isOpen();
  }

  private @Nullable AlmadiaException misfit(PendingBatch batch, ProduceConnection open) {
    AlmadiaException misfit = batch.misfit(open.topicId(), open.partitions());
    if (misfit == null) {
      misfit = owner.limits().refusalOf(batch);
    }
    return misfit != null || session == null ? misfit : session.misfit(batch);
  }

  /**
   * Replaces the stream once nothing is in flight. Some of a partition's batches took another lane,
   * so its next batch would be a sequence gap on this stream.
   */
  private void renew(ProduceConnection open) {
    if (inFlight.isEmpty()) {
      open.halfClose();
      connection = successor;
      successor = null;
      open();
    }
  }

  /** Cancels the streams. Returns the unacknowledged batches, followed by the unsent ones. */
  List<PendingBatch> interrupt() {
    ProduceConnection open = connection;
    connection = null;
    if (open != null) {
      open.cancel("the producer is opened again");
    }
    if (successor != null) {
      successor.cancel("the producer is opened again");
      successor = null;
    }
    List<PendingBatch> all = inFlight.takeAll();
    all.forEach(batch -> batch.maybeApplied = true);
    all.addAll(ready);
    oneByOneCount = 0;
    ready.clear();
    if (direct == null) {
      ready.addAll(all);
    } else {
      closed = true;
    }
    return all;
  }

  /** Visits the queued batches in order. */
  void forEachReady(Consumer<PendingBatch> step) {
    ready.forEach(step);
  }

  /** Switches to the successor once it is open and nothing is in flight. */
  private void move() {
    ProduceConnection next = successor;
    if (next != null && next.window() != null && inFlight.isEmpty()) {
      if (connection != null) {
        connection.halfClose();
      }
      connection = next;
      successor = null;
    }
  }

  private boolean mayStart(ProduceConnection open, PendingBatch batch) {
    ProduceWindow window = open.window();
    boolean waitsToMove = successor != null && successor.window() != null;
    if (window == null || waitsToMove || !open.isReady() || !batch.isMade()) {
      return false;
    }
    if (inFlight.isEmpty()) {
      return true;
    }
    // If both were refused, the second would be in doubt, and could not return its sequences.
    if (session != null
        && owner.limits().mayLackKeys(batch)
        && inFlight.anyMatch(PendingBatch::hasKeyless)) {
      return false;
    }
    // After two failures in a row, probe with one batch instead of a full window.
    return oneByOneCount == 0 && failuresInRow < 2 && inFlight.hasRoom(batch, window);
  }

  /** Handles the events of a stream. Each method takes the lock, and ignores an old stream. */
  private final class Events implements ProduceConnection.Listener {
    @Override
    public void mayProceed(ProduceConnection from) {
      owner.locked(() -> {
        move();
        ProduceConnection open = connection;
        if (open != null && open.window() != null && open != announced) {
          announced = open;
          owner.opened(ProducerLane.this, open);
        }
      });
    }

    @Override
    public void acknowledged(ProduceConnection from, List<ProduceStreamAck> acks) {
      owner.locked(() -> {
        for (int i = 0; i < acks.size() && from == connection; i++) {
          ProducerLane.this.acknowledged(from, acks.get(i));
        }
      });
    }

    @Override
    public void grown(ProduceConnection from) {
      owner.locked(() -> {
        if (from == connection) {
          owner.counted(from);
        }
      });
    }

    @Override
    public void goingAway(ProduceConnection from, GoingAway asked) {
      owner.locked(() -> {
        if (from != connection || successor != null) {
          return;
        }
        if (direct != null) {
          owner.leaving(ProducerLane.this);
          return;
        }
        BrokerConnections.Target next = brokers.leave(from.target(), asked);
        if (next != null) {
          successor = connect(next);
        } else if (asked.getGraceMs() > 0 && asked.getEndpointsCount() > 0) {
          // A stopping broker has sent GOAWAY, so a new stream gets a new connection. If the
          // address is a load balancer's, that connection reaches another broker.
          successor = connect(from.target());
        }
      });
    }

    @Override
    public void ended(ProduceConnection from, AlmadiaException failure) {
      owner.locked(() -> {
        if (from == connection) {
          broken(from, failure);
        } else if (from == successor) {
          // The stream in use goes on; when it ends, another broker is looked for.
          successor = null;
          brokers.failed(from.target());
        }
      });
    }
  }

  private void acknowledged(ProduceConnection from, ProduceStreamAck ack) {
    PendingBatch head = inFlight.oldest();
    if (head == null || head.batchId != ack.getBatchId()) {
      from.cancel("acknowledgement out of order");
      broken(from, ProducerErrors.outOfOrder(ack.getBatchId()));
      return;
    }
    inFlight.removeOldest();
    oneByOneCount = Math.max(0, oneByOneCount - 1);
    failuresInRow = 0;
    lastFailure = null;
    ackedNanos = System.nanoTime();
    deadlines.acknowledged(clock.nanosSince(head.sentNanos));
    owner.acknowledged(head, ack, from.where());
    move();
  }

  /** Handles a failed stream: resends, hands over or fails each batch. */
  private void broken(ProduceConnection from, AlmadiaException failure) {
    connection = successor;
    successor = null;
    lastFailure = failure;
    owner.streamFailed(failure);
    Integer refused = inFlight.refusedPartition(failure);
    List<PendingBatch> again = resends.sort(inFlight, ready, failure);
    if (direct != null) {
      again.addAll(ready);
      ready.clear();
      closed = true;
      owner.lost(this, failure, again);
      return;
    }
    for (int i = again.size() - 1; i >= 0; i--) {
      ready.addFirst(again.get(i));
    }
    yieldToOthers(refused);
    // A refusal that names no batch: one at a time, so that the next refusal can only mean one.
    oneByOneCount = failure.isTransient() ? 0 : again.size();
    boolean reopens = session != null && session.isNew();
    if (from.window() == null && !failure.isTransient() && !reopens) {
      owner.refused(failure);
      return;
    }
    if (failure.isTransient()) {
      brokers.failed(from.target());
    }
    if (connection == null) {
      scheduleReopen(failure);
    }
  }

  /**
   * Moves a partition's batches to the end of the queue, in order. While it has no leader it fails
   * every stream, so batches queued after it would never be acknowledged.
   */
  private void yieldToOthers(@Nullable Integer partition) {
    if (partition == null) {
      return;
    }
    List<PendingBatch> last = new ArrayList<>();
    for (Iterator<PendingBatch> i = ready.iterator(); i.hasNext(); ) {
      PendingBatch batch = i.next();
      if (partition.equals(batch.partition)) {
        i.remove();
        last.add(batch);
      }
    }
    ready.addAll(last);
  }

  private void scheduleReopen(AlmadiaException failure) {
    // Each mismatch fails some records, so a run of them is no outage.
    failuresInRow = Resends.isMismatch(failure) ? 1 : failuresInRow + 1;
    reopening = true;
    try {
      var unused =
          timer.schedule(
              () -> owner.locked(() -> reopening = false),
              UnaryCalls.pauseMs(failuresInRow, failure),
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      failReady(failure);
    }
  }

  /** Fails everything that waits here. */
  void failReady(AlmadiaException failure) {
    takeReady().forEach(batch -> owner.finish(batch, failure, Outcome.NOT_APPLIED));
  }

  /** Removes everything that waits here, and returns it in order. */
  List<PendingBatch> takeReady() {
    List<PendingBatch> waiting = new ArrayList<>(ready);
    ready.clear();
    return waiting;
  }

  /** Gives up a silent stream, and batches that waited too long. */
  void tick() {
    ProduceConnection open = connection;
    long limitNanos = open == null ? 0 : silenceMax(open);
    if (open != null && limitNanos > 0) {
      deadlines.silent();
      open.cancel("silent");
      brokers.failed(open.target());
      broken(open, ProducerErrors.silent(Duration.ofNanos(limitNanos), open.where()));
    } else if (open != null && inFlight.anyMatch(this::isExpired)) {
      open.cancel("a record's deadline has passed");
      broken(open, ProducerErrors.expired(options.deliveryTimeout(), lastFailure));
    }
    List<PendingBatch> expired = new ArrayList<>();
    for (Iterator<PendingBatch> i = ready.iterator(); i.hasNext(); ) {
      PendingBatch batch = i.next();
      if (isExpired(batch)) {
        i.remove();
        expired.add(batch);
      }
    }
    expired.forEach(batch ->
        owner.finish(
            batch,
            ProducerErrors.expired(options.deliveryTimeout(), lastFailure),
            Outcome.NOT_APPLIED));
  }

  /** The timeout that the stream has exceeded, in nanoseconds; 0 if none. */
  private long silenceMax(ProduceConnection open) {
    PendingBatch head = inFlight.oldest();
    if (head == null) {
      boolean opens = open.window() == null && (direct != null || !ready.isEmpty());
      return opens && clock.nanosSince(open.openedNanos()) > deadlines.nanos()
          ? deadlines.nanos()
          : 0;
    }
    long waitedNanos = clock.nanosSince(head.sentNanos);
    if (waitedNanos > options.ackTimeout().toNanos()) {
      return options.ackTimeout().toNanos();
    }
    // Only idempotent and staged batches fail over early: other resends may create duplicates.
    boolean isHasty =
        (session != null || head.transaction != null) && waitedNanos > deadlines.nanos();
    return isHasty && clock.nanosSince(ackedNanos) > deadlines.nanos() ? deadlines.nanos() : 0;
  }

  private boolean isExpired(PendingBatch batch) {
    return clock.nanosSince(batch.createdNanos) > options.deliveryTimeout().toNanos();
  }

  /** Ends the stream; what is left here fails. */
  void close(AlmadiaException failure) {
    closed = true;
    ProduceConnection open = connection;
    connection = null;
    if (successor != null) {
      successor.cancel("closed");
      successor = null;
    }
    if (open != null && isIdle()) {
      open.halfClose();
    } else if (open != null) {
      open.cancel("closed");
    }
    List<PendingBatch> sent = inFlight.takeAll();
    sent.forEach(batch -> owner.finish(batch, failure, Outcome.UNKNOWN));
    failReady(failure);
  }
}
