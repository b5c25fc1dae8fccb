// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.Credit;
import dev.almadia.broker.coordinator.core.DeliveryPace;
import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.session.OwnedPartition.Phase;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.read.PartitionPoller;
import dev.almadia.broker.partition.read.PartitionReader;
import dev.almadia.broker.partition.read.ReadTurns;
import dev.almadia.broker.partition.read.SendQueue;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.read.StreamMemory;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.DirectRead;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.WaitReason;
import io.micrometer.core.instrument.Counter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Polls the partitions of a member and sends their records within the client's credit and {@link
 * DeliveryPace}. Each partition buffers at most one read, and partitions take turns in a {@link
 * SendQueue}. Stream executor only.
 *
 * <p>A partition that is paused or out of its own credit drops its buffer and reads it again later.
 * Otherwise a few paused partitions could fill the session's buffer.
 *
 * <p>With at-most-once delivery a piece is first <i>promised</i>: its end offset is committed, and
 * only then is it sent. A pause, seek or revocation waits for a promised piece, because no other
 * member would get it.
 */
final class RecordSender {
  private static final int FETCH_WAIT_MS_MIN = 500;

  /** An error that is not retryable is still retried for this long before the client gets it. */
  private static final long ERROR_GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Callbacks to the member. */
  interface Session {
    /** The number of partitions that share the buffer, at least 1. */
    int partitionCount();

    /** The broker at which the client may read a partition itself; 0 if there is none. */
    int leaderOf(OwnedPartition partition);

    /** A promised piece was sent or dropped, so steps that waited for it can run. */
    void promiseSettled(OwnedPartition partition);

    /** Ends the session with an error. */
    void fail(BrokerError error);
  }

  private final SessionContext context;
  private final ConsumeOpen options;
  private final Outbox outbox;
  private final Membership membership;
  private final Session session;
  private final OffsetFinder finder;
  private final Counter delivered;
  private final BooleanSupplier hasQuota;
  private final ReadTurns turns;
  private final SharedPolls shared;
  private final StreamMemory memory;
  private final Credit credit = new Credit();
  private final DeliveryPace pace;

  private final SendQueue<OwnedPartition> sendQueue = new SendQueue<>();

  /** Partitions whose promised piece is committed and can be sent. */
  private final SendQueue<OwnedPartition> promised = new SendQueue<>();

  /** Partitions whose next read waits for {@link #mayRead}. */
  private final Set<OwnedPartition> waiting = new LinkedHashSet<>();

  private long bufferedBytes; // read and unsent, including promised pieces
  private int promisedCount; // unsent promised pieces, committed or not
  private boolean groupPaused; // the coordinator has paused the whole group
  private boolean closing; // the client is leaving or has disconnected

  RecordSender(SessionContext context, Membership membership, Session session, Counter delivered) {
    this.context = context;
    this.options = context.options();
    this.outbox = context.outbox();
    this.membership = membership;
    this.session = session;
    this.finder = new OffsetFinder(context);
    this.delivered = delivered;
    this.pace = new DeliveryPace(options);
    this.memory = new StreamMemory(context.broker().memory(), context.call());
    this.turns = new ReadTurns(memory::bufferBytes, session::partitionCount, this::mayRead);
    this.shared =
        new SharedPolls(context.reads(), context.call().caller(), session::partitionCount);
    this.hasQuota =
        QuotaGate.sendPermit(
            context.call().context(), () -> context.executor().execute(this::resume));
  }

  /** The client's credit for the whole session. */
  Credit credit() {
    return credit;
  }

  DeliveryPace pace() {
    return pace;
  }

  void pauseGroup(boolean now) {
    groupPaused = now;
  }

  /** Stops reading and sending, except for promised pieces. */
  void close() {
    closing = true;
  }

  /** Whether a promised piece is still unsent. */
  boolean hasPromised() {
    return promisedCount > 0;
  }

  /** Sends and reads as much as possible. Called whenever an obstacle may be gone. */
  void resume() {
    promised.drain(() -> outbox.isOpen() && membership.hasLease(), this::sendPromised);
    sendQueue.drain(this::maySend, this::sendBuffered);
    if (!waiting.isEmpty() && mayRead()) {
      List<OwnedPartition> those = List.copyOf(waiting);
      waiting.clear();
      those.forEach(this::read);
    }
    turns.resume();
    membership.flush();
  }

