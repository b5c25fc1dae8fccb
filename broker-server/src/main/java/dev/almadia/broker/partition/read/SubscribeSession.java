// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.GoAwayNotifier;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.internal.v1.OpaqueSubscribedRecords;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One Subscribe stream, with a {@link PartitionPoller} per partition. A partition polls again only
 * after its last response has left the {@link SendQueue}, so a client that does not read stops the
 * polls. Any thread may call; all steps run on the {@link StreamExecutor}.
 */
final class SubscribeSession {
  private static final int PROGRESS_MS_DEFAULT = 5_000;

  /** The subscription fails when a partition has had no leader for this long. */
  private static final long LEADERLESS_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  /**
   * The resolved ranges of a subscription.
   *
   * @param call names the topic's id
   * @param starts one per partition; the high watermark is -1 if unknown
   * @param stops exclusive, in the same order; Long.MAX_VALUE for none
   */
  record Plan(
      CallContext call, List<ResolvedOffset> starts, List<Long> stops, StreamMemory memory) {}

  private final BrokerContext broker;
  private final CallContext call;
  private final PartitionReads reads;
  private final SubscribeRequest request;
  private final ServerCallStreamObserver<OpaqueSubscribeResponse> out;
  private final long progressNanos;
  private final List<Partition> partitions = new ArrayList<>();
  private final SendQueue<Partition> sendQueue = new SendQueue<>();
  private final StreamExecutor executor;
  private final GoAwayNotifier goAway;
  private final BooleanSupplier hasQuota;
  private final ReadTurns turns;
  private final SharedPolls shared;
  private final StreamMemory memory;

  /** The partitions whose next read waits for memory. */
  private final SendQueue<Partition> waiting = new SendQueue<>();

  /** The topic's number of partitions if it has grown, otherwise 0. */
  private int grownTo;

  // Set on the stream executor; the ticker reads it to forget the session.
  private volatile boolean ended;

  /** Creates a session that has not started. */
  SubscribeSession(
      PartitionReads reads,
      SubscribeRequest request,
      Plan plan,
      ServerCallStreamObserver<OpaqueSubscribeResponse> out) {
    int progressMs = request.getProgressIntervalMs();
    this.progressNanos =
        TimeUnit.MILLISECONDS.toNanos(progressMs == 0 ? PROGRESS_MS_DEFAULT : progressMs);
    this.broker = reads.leaders().broker();
    this.call = plan.call();
    this.memory = plan.memory();
    this.turns =
        new ReadTurns(memory::bufferBytes, partitions::size, () -> !ended && memory.mayRead());
    this.shared = new SharedPolls(reads, call.caller(), partitions::size);
    this.out = out;
    this.hasQuota = QuotaGate.sendPermit(call.context(), this::ready);
    this.executor = new StreamExecutor(broker, call.caller(), this::fail);
    this.goAway = new GoAwayNotifier(broker);
    this.reads = reads;
    this.request = request;
    for (int i = 0; i < plan.starts().size(); i++) {
      partitions.add(open(plan.starts().get(i), plan.stops().get(i)));
    }
  }

  private Partition open(ResolvedOffset start, long stopOffset) {
    FetchRequest spec =
        specOf(request).toBuilder()
            .setPartition(start.getPartition())
            .setEndOffset(stopOffset)
            .build();
    var stream = new PartitionPoller.Stream(reads, executor, turns, shared);
    return new Partition(
        new PartitionPoller(stream, spec, call, request.getOnDataLoss()), start, stopOffset);
  }

  /**
   * Tells the client of added partitions. A subscription of the whole topic reads them from their
   * beginning.
   */
  private void followGrowth() {
    TopicImage topic = broker.image().topic(request.getTopic());
    if (topic == null || topic.topicId() != call.topicId()) {
      return;
    }
    int count = topic.partitions().size();
    if (topic.growthCount() > 0 && count > grownTo) {
      grownTo = count;
      partitions.forEach(partition -> partition.owesProgress = true);
    }
    boolean isWhole = request.getPartitionsCount() == 0 || request.getFollowGrowth();
    if (isWhole && !request.hasStop() && request.getStopOffsetsCount() == 0) {
      int highest = partitions.stream().mapToInt(partition -> partition.number).max().orElseThrow();
      for (int number = highest + 1; number < count; number++) {
        Decision<?> room = memory.countPartitions(partitions.size() + 1);
        if (room.isRefused()) {
          fail(room.error());
          return;
        }
        Partition added =
            open(
                ResolvedOffset.newBuilder().setPartition(number).setHighWatermark(-1).build(),
                Long.MAX_VALUE);
        partitions.add(added);
        added.poll();
      }
    }
  }

