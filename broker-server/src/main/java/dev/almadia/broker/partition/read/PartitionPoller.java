// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.DataLosses;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ChildContexts;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.OnDataLoss;
import io.grpc.Context;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link PartitionReader} of one partition for a Subscribe or Consume stream. It runs one
 * long poll at a time, backs off after errors, and detects data loss. Calls and callbacks run on
 * the stream executor.
 */
public final class PartitionPoller {
  /** The usual wait of a stream's long poll. */
  public static final int WAIT_MS = 10_000;

  /** Gets the outcome of a poll: exactly one of the {@code on} methods is called. */
  public interface Listener {
    /** The read succeeded, with or without records. The listener owns the buffers. */
    void onRead(PartitionReader.Fetched fetched);

    /** The offset was trimmed or given up, and the client asked to skip lost records. */
    void onDataLoss(DataLoss loss);

    /**
     * The backoff, a cancelled poll or the wait for a turn is over, so the stream may poll again.
     */
    void onRetry();

    /** The read failed and is not retried. */
    void onFailure(BrokerError error);

    /** Whether to retry, given how long reads have been failing without a success. */
    boolean shouldRetry(BrokerError error, long failingNanos);

    /** Whether records of the last read are still unsent. */
    boolean isBuffering();
  }

  /** The parts that all pollers of one stream share. */
  public record Stream(
      PartitionReads reads, StreamExecutor executor, ReadTurns turns, SharedPolls shared) {}

  private final PartitionReads reads;
  private final StreamExecutor executor;
  private final ReadTurns turns;
  private final SharedPolls shared;
  private final FetchRequest spec;
  private final CallContext call;
  private final boolean skipsLost;
  private final Turn turn = new Turn();

  /** The context of the latest read; null before the first. */
  private Context.@Nullable CancellableContext context;

  private PartitionReader reader;
  private boolean busy;
  private boolean failing;

  /** Whether the last response had records. */
  private boolean hadRecords;

  /** The high watermark in the last response; -1 before the first. */
  private long highWatermark = -1;

  /** Time of the first failure in a row; valid while failing. */
  private long failingSinceNanos;

  /**
   * Creates an idle poller.
   *
   * @param spec a valid request with the partition and options, without position and limits
   * @param call names the topic's id
   */
  public PartitionPoller(
      Stream stream, FetchRequest spec, CallContext call, OnDataLoss onDataLoss) {
    this.reads = stream.reads();
    this.executor = stream.executor();
    this.turns = stream.turns();
    this.shared = stream.shared();
    this.spec = spec;
    this.call = call;
    this.skipsLost = onDataLoss == OnDataLoss.ON_DATA_LOSS_SKIP;
    open();
  }

  private void open() {
    reader = new PartitionReader(reads, spec, new ReadCursor.Single());
  }

  /**
   * Whether a poll, its backoff or its wait for a turn is in progress; no other poll may start
   * then.
   */
  public boolean isBusy() {
    return busy;
  }

  public boolean isFailing() {
    return failing;
  }

  /** Cancels the poll in progress, discards its result, and forgets failures. */
  public void reset() {
    if (context != null) {
      context.close();
    }
    failing = false;
    if (turns.leave(turn)) {
      busy = false;
    }
    open();
  }

  /**
   * Reads from the stream's next offset, which is the reader's unless the stream moved it. The
   * stream's {@link ReadTurns} may lower the limits.
   */
  public void poll(long offset, PartitionReader.Limits limits, Listener listener) {
    busy = true;
    turn.listener = listener;
    ReadTurns.Permit permit = turns.begin(turn, !failing && offset < knownEnd());
    if (permit == null) {
      return;
    }
    var read = ChildContexts.of(call.context(), reads.leaders().broker().timers());
    if (read.isCancelled()) {
      // The call has ended or its deadline has passed. Each read would return at once, and could
      // keep the thread that has to tell the stream so. The poller stays busy until then.
      return;
    }
    context = read;
    turn.isReading = true;
    PartitionReader polled = reader;
    polled.seek(offset);
    long bytesMax = Math.min(limits.bytesMax(), permit.bytesMax());
    int waitMs = permit.isTurn() ? 0 : limits.waitMs();
    Async.whenDone(
        polled
            .read(
                new PartitionReader.Limits(
                    limits.recordsMax(),
                    bytesMax,
                    waitMs,
                    sharesPoll(offset, waitMs) ? shared : null),
                call.in(read))
            .whenComplete((fetched, thrown) -> read.close()),
        fetched -> executor.execute(() -> end(() -> onRead(polled, fetched, listener))),
        error -> executor.handOff(() -> end(() -> onError(polled, error, listener))));
  }

  /**
   * A backlog makes a read slow, and the other partitions would wait for it. FetchPartitions takes
   * neither a filter nor an end.
   */
  private boolean sharesPoll(long offset, int waitMs) {
    return hadRecords
        && offset == highWatermark
        && spec.getFilter().getSerializedSize() == 0
        && PartitionReader.endOffsetOf(spec) == Long.MAX_VALUE
        && shared.isWorthwhile(waitMs);
  }

  /** The last known high watermark. Before the first response, it is the local replica's. */
  private long knownEnd() {
    if (highWatermark >= 0) {
      return highWatermark;
    }
    BrokerContext broker = reads.leaders().broker();
    TopicImage topic = broker.image().topic(spec.getTopic());
    GroupView view =
        topic == null || spec.getPartition() >= topic.partitions().size()
            ? null
            : broker.raft().view(topic.partitions().get(spec.getPartition()).raftGroupId());
    return view == null ? 0 : reads.partitions().get(view.groupId()).stableEnd(view);
  }

  private void end(Runnable outcome) {
    turn.isReading = false;
    outcome.run();
    turns.resume();
  }

  private void onRead(PartitionReader polled, PartitionReader.Fetched fetched, Listener listener) {
    if (!polled.equals(reader)) {
      fetched.buffers().release();
      retry(listener);
      return;
    }
    busy = false;
    failing = false;
    highWatermark = fetched.response().getHighWatermark();
    hadRecords = fetched.response().getBatchesCount() > 0;
    listener.onRead(fetched);
  }

  private void onError(PartitionReader polled, BrokerError error, Listener listener) {
    if (!polled.equals(reader)) {
      retry(listener);
      return;
    }
    long now = reads.leaders().broker().nanoTime();
    if (!failing) {
      failingSinceNanos = now;
    }
    long endOffset = PartitionReader.endOffsetOf(spec);
    DataLoss loss = skipsLost ? DataLosses.of(error, spec.getPartition(), endOffset) : null;
    failing = loss == null;
    if (loss != null) {
      busy = false;
      listener.onDataLoss(loss);
    } else if (listener.shouldRetry(error, now - failingSinceNanos)) {
      executor.afterBackoff(() -> retry(listener));
    } else {
      busy = false;
      listener.onFailure(error);
    }
  }

  private void retry(Listener listener) {
    busy = false;
    listener.onRetry();
  }

  /** Represents this poller in {@link ReadTurns}. */
  private final class Turn implements ReadTurns.Reader {
    /** The listener of the latest poll; null before the first poll. */
    private @Nullable Listener listener;

    private boolean isReading;

    @Override
    public boolean isReading() {
      return isReading;
    }

    @Override
    public boolean isBuffering() {
      return listener != null && listener.isBuffering();
    }

    @Override
    public void retry() {
      PartitionPoller.this.retry(Objects.requireNonNull(listener));
    }
  }
}
