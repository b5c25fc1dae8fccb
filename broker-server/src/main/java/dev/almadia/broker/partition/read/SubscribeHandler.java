// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.SubscribeRequest;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Subscribe: checks a request, resolves start and stop once, and runs the session. Any thread may
 * call; nothing blocks.
 */
public final class SubscribeHandler {
  private static final int PROGRESS_MS_DEFAULT = 5_000;
  private static final int PROGRESS_MS_MAX = 60_000;

  /** Bytes that all subscriptions may hold for clients that do not read them, about. */
  private static final long HELD_BYTES_MAX = 128 << 20;

  private final BrokerContext broker;
  private final TopicLookup topics;
  private final ResolveOffsetsHandler resolving;
  private final FetchHandler fetching;
  private final Queue<SubscribeSession> sessions = new ConcurrentLinkedQueue<>();
  // Written by the ticker, read by each fetch.
  private volatile long heldBytesEach = HELD_BYTES_MAX;

  public SubscribeHandler(
      BrokerContext broker,
      TopicLookup topics,
      ResolveOffsetsHandler resolving,
      FetchHandler fetching) {
    this.broker = broker;
    this.topics = topics;
    this.resolving = resolving;
    this.fetching = fetching;
  }

  /** Called a few times a second. */
  public void tick() {
    sessions.forEach(SubscribeSession::tick);
    sessions.removeIf(SubscribeSession::ended);
    heldBytesEach = HELD_BYTES_MAX / Math.max(1, sessions.size());
  }

  public int sessionCount() {
    return sessions.size();
  }

  /** Starts a subscription; in the method's handler. */
  public void subscribe(
      SubscribeRequest request,
      CallContext call,
      ServerCallStreamObserver<OpaqueSubscribeResponse> out) {
    SessionHolder holder = new SessionHolder();
    out.setOnCancelHandler(holder::cancelled);
    out.setOnReadyHandler(holder::ready);
    BrokerError error = refusalOf(request);
    if (error != null) {
      fail(out, error);
      return;
    }
    Later.whenDone(
        topics.find(request.getTopic(), call),
        topic -> new Opening(request, call, out, holder, topic).resolveStart(),
        unknown -> fail(out, unknown));
  }

  private static @Nullable BrokerError refusalOf(SubscribeRequest request) {
    if (request.getProgressIntervalMs() < 0 || request.getProgressIntervalMs() > PROGRESS_MS_MAX) {
      return Errors.invalid(
          "progress_interval_ms",
          String.valueOf(request.getProgressIntervalMs()),
          "must be from 0 to " + PROGRESS_MS_MAX);
    }
    if (request.getOnDataLoss() == OnDataLoss.UNRECOGNIZED) {
      return Errors.invalid(
          "on_data_loss", String.valueOf(request.getOnDataLossValue()), "must be FAIL or SKIP");
    }
    BrokerError offsets = refusalOfOffsets(request);
    if (offsets != null) {
      return offsets;
    }
    BrokerError start = Positions.refusalOf("start", request.getStart());
    BrokerError stop = start != null ? start : Positions.refusalOf("stop", request.getStop());
    return stop != null ? stop : FetchHandler.refusalOf(wanted(request));
  }

  /** Offsets of their own stand beside the partitions that they are for. */
  private static @Nullable BrokerError refusalOfOffsets(SubscribeRequest request) {
    int starts = request.getStartOffsetsCount();
    int stops = request.getStopOffsetsCount();
    if (starts == 0 && stops == 0) {
      return null;
    }
    if (starts != request.getPartitionsCount() || request.hasStart()) {
      return Errors.invalid(
          "start_offsets",
          starts + " offsets",
          "must be one for each of partitions, without start");
    }
    if ((stops != 0 && stops != starts) || request.hasStop()) {
      return Errors.invalid(
          "stop_offsets", stops + " offsets", "must be one for each of partitions, without stop");
    }
    for (long offset : request.getStartOffsetsList()) {
      if (offset < 0) {
        return Errors.invalid("start_offsets", String.valueOf(offset), "must not be negative");
      }
    }
    for (long offset : request.getStopOffsetsList()) {
      if (offset < -1) {
        return Errors.invalid("stop_offsets", String.valueOf(offset), "must not be below -1");
      }
    }
    return null;
  }

  /** What all fetches of a subscription say. */
  private static FetchRequest wanted(SubscribeRequest request) {
    return FetchRequest.newBuilder()
        .setTopic(request.getTopic())
        .addAllAcceptCodecsValue(request.getAcceptCodecsValueList())
        .setFilter(request.getFilter())
        .setConsistencyValue(request.getConsistencyValue())
        .setMaxStalenessMs(request.getMaxStalenessMs())
        .build();
  }

  private static void fail(
      ServerCallStreamObserver<OpaqueSubscribeResponse> out, BrokerError error) {
    Answers.quietly(() -> out.onError(Statuses.toException(error)));
  }