  /** The options that the readers of all partitions share. */
  static FetchRequest specOf(SubscribeRequest request) {
    return FetchRequest.newBuilder()
        .setTopic(request.getTopic())
        .addAllAcceptCodecsValue(request.getAcceptCodecsValueList())
        .setFilter(request.getFilter())
        .setConsistencyValue(request.getConsistencyValue())
        .setMaxStalenessMs(request.getMaxStalenessMs())
        .build();
  }

  boolean ended() {
    return ended;
  }

  void start() {
    executor.execute(() -> {
      for (Partition partition : partitions) {
        if (partition.isDone() || partition.isCaughtUp()) {
          partition.sendProgress();
        }
        partition.poll();
      }
      endIfDone();
    });
  }

  /** The transport can take more messages. */
  void ready() {
    executor.execute(this::drain);
  }

  void cancelled() {
    executor.execute(() -> ended = true);
  }

  /** Sends progress, and going_away during a drain or shutdown. Called a few times a second. */
  void tick() {
    executor.execute(() -> {
      if (ended) {
        return;
      }
      notifyGoAway();
      followGrowth();
      memory.tick(
          this::maySend,
          () -> sendQueue.drain(() -> true, Partition::dropBuffered),
          () -> waiting.drain(memory::mayRead, Partition::poll));
      turns.tick();
      long now = broker.nanoTime();
      for (Partition partition : partitions) {
        boolean isDue = partition.owesProgress || now - partition.sentNanos >= progressNanos;
        if (!partition.isDone() && partition.highWatermark >= 0 && isDue && out.isReady()) {
          partition.sendProgress();
        }
      }
    });
  }

  private boolean maySend() {
    return !ended && out.isReady() && hasQuota.getAsBoolean();
  }

  private void drain() {
    sendQueue.drain(this::maySend, Partition::sendBuffered);
    turns.resume();
    endIfDone();
  }

  private void notifyGoAway() {
    GoingAway message = goAway.turn();
    if (message != null) {
      send(OpaqueSubscribeResponse.newBuilder().setGoingAway(message));
    } else if (goAway.isOver()) {
      fail(Errors.stopping(broker.brokerId()));
    }
  }

  private void endIfDone() {
    if (!ended && partitions.stream().allMatch(Partition::isDone)) {
      ended = true;
      Answers.quietly(out::onCompleted);
    }
  }

  private void fail(BrokerError error) {
    if (!ended) {
      ended = true;
      Answers.quietly(() -> out.onError(Statuses.toException(error)));
    }
  }

  private void send(OpaqueSubscribeResponse.Builder message) {
    if (!ended) {
      Answers.quietly(() -> out.onNext(message.build()));
    }
  }

  private final class Partition implements PartitionPoller.Listener {
    private final PartitionPoller poller;
    private final int number;
    private final long stopOffset; // exclusive; Long.MAX_VALUE for none
    private long nextOffset; // next offset to send
    private long highWatermark; // never falls; -1 until known
    private int servedBy; // broker of the last read; 0 before it
    private boolean owesProgress; // the client has not heard of a growth
    private long sentNanos; // time of the last records or progress message

    /** What a search has done since the last message; null if there is nothing to tell. */
    private @Nullable SearchReport searched;

    /** The unsent response while the partition is in the send queue; empty otherwise. */
    private PartitionReader.Fetched buffered = PartitionReader.Fetched.NONE;

    private Partition(PartitionPoller poller, ResolvedOffset start, long stopOffset) {
      this.poller = poller;
      this.number = start.getPartition();
      this.stopOffset = stopOffset;
      this.nextOffset = start.getOffset();
      this.highWatermark = start.getHighWatermark();
    }

    private boolean isCaughtUp() {
      return highWatermark >= 0 && nextOffset >= highWatermark;
    }

    private boolean isDone() {
      return nextOffset >= stopOffset;
    }