  /** To be called a few times a second. */
  void tick() {
    Decision<?> room = memory.countPartitions(session.partitionCount());
    if (room.isRefused()) {
      session.fail(room.error());
      return;
    }
    memory.tick(this::maySend, () -> sendQueue.drain(() -> true, this::readLater), this::resume);
    turns.tick();
    if (pace.opensWithTime()) {
      resume();
    }
  }

  private boolean maySend() {
    return outbox.isOpen() && mayDeliver() && hasQuota.getAsBoolean();
  }

  private void readLater(OwnedPartition partition) {
    dropBuffer(partition);
    waiting.add(partition);
  }

  /** Starts the partition's next read if possible, then resumes the others. */
  void resume(OwnedPartition partition) {
    read(partition);
    resume();
  }

  /** Cancels the partition's read and drops its buffered batches. */
  void stop(OwnedPartition partition) {
    dropBuffer(partition);
    partition.restart();
  }

  /** Leaves a partition to the client until it seeks, and notes what the client has read. */
  void readDirectly(OwnedPartition partition, DirectRead read) {
    if (!partition.isDirect()) {
      stop(partition);
    }
    long offsets = Math.max(0, read.getNextOffset() - partition.nextOffset());
    delivered.increment((double) Math.min(offsets, read.getChargedRecords()));
    partition.readDirectly(read, context.nanoTime());
  }

  /** Stops the partition and drops its promised piece too. */
  void drop(OwnedPartition partition) {
    stop(partition);
    BufferedBatches.Piece piece = partition.promised();
    if (piece != null) {
      credit.charge(-piece.records(), -piece.bytes());
      bufferedBytes -= piece.bytes();
      promisedCount--;
      partition.promise(null);
      promised.remove(partition);
    }
  }

  private void dropBuffer(OwnedPartition partition) {
    BufferedBatches buffered = partition.buffered();
    if (buffered != null) {
      bufferedBytes -= buffered.bytes();
      memory.release(buffered.heapBytes());
      partition.buffer(null);
    }
    sendQueue.remove(partition);
    waiting.remove(partition);
  }

  private boolean mayDeliver() {
    return !closing
        && !groupPaused
        && credit.isOpen()
        && pace.isOpen(context.nanoTime())
        && membership.hasLease();
  }

  /**
   * Half of the buffer must be free; otherwise reads would often not fit and be wasted. A search
   * uses its quota even if it finds nothing to send.
   */
  private boolean mayRead() {
    return mayDeliver()
        && memory.mayRead()
        && bufferedBytes < ReadTurns.BUFFER_BYTES_MAX / 2
        && (!Searches.isSearch(options.getFilter()) || hasQuota.getAsBoolean());
  }

  private void read(OwnedPartition partition) {
    if (!partition.wantsRecords()) {
      return;
    }
    if (!mayRead() || !context.mayRead(partition.source().getTopic())) {
      waiting.add(partition);
      return;
    }
    partition.poller().poll(partition.nextOffset(), limitsOf(partition), new Poll(partition));
  }

  /** Creates the poller for a newly assigned partition. */
  PartitionPoller newPoller(GroupSource source) {
    FetchRequest spec =
        FetchRequest.newBuilder()
            .setTopic(source.getTopic())
            .setPartition(source.getPartition())
            .addAllAcceptCodecsValue(options.getAcceptCodecsValueList())
            .setFilter(options.getFilter())
            .build();
    CallContext call = context.call().about(source.getTopicId());
    var stream = new PartitionPoller.Stream(context.reads(), context.executor(), turns, shared);
    return new PartitionPoller(stream, spec, call, options.getOnDataLoss());
  }

  private PartitionReader.Limits limitsOf(OwnedPartition partition) {
    Credit own = partition.credit();
    long records = recordsMax();
    long bytes = credit.bytesLeft();
    if (own.isGranted()) {
      records = Math.min(records, own.recordsLeft());
      bytes = Math.min(bytes, own.bytesLeft());
    }
    return new PartitionReader.Limits((int) Math.min(Integer.MAX_VALUE, records), bytes, waitMs());
  }

  private long recordsMax() {
    return Math.min(credit.recordsLeft(), pace.recordsMax(context.nanoTime()));
  }

  /** With a filter, an empty response advances the offset, so polls end when progress is due. */
  private int waitMs() {
    int progressMs = Math.max(FETCH_WAIT_MS_MIN, options.getProgressIntervalMs());
    return options.hasFilter()
        ? Math.min(PartitionPoller.WAIT_MS, progressMs)
        : PartitionPoller.WAIT_MS;
  }

