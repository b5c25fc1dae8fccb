// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Position;
import dev.almadia.v1.SubscribeRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One {@code Subscribe} stream for one or more partitions. Reading thread only; gRPC callbacks are
 * queued as events for that thread.
 *
 * <p>At most one message is buffered. The next is requested when it is taken.
 */
final class SubscribeStream {
  /** A stream is abandoned after this many progress intervals of silence. */
  private static final int SILENT_INTERVALS = 3;

  /**
   * The silence timeout doubles whenever a failover did not help. A large message on a slow link
   * then gets the time to arrive.
   */
  private static final int DOUBLINGS_MAX = 2;

  /**
   * A stream reports these events.
   *
   * @param message what came; null if the stream ended, or is to begin
   * @param failure why it ended; null if it did not
   */
  record Event(
      SubscribeStream from, @Nullable RawMessage message, @Nullable AlmadiaException failure) {}

  private final BrokerConnections.Target target;
  private final boolean isDirect;
  private final List<SubscribedPartition> partitions;
  private final boolean isShared;
  private final int progressMs;
  private final int silenceMsMax;
  private final Consumer<Event> events;

  /** When a message was asked for that has not come yet; 0 if none is. Any thread. */
  private final AtomicLong askedNanos = new AtomicLong();

  private @Nullable ClientCall<SubscribeRequest, RawMessage> call;

  /** Set by the reading thread, or by another one that closes the subscription. */
  private volatile boolean isOver;

  /** Set by gRPC's thread. The reader has taken all earlier messages. */
  private volatile @Nullable RawMessage newest;

  /**
   * A stream that has not begun.
   *
   * @param isDirect whether it is at this broker because that leads, not because it is in use
   * @param partitions at least one
   * @param progressMs the broker says something at least so often, in milliseconds
   */
  SubscribeStream(
      BrokerConnections.Target target,
      boolean isDirect,
      List<SubscribedPartition> partitions,
      int progressMs,
      Consumer<Event> events) {
    this.target = target;
    this.isDirect = isDirect;
    this.partitions = new ArrayList<>(partitions);
    this.isShared = partitions.size() > 1;
    this.progressMs = progressMs;
    int failuresInRow =
        partitions.stream().mapToInt(SubscribedPartition::failuresInRow).max().orElse(0);
    this.silenceMsMax = (SILENT_INTERVALS * progressMs) << Math.min(DOUBLINGS_MAX, failuresInRow);
    this.events = events;
  }

  /** The broker that it reads from. */
  BrokerConnections.Target target() {
    return target;
  }

  /** Whether this broker was chosen because it is the leader. */
  boolean isDirect() {
    return isDirect;
  }

  /** Returns the partitions that the stream still reads. */
  List<SubscribedPartition> partitions() {
    return partitions;
  }

  /** The partition that a message is about; null if this stream does not read it any more. */
  @Nullable SubscribedPartition partition(int number) {
    if (!isShared) {
      return partitions.get(0);
    }
    for (SubscribedPartition each : partitions) {
      if (each.number() == number) {
        return each;
      }
    }
    return null;
  }

  /** Whether it reads, and does not wait for something. */
  boolean isBegun() {
    return call != null;
  }

  /** Whether the stream has ended, so its remaining events are ignored. */
  boolean isOver() {
    return isOver;
  }

  /** Asks the broker for its limits first; an event without message and failure is the answer. */
  void ask() {
    var unused =
        LeaderLocator.fetchServerInfo(target)
            .whenComplete((told, error) ->
                events.accept(new Event(this, null, error == null ? null : failure(error))));
  }

  private AlmadiaException failure(Throwable error) {
    Throwable cause = error.getCause();
    return cause instanceof AlmadiaException known
        ? known
        : AlmadiaException.ofRead(error, "Subscribe", target.address());
  }

  /** Begins to read, each partition where it stands. */
  void begin(SubscribeRequest.Builder request) {
    if (isOver) {
      return;
    }
    request.setProgressIntervalMs(progressMs).addAllAcceptCodecs(Batches.ACCEPTED);
    if (!isShared) {
      SubscribedPartition only = partitions.get(0);
      request.addPartitions(only.number()).setStart(offset(only.nextOffset()));
      if (only.endOffset() != Stretch.NO_END) {
        request.setStop(offset(only.endOffset()));
      }
    } else {
      for (SubscribedPartition each : partitions) {
        request
            .addPartitions(each.number())
            .addStartOffsets(each.nextOffset())
            .addStopOffsets(each.endOffset() == Stretch.NO_END ? -1 : each.endOffset());
      }
    }
    var opened = target.streams().newCall(OpaqueMethods.SUBSCRIBE, CallOptions.DEFAULT);
    call = opened;
    askedNanos.set(System.nanoTime() | 1);
    opened.start(new Inbound(), new Metadata());
    opened.sendMessage(request.build());
    opened.halfClose();
    opened.request(1);
  }

  private static Position.Builder offset(long offset) {
    return Position.newBuilder().setOffset(offset);
  }

  /** Asks for the next message. */
  void next() {
    if (call != null && !isOver) {
      askedNanos.set(System.nanoTime() | 1);
      call.request(1);
    }
  }

  /** Whether even progress messages have stopped. Time with a buffered message does not count. */
  boolean isSilent() {
    long asked = askedNanos.get();
    return asked != 0
        && target.clock().nanosSince(asked) > TimeUnit.MILLISECONDS.toNanos(silenceMsMax());
  }

  /** The silence timeout, in milliseconds. */
  int silenceMsMax() {
    return silenceMsMax;
  }

  /** Ends it; nothing that it reports afterwards counts. */
  void end() {
    isOver = true;
    if (call != null) {
      call.cancel("closed by the reader", null);
      call = null;
    }
    // gRPC reports no end if the connection broke while it had further messages.
    releaseBuffers();
  }

  private void releaseBuffers() {
    RawMessage message = newest;
    if (message != null) {
      message.moveToHeap();
    }
  }

  /** gRPC's threads call it. */
  private final class Inbound extends ClientCall.Listener<RawMessage> {
    @Override
    public void onMessage(RawMessage message) {
      newest = message;
      if (isOver) {
        releaseBuffers();
      }
      askedNanos.set(0);
      events.accept(new Event(SubscribeStream.this, message, null));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      // The reader may never poll again.
      releaseBuffers();
      Status told = status.isOk() ? Status.UNAVAILABLE.withDescription("stream ended") : status;
      events.accept(
          new Event(
              SubscribeStream.this,
              null,
              AlmadiaException.ofRead(
                  told.asRuntimeException(trailers), "Subscribe", target.address())));
    }
  }
}