    private void poll() {
      if (!memory.mayRead()) {
        waiting.add(this);
      } else if (!ended && !isDone()) {
        // A client that starts at the end learns at once that it is caught up.
        int waitMs = highWatermark < 0 ? 0 : PartitionPoller.WAIT_MS;
        poller.poll(nextOffset, new PartitionReader.Limits(0, Long.MAX_VALUE, waitMs), this);
      }
    }

    @Override
    public void onRead(PartitionReader.Fetched fetched) {
      if (!memory.tryHold(fetched.heapBytes())) {
        fetched.buffers().release();
        waiting.add(this);
        return;
      }
      buffered = fetched;
      sendQueue.add(this);
      drain();
    }

    /** The message is small and rare, so it bypasses flow control. */
    @Override
    public void onDataLoss(DataLoss loss) {
      nextOffset = loss.getNextOffset();
      send(OpaqueSubscribeResponse.newBuilder().setDataLoss(loss));
      if (isDone()) {
        sendProgress();
      }
      poll();
      endIfDone();
    }

    @Override
    public void onRetry() {
      poll();
    }

    @Override
    public void onFailure(BrokerError error) {
      fail(error);
    }

    /** A broker that is cut off gives up, so that the client tries another one. */
    @Override
    public boolean shouldRetry(BrokerError error, long failingNanos) {
      return Retryable.is(error)
          && !Retryable.isOfObjectStore(error)
          && call.hop() == Hop.PROXY
          && !broker.isCutOff()
          && failingNanos <= LEADERLESS_NANOS_MAX;
    }

    @Override
    public boolean isBuffering() {
      return buffered.response().getBatchesCount() > 0;
    }

    private void dropBuffered() {
      memory.release(buffered.heapBytes());
      buffered.buffers().release();
      buffered = PartitionReader.Fetched.NONE;
      waiting.add(this);
    }

    private void sendBuffered() {
      OpaqueFetchResponse response = buffered.response();
      PooledBuffers buffers = buffered.buffers();
      long heldBytes = buffered.heapBytes();
      buffered = PartitionReader.Fetched.NONE;
      boolean wasCaughtUp = isCaughtUp();
      highWatermark = Math.max(highWatermark, response.getHighWatermark());
      nextOffset = response.getNextOffset();
      servedBy = response.getServedBy();
      if (response.hasSearch()) {
        searched =
            searched == null ? response.getSearch() : Searches.add(searched, response.getSearch());
      }
      if (response.getBatchesCount() > 0) {
        sentNanos = broker.nanoTime();
        OpaqueSubscribedRecords.Builder records = OpaqueSubscribedRecords.newBuilder();
        takeReport(records::setSearch);
        send(
            OpaqueSubscribeResponse.newBuilder()
                .setRecords(
                    records
                        .setPartition(number)
                        .addAllBatches(response.getBatchesList())
                        .setNextOffset(nextOffset)
                        .setHighWatermark(highWatermark)
                        .setServedBy(servedBy)
                        .setStalenessMs(response.getStalenessMs())
                        .setCompactedBefore(response.getCompactedBefore())
                        .setLogStartOffset(
                            response.getCompactedBefore() == 0 ? 0 : response.getLogStartOffset())
                        .setDeletesRemovedBefore(response.getDeletesRemovedBefore())));
        wasCaughtUp = false;
      }
      buffers.release();
      memory.release(heldBytes);
      if (owesProgress || isDone() || (isCaughtUp() && !wasCaughtUp)) {
        sendProgress();
      }
      poll();
    }

    private void takeReport(Consumer<SearchReport> message) {
      if (searched != null) {
        message.accept(searched);
        searched = null;
      }
    }

    private void sendProgress() {
      owesProgress = false;
      sentNanos = broker.nanoTime();
      SubscribeProgress.Builder progress = SubscribeProgress.newBuilder();
      takeReport(progress::setSearch);
      send(
          OpaqueSubscribeResponse.newBuilder()
              .setProgress(
                  progress
                      .setPartition(number)
                      .setNextOffset(nextOffset)
                      .setHighWatermark(Math.max(0, highWatermark))
                      .setCaughtUp(isCaughtUp())
                      .setDone(isDone())
                      .setPartitions(grownTo)
                      .setServedBy(servedBy)));
    }
  }
}