  /** Handles the outcome of one poll. */
  private final class Poll implements PartitionPoller.Listener {
    private final OwnedPartition partition;

    private Poll(OwnedPartition partition) {
      this.partition = partition;
    }

    @Override
    public void onRead(PartitionReader.Fetched fetched) {
      OpaqueFetchResponse response = fetched.response();
      partition.updateHighWatermark(response.getHighWatermark());
      partition.servedBy(response.getServedBy());
      if (!passesDeletes(partition, response)) {
        fetched.buffers().release();
      } else if (response.getBatchesCount() == 0) {
        partition.skipTo(response.getNextOffset());
      } else if (!buffer(partition, new BufferedBatches(response, fetched.buffers()))) {
        fetched.buffers().release();
        // Read again when there is room.
        waiting.add(partition);
        return;
      }
      resume(partition);
    }

    @Override
    public void onDataLoss(DataLoss loss) {
      if (context.isAtMostOnce()) {
        partition.skipTo(loss.getNextOffset());
      } else {
        // Unless the client commits past the loss, the next owner is told of it too.
        partition.moveTo(loss.getNextOffset());
      }
      outbox.send(partition.sessionId(), ConsumeResponses.dataLoss(partition, loss));
      resume(partition);
    }

    @Override
    public void onRetry() {
      resume(partition);
    }

    @Override
    public void onFailure(BrokerError error) {
      halt(partition, error);
    }

    /** An unknown topic is retried too: metadata may lag, or the coordinator revokes it soon. */
    @Override
    public boolean shouldRetry(BrokerError error, long failingNanos) {
      return error.reason() != ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE
          && (Retryable.isForRepeatable(error) || failingNanos <= ERROR_GRACE_NANOS);
    }

    @Override
    public boolean isBuffering() {
      return partition.buffered() != null;
    }
  }

  /** Tells the client of missed tombstones, and returns whether the partition goes on. */
  private boolean passesDeletes(OwnedPartition partition, OpaqueFetchResponse response) {
    long offset = partition.nextOffset();
    long removedBefore = response.getDeletesRemovedBefore();
    if (!partition.deletes().isMissed(offset, response)) {
      return true;
    }
    if (options.getOnDataLoss() == OnDataLoss.ON_DATA_LOSS_SKIP) {
      partition.deletes().waiveBefore(removedBefore);
      outbox.send(partition.sessionId(), ConsumeResponses.deletesMissed(partition));
      return true;
    }
    halt(
        partition,
        GroupErrors.deletesMissed(options.getGroup(), partition.source(), offset, removedBefore));
    return false;
  }

  private boolean buffer(OwnedPartition partition, BufferedBatches batches) {
    if (bufferedBytes > 0 && bufferedBytes + batches.bytes() > ReadTurns.BUFFER_BYTES_MAX) {
      return false;
    }
    if (partition.maySend()) {
      if (!memory.tryHold(batches.heapBytes())) {
        return false;
      }
      partition.buffer(batches);
      bufferedBytes += batches.bytes();
      sendQueue.add(partition);
    }
    return true;
  }

  private void halt(OwnedPartition partition, BrokerError error) {
    partition.halt(context.nanoTime());
    outbox.send(partition.sessionId(), ConsumeResponses.error(partition.sessionId(), error));
  }

  private void sendPromised(OwnedPartition partition) {
    BufferedBatches.Piece piece = partition.promised();
    if (piece != null) {
      promisedCount--;
      partition.promise(null);
      send(partition, piece);
      completeSeek(partition);
      session.promiseSettled(partition);
      queueOrRead(partition);
    }
  }

  private void sendBuffered(OwnedPartition partition) {
    BufferedBatches buffered = partition.buffered();
    if (buffered == null) {
      return;
    }
    if (!partition.maySend()) {
      dropBuffer(partition);
      return;
    }
    if (!context.mayRead(partition.source().getTopic())) {
      readLater(partition);
      return;
    }
    BufferedBatches.Piece piece = take(partition, buffered);
    if (context.isAtMostOnce()) {
      promise(partition, piece);
    } else {
      send(partition, piece);
      queueOrRead(partition);
    }
  }

  private BufferedBatches.Piece take(OwnedPartition partition, BufferedBatches buffered) {
    Credit own = partition.credit();
    BufferedBatches.Piece piece =
        own.isGranted()
            ? buffered.take(
                Math.min(recordsMax(), own.recordsLeft()),
                Math.min(credit.bytesLeft(), own.bytesLeft()))
            : buffered.take(recordsMax(), credit.bytesLeft());
    credit.charge(piece.records(), piece.bytes());
    own.charge(piece.records(), piece.bytes());
    if (buffered.isEmpty()) {
      memory.release(buffered.heapBytes());
      partition.buffer(null);
    }
    return piece;
  }