  /** Takes the transport's calls, also before there is a session. */
  private static final class SessionHolder {
    // Set once by the thread that ends the opening; read by the event loop.
    private volatile @Nullable SubscribeSession session;
    private volatile boolean gone;

    private void cancelled() {
      gone = true;
      SubscribeSession running = session;
      if (running != null) {
        running.cancelled();
      }
    }

    private void ready() {
      SubscribeSession running = session;
      if (running != null) {
        running.ready();
      }
    }
  }

  /** Finds out where to start and where to stop. */
  private final class Opening {
    private final SubscribeRequest request;
    private final CallContext call;
    private final ServerCallStreamObserver<OpaqueSubscribeResponse> out;
    private final SessionHolder holder;
    private final TopicImage topic;
    private final List<Integer> partitions;

    private Opening(
        SubscribeRequest request,
        CallContext call,
        ServerCallStreamObserver<OpaqueSubscribeResponse> out,
        SessionHolder holder,
        TopicImage topic) {
      this.request = request;
      this.call = call;
      this.out = out;
      this.holder = holder;
      this.topic = topic;
      this.partitions = ResolveOffsetsHandler.partitions(topic, request.getPartitionsList());
    }

    private void resolveStart() {
      BrokerError error = refusalOf();
      if (error != null) {
        fail(out, error);
      } else if (request.getStartOffsetsCount() > 0) {
        resolveStop(given(request.getStartOffsetsList()));
      } else if (request.getStart().hasOffset()) {
        resolveStop(given(List.of(request.getStart().getOffset())));
      } else {
        resolve(request.getStart(), this::resolveStop);
      }
    }

    /** The first fetch says whether they are in range; what is readable is not known yet. */
    private List<ResolvedOffset> given(List<Long> offsets) {
      return IntStream.range(0, offsets.size())
          .mapToObj(
              i ->
                  ResolvedOffset.newBuilder()
                      .setPartition(partitions.get(i))
                      .setOffset(offsets.get(i))
                      .setHighWatermark(-1)
                      .build())
          .toList();
    }

    private @Nullable BrokerError refusalOf() {
      for (int partition : partitions) {
        if (partition < 0 || partition >= topic.partitions().size()) {
          return Errors.partitionNotFound(topic.name(), partition, topic.partitions().size());
        }
      }
      if (request.getStart().hasOffset() && partitions.size() != 1) {
        return Errors.invalid(
            "start.offset",
            String.valueOf(request.getStart().getOffset()),
            "is allowed only with a single partition");
      }
      return ResolveOffsetsHandler.refusalOf(partitions);
    }

    private void resolveStop(List<ResolvedOffset> starts) {
      if (request.getStopOffsetsCount() > 0) {
        open(
            starts,
            request.getStopOffsetsList().stream()
                .map(stop -> stop < 0 ? Long.MAX_VALUE : stop)
                .toList());
      } else if (!request.hasStop()) {
        open(starts, IntStream.range(0, starts.size()).mapToObj(i -> Long.MAX_VALUE).toList());
      } else if (request.getStop().hasOffset()) {
        long stop = request.getStop().getOffset();
        open(starts, IntStream.range(0, starts.size()).mapToObj(i -> stop).toList());
      } else {
        resolve(
            request.getStop(),
            stops -> open(starts, stops.stream().map(ResolvedOffset::getOffset).toList()));
      }
    }

    private void resolve(Position position, Consumer<List<ResolvedOffset>> next) {
      ResolveOffsetsRequest resolution =
          ResolveOffsetsRequest.newBuilder()
              .setTopic(topic.name())
              .addAllPartitions(partitions)
              .setPosition(position)
              .build();
      Later.whenDone(
          resolving.resolve(resolution, call.about(topic.topicId())),
          answer -> {
            for (ResolvedOffset offset : answer.getOffsetsList()) {
              if (offset.hasFailure()) {
                fail(out, Statuses.errorOf(offset.getFailure()));
                return;
              }
            }
            next.accept(answer.getOffsetsList());
          },
          error -> fail(out, error));
    }

    private void open(List<ResolvedOffset> starts, List<Long> stops) {
      List<SubscribeSession.Follower> followers = new ArrayList<>();
      for (int i = 0; i < starts.size(); i++) {
        ResolvedOffset start = starts.get(i);
        followers.add(
            new SubscribeSession.Follower(
                start.getPartition(), start.getOffset(), stops.get(i), start.getHighWatermark()));
      }
      int interval = request.getProgressIntervalMs();
      SubscribeSession session =
          new SubscribeSession(
              broker,
              fetching,
              new SubscribeSession.SubscribeSpec(
                  topic,
                  followers,
                  interval == 0 ? PROGRESS_MS_DEFAULT : interval,
                  wanted(request),
                  request.getOnDataLoss(),
                  () -> heldBytesEach),
              call,
              out);
      sessions.add(session);
      holder.session = session;
      if (holder.gone) {
        session.cancelled();
      } else {
        session.start();
      }
    }
  }
}
