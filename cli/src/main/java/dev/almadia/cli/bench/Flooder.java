// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Batches;
import dev.almadia.client.ClientOptions;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The worst client that the protocol allows. Several streams on one connection write large batches
 * as fast as the transport accepts them, and never read a response.
 */
final class Flooder implements AutoCloseable {
  private static final int RECORD_BYTES = 1 << 20;

  private final ManagedChannel channel;
  private final String topic;
  private final int partitions;
  private final ProduceStreamRequest.Builder batch;
  private final int batchBytes;
  private final List<Stream> streams = new ArrayList<>();
  private final AtomicLong sentBytes = new AtomicLong();

  /** A connection to the first broker; nothing is sent. */
  Flooder(ClientOptions cluster, Topic topic) {
    this.channel = AlmadiaClient.openChannel(cluster);
    this.topic = topic.getTopic();
    this.partitions = topic.getPartitions();
    this.batchBytes = (int) topic.getConfig().getMaxBatchBytes();
    this.batch =
        ProduceStreamRequest.newBuilder()
            .setBatch(ProduceStreamBatch.newBuilder().setBatch(Batches.of(records(batchBytes))));
  }

  private static List<Record> records(int bytes) {
    List<Record> records = new ArrayList<>();
    Random random = new Random(7);
    for (int left = bytes; left > 0; left -= RECORD_BYTES) {
      // Room for what is around a value.
      byte[] value = new byte[Math.max(1, Math.min(left, RECORD_BYTES) - 64)];
      random.nextBytes(value);
      records.add(Record.newBuilder().setValue(ByteString.copyFrom(value)).build());
    }
    return records;
  }

  void start(int count) {
    for (int i = 0; i < count; i++) {
      streams.add(open(i));
    }
  }

  /** Ends all streams at once; the connection stays. */
  void stop() {
    streams.forEach(Stream::cancel);
    streams.clear();
  }

  /** Bytes of batches that the transport has taken so far. */
  long sentBytes() {
    return sentBytes.get();
  }

  @Override
  public void close() {
    stop();
    channel.shutdownNow();
  }

  private Stream open(int number) {
    Stream stream = new Stream(number);
    var _ = ProducerServiceGrpc.newStub(channel).produceStream(stream);
    return stream;
  }

  @SuppressWarnings("NullAway.Init") // The call comes before anything else.
  private final class Stream
      implements ClientResponseObserver<ProduceStreamRequest, ProduceStreamResponse> {
    private final int number;
    private long sent;
    private volatile ClientCallStreamObserver<ProduceStreamRequest> out;

    private Stream(int number) {
      this.number = number;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ProduceStreamRequest> call) {
      out = call;
      call.disableAutoRequestWithInitial(0);
      call.setOnReadyHandler(this::send);
    }

    /** On the call's executor, one at a time. */
    private void send() {
      while (out.isReady()) {
        long id = sent++;
        if (id == 0) {
          ProduceStreamOpen open = ProduceStreamOpen.newBuilder().setTopic(topic).build();
          out.onNext(ProduceStreamRequest.newBuilder().setOpen(open).build());
          continue;
        }
        ProduceStreamRequest.Builder next = batch.clone();
        next.getBatchBuilder().setBatchId(id).setPartition((int) ((id + number) % partitions));
        out.onNext(next.build());
        sentBytes.addAndGet(batchBytes);
      }
    }

    private void cancel() {
      out.cancel("given up", null);
    }

    @Override
    public void onNext(ProduceStreamResponse answer) {
      throw new IllegalStateException("no answer was asked for");
    }

    @Override
    public void onError(Throwable thrown) {
      // That stream floods no more.
    }

    @Override
    public void onCompleted() {
      // That stream floods no more.
    }
  }
}