  private void send(OwnedPartition partition, BufferedBatches.Piece piece) {
    bufferedBytes -= piece.bytes();
    partition.delivered(piece.recordsEnd(), piece.nextOffset(), context.nanoTime());
    pace.sent(
        partition.sessionId(),
        piece.recordsEnd(),
        piece.records(),
        piece.bytes(),
        context.nanoTime());
    delivered.increment((double) piece.records());
    outbox.sendNow(ConsumeResponses.records(partition, piece, session.leaderOf(partition)));
    piece.buffers().release();
  }

  /** Queues the partition's next piece, or starts its next read. */
  private void queueOrRead(OwnedPartition partition) {
    if (partition.buffered() == null) {
      read(partition);
    } else {
      sendQueue.add(partition);
    }
  }

  private void promise(OwnedPartition partition, BufferedBatches.Piece piece) {
    promisedCount++;
    partition.promise(piece);
    membership.commit(
        List.of(partition.commitOf(piece.nextOffset(), context.broker().image()).build()),
        results -> committed(partition, piece, results.get(0)));
  }

  // Compares identity: after a seek, an equal piece may be promised again.
  @SuppressWarnings("ReferenceEquality")
  private void committed(
      OwnedPartition partition, BufferedBatches.Piece piece, OffsetResult result) {
    if (partition.promised() != piece) {
      return;
    }
    if (!result.hasFailure()) {
      partition.committed(result.getCommittedOffset());
      partition.held().committed(result.getCommittedOffset(), context.nanoTime());
      promised.add(partition);
      resume();
      return;
    }
    BrokerError error = Statuses.errorOf(result.getFailure());
    if (error.reason() != ErrorReason.ERROR_REASON_COMMIT_STALE
        && error.reason() != ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN) {
      // The commit may or may not have happened, so continuing could lose these records.
      session.fail(error);
      return;
    }
    // The partition has moved, as the next watch will show. Its new owner gets uncommitted records.
    drop(partition);
    partition.halt(context.nanoTime());
    session.promiseSettled(partition);
  }

  /** Moves a partition to another position. */
  void seek(OwnedPartition partition, Position position) {
    dropBuffer(partition);
    partition.seek();
    int round = partition.round();
    if (position.hasOffset() && position.getOffset() >= 0) {
      // The first read checks the range.
      partition.seekResolved(position.getOffset());
      completeSeek(partition);
      return;
    }
    finder.find(
        partition.source(),
        position,
        () -> partition.round() == round,
        found -> {
          partition.updateHighWatermark(found.getHighWatermark());
          // Clients seek to their own offset after a pause, but choose any other position anew.
          partition.deletes().waiveBefore(found.getHighWatermark());
          partition.seekResolved(found.getOffset());
          completeSeek(partition);
          resume();
        },
        error -> halt(partition, error));
  }

  private void completeSeek(OwnedPartition partition) {
    if (partition.maybeCompleteSeek()) {
      outbox.send(partition.sessionId(), ConsumeResponses.seeked(partition));
      read(partition);
    }
  }

  /** The reason why a partition delivers no records. */
  WaitReason reasonOf(OwnedPartition partition) {
    if (partition.is(Phase.REVOKING)) {
      return WaitReason.WAIT_REASON_REVOKING;
    }
    if (partition.isPaused() || groupPaused) {
      return WaitReason.WAIT_REASON_PAUSED;
    }
    if (!partition.is(Phase.READING) || partition.cannotBeRead() || !membership.hasLease()) {
      return WaitReason.WAIT_REASON_UNAVAILABLE;
    }
    if (partition.isDirect()) {
      return partition.directReason();
    }
    if (partition.poller().isBusy() && partition.isCaughtUp()) {
      return WaitReason.WAIT_REASON_CAUGHT_UP;
    }
    Credit own = partition.credit();
    if (!credit.isOpen() || (own.isGranted() && !own.isOpen())) {
      return WaitReason.WAIT_REASON_NO_CREDIT;
    }
    return outbox.isOpen() && pace.isOpen(context.nanoTime())
        ? WaitReason.WAIT_REASON_UNSPECIFIED
        : WaitReason.WAIT_REASON_NOT_READ;
  }
}
