// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueProduceStreamBatch;
import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.internal.v1.OpaqueProduceStreamRequest;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.PartitionLeader;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProduceWindow;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One ProduceStream. Call {@link #send}, {@link #flush}, {@link #halfClose} and {@link #cancel}
 * under the producer's lock. The listener runs on gRPC threads, one call at a time.
 */
final class ProduceConnection {
  /** Receives the stream's events. */
  interface Listener {
    /** The stream is open, has room again, or its window changed. */
    void mayProceed(ProduceConnection from);

    /** The topic has grown. */
    void grown(ProduceConnection from);

    /** Batches were applied, in this order. */
    void acknowledged(ProduceConnection from, List<ProduceStreamAck> acks);

    /** The broker asks the client to move to another broker. */
    void goingAway(ProduceConnection from, GoingAway asked);

    /** Nothing more comes. */
    void ended(ProduceConnection from, AlmadiaException failure);
  }

  private final BrokerConnections.Target target;
  private final ClientCall<OpaqueProduceStreamRequest, ProduceStreamResponse> call;
  private final MessageRequests requests;
  private final Bundler bundler;
  private final RequestSentTracer sent;
  private final long openedNanos = System.nanoTime();
  // Written on a gRPC thread, read under the producer's lock.
  private volatile @Nullable ProduceWindow window;
  private volatile int partitions;
  private volatile long batchBytesMax;
  private volatile long topicId;
  private volatile List<PartitionLeader> leaders = List.of();

  /** Last sequence that was sent here to each partition, of an idempotent producer. */
  private final Map<Integer, Long> lastSent = new HashMap<>();

  private ProduceConnection(
      BrokerConnections.Target target,
      ClientCall<OpaqueProduceStreamRequest, ProduceStreamResponse> call,
      RequestSentTracer sent) {
    this.target = target;
    this.call = call;
    this.requests = new MessageRequests(call);
    this.bundler = new Bundler(call::sendMessage);
    this.sent = sent;
  }

  static ProduceConnection open(
      BrokerConnections.Target target, OpaqueProduceStreamOpen opening, Listener listener) {
    RequestSentTracer sent = new RequestSentTracer();
    ProduceConnection made =
        new ProduceConnection(
            target,
            target
                .streams()
                .newCall(
                    OpaqueMethods.PRODUCE_STREAM,
                    CallOptions.DEFAULT.withStreamTracerFactory(sent)),
            sent);
    made.call.start(made.new Inbound(listener), new Metadata());
    made.call.sendMessage(OpaqueProduceStreamRequest.newBuilder().setOpen(opening).build());
    made.requests.begin();
    return made;
  }

  BrokerConnections.Target target() {
    return target;
  }

  /** Address of the broker, host:port. */
  String where() {
    return target.address();
  }

  /** When it was begun; System.nanoTime. */
  long openedNanos() {
    return openedNanos;
  }

  /** How much may be unacknowledged; null until the server opened the stream. */
  @Nullable ProduceWindow window() {
    return window;
  }

  /** Number of partitions of the topic; 0 until the server opened the stream. */
  int partitions() {
    return partitions;
  }

  /** The topic's max.batch.bytes; 0 until the server opened the stream, or if it does not say. */
  long batchBytesMax() {
    return batchBytesMax;
  }

  /** Number of the topic; 0 until the server opened the stream. */
  long topicId() {
    return topicId;
  }

  /** The leaders that the server knew when it opened the stream. */
  List<PartitionLeader> leaders() {
    return leaders;
  }

  /** Whether a batch continues this stream's sequences. A stream allows no gaps. */
  boolean follows(PendingBatch batch) {
    Long last = lastSent.get(batch.partition);
    return last == null || batch.firstSequence == last + 1;
  }

  /** Whether the transport takes more without buffering. */
  boolean isReady() {
    return call.isReady();
  }

  /** The batch may wait for others until {@link #flush}. */
  void send(PendingBatch batch, int knownPartitions) {
    OpaqueProduceStreamBatch.Builder message =
        OpaqueProduceStreamBatch.newBuilder().setBatchId(batch.batchId).setBatch(batch.wire());
    if (batch.transaction != null) {
      message.setTransaction(batch.transaction.handle());
    }
    if (batch.partition != null) {
      message.setPartition(batch.partition).setPartitionByKey(batch.isByKey());
      if (batch.partition >= partitions) {
        message.setKnownPartitions(knownPartitions);
      }
      if (batch.firstSequence > 0) {
        message.setFirstSequence(batch.firstSequence);
        lastSent.put(batch.partition, batch.firstSequence + batch.count() - 1);
      }
    }
    bundler.add(message.build());
  }

  /** Sends the waiting batches. */
  void flush() {
    bundler.flush();
  }

  void halfClose() {
    call.halfClose();
  }

  void cancel(String why) {
    call.cancel(why, null);
  }

  private final class Inbound extends ClientCall.Listener<ProduceStreamResponse> {
    private final Listener listener;

    Inbound(Listener listener) {
      this.listener = listener;
    }

    @Override
    public void onMessage(ProduceStreamResponse message) {
      partitions = Math.max(partitions, message.getPartitions());
      switch (message.getMessageCase()) {
        case OPENED -> {
          partitions = Math.max(partitions, message.getOpened().getPartitions());
          topicId = message.getOpened().getTopicId();
          batchBytesMax = message.getOpened().getMaxBatchBytes();
          leaders = message.getOpened().getLeadersList();
          window = message.getOpened().getWindow();
          listener.mayProceed(ProduceConnection.this);
        }
        case WINDOW -> {
          window = message.getWindow();
          if (message.getPartitions() > 0) {
            listener.grown(ProduceConnection.this);
          }
          listener.mayProceed(ProduceConnection.this);
        }
        case ACK -> listener.acknowledged(ProduceConnection.this, List.of(message.getAck()));
        case ACKS -> listener.acknowledged(ProduceConnection.this, message.getAcks().getAcksList());
        case GOING_AWAY -> listener.goingAway(ProduceConnection.this, message.getGoingAway());
        case MESSAGE_NOT_SET -> {
          // A message of a newer server.
        }
      }
      requests.received();
    }

    @Override
    public void onReady() {
      listener.mayProceed(ProduceConnection.this);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      Status told =
          status.isOk()
              ? Status.UNAVAILABLE.withDescription("the server ended the stream")
              : status;
      listener.ended(
          ProduceConnection.this,
          AlmadiaException.ofWrite(
              told.asRuntimeException(trailers), sent.happened(), "ProduceStream", where()));
    }
  }
}
