// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import dev.almadia.client.Batches;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamOpened;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProduceWindow;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolveOffsetsResponse;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.SubscribedRecords;
import dev.almadia.v1.Topic;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Records of the fake cluster: a list per partition. */
public final class FakeLog {
  private static final long TOPIC_ID = 1;
  private static final long APPEND_TIME_MS = 1_700_000_000_000L;

  private final FakeCluster cluster;
  private final Map<String, List<Record>> partitions = new HashMap<>();

  /** Subscribers without an end, by topic and partition: they get what comes later too. */
  private final Map<String, List<StreamObserver<SubscribeResponse>>> followers = new HashMap<>();

  public volatile boolean breakStreams;

  /** What is below was removed. */
  public volatile long logStart;

  /** Makes ResolveOffsets answer as if the trim came a moment after it. */
  public volatile boolean isTrimLate;

  /** Identifies a batch of an idempotent producer, which resends it if the machine is slow. */
  private record Sequenced(ProduceStreamOpen producer, int partition, long firstSequence) {}

  private final Map<Sequenced, List<PartitionResult>> sequenced = new HashMap<>();
  private final AtomicLong epochs = new AtomicLong();

  FakeLog(FakeCluster cluster) {
    this.cluster = cluster;
  }

  public synchronized List<Record> records(String topic, int partition) {
    return partitions.computeIfAbsent(topic + "/" + partition, name -> new ArrayList<>());
  }

  public synchronized long end(String topic, int partition) {
    return records(topic, partition).size();
  }

  private synchronized List<PartitionResult> appendOnce(
      ProduceStreamOpen open, ProduceStreamBatch batch) {
    Supplier<List<PartitionResult>> append =
        () -> append(open.getTopic(), batch.hasPartition(), batch.getPartition(), batch.getBatch());
    return batch.getFirstSequence() == 0
        ? append.get()
        : sequenced.computeIfAbsent(
            new Sequenced(open, batch.getPartition(), batch.getFirstSequence()),
            key -> append.get());
  }

  private synchronized List<PartitionResult> append(
      String topic, boolean hasPartition, int partition, RecordBatch batch) {
    int count = cluster.topics.get(topic).getPartitions();
    Map<Integer, PartitionResult.Builder> results = new TreeMap<>();
    List<Record> list = batch.getRecords().getRecordsList();
    for (int i = 0; i < list.size(); i++) {
      int to =
          hasPartition
              ? partition
              : Math.floorMod(list.get(i).getKey().toStringUtf8().hashCode(), count);
      List<Record> log = records(topic, to);
      PartitionResult.Builder result =
          results.computeIfAbsent(
              to,
              p ->
                  PartitionResult.newBuilder()
                      .setPartition(p)
                      .setFirstOffset(log.size())
                      .setOutcome(WriteOutcome.WRITE_OUTCOME_APPLIED));
      result.setRecordCount(result.getRecordCount() + 1);
      if (!hasPartition) {
        result.addRecordIndexes(i);
      }
      log.add(list.get(i));
    }
    results.forEach((to, result) ->
        followers
            .getOrDefault(topic + "/" + to, List.of())
            .forEach(out -> send(out, topic, to, result.getFirstOffset(), end(topic, to))));
    return results.values().stream().map(PartitionResult.Builder::build).toList();
  }

  ProducerServiceGrpc.ProducerServiceImplBase producerService() {
    return new ProducerServiceGrpc.ProducerServiceImplBase() {
      @Override
      public void produce(ProduceRequest request, StreamObserver<ProduceResponse> out) {
        FakeCluster.answer(
            out,
            ProduceResponse.newBuilder()
                .addAllResults(
                    append(
                        request.getTopic(),
                        request.hasPartition(),
                        request.getPartition(),
                        request.getBatch()))
                .build());
      }

      @Override
      public void openProducer(
          OpenProducerRequest request, StreamObserver<OpenProducerResponse> out) {
        Topic topic = cluster.topics.get(request.getTopic());
        if (topic == null) {
          out.onError(cluster.noTopic(request.getTopic()));
          return;
        }
        OpenProducerResponse.Builder answer =
            OpenProducerResponse.newBuilder()
                .setProducerEpoch(epochs.incrementAndGet())
                .setTopicId(TOPIC_ID);
        for (int p = 0; p < topic.getPartitions(); p++) {
          answer.addPositions(ProducerPosition.newBuilder().setPartition(p));
        }
        FakeCluster.answer(out, answer.build());
      }

      @Override
      public StreamObserver<ProduceStreamRequest> produceStream(
          StreamObserver<ProduceStreamResponse> out) {
        return stream(out);
      }
    };
  }

  private StreamObserver<ProduceStreamRequest> stream(StreamObserver<ProduceStreamResponse> out) {
    return new StreamObserver<>() {
      private ProduceStreamOpen open;
      private boolean ended;

      @Override
      public void onNext(ProduceStreamRequest message) {
        if (ended) {
          return;
        }
        if (message.hasOpen()) {
          open = message.getOpen();
          out.onNext(
              ProduceStreamResponse.newBuilder()
                  .setOpened(
                      ProduceStreamOpened.newBuilder()
                          .setTopicId(TOPIC_ID)
                          .setPartitions(
                              cluster
                                  .topics
                                  .getOrDefault(open.getTopic(), Topic.getDefaultInstance())
                                  .getPartitions())
                          .setWindow(
                              ProduceWindow.newBuilder()
                                  .setMaxUnackedBatches(10)
                                  .setMaxUnackedBytes(1 << 20)))
                  .build());
          return;
        }
        if (message.hasBundle()) {
          for (var batch : message.getBundle().getBatchesList()) {
            onNext(ProduceStreamRequest.newBuilder().setBatch(batch).build());
          }
          return;
        }
        if (breakStreams) {
          ended = true;
          out.onError(Status.UNAVAILABLE.asRuntimeException());
          return;
        }
        var batch = message.getBatch();
        out.onNext(
            ProduceStreamResponse.newBuilder()
                .setAck(
                    ProduceStreamAck.newBuilder()
                        .setBatchId(batch.getBatchId())
                        .addAllResults(appendOnce(open, batch)))
                .build());
      }

      @Override
      public void onError(Throwable error) {
        ended = true;
      }

      @Override
      public void onCompleted() {
        if (!ended) {
          out.onCompleted();
        }
      }
    };
  }

  ConsumerServiceGrpc.ConsumerServiceImplBase consumerService() {
    return new ConsumerServiceGrpc.ConsumerServiceImplBase() {
      @Override
      public void resolveOffsets(
          ResolveOffsetsRequest request, StreamObserver<ResolveOffsetsResponse> out) {
        if (!cluster.topics.containsKey(request.getTopic())) {
          out.onError(cluster.noTopic(request.getTopic()));
          return;
        }
        ResolveOffsetsResponse.Builder answer = ResolveOffsetsResponse.newBuilder();
        int count = cluster.topics.get(request.getTopic()).getPartitions();
        for (int p = 0; p < count; p++) {
          if (request.getPartitionsCount() == 0 || request.getPartitionsList().contains(p)) {
            long end = end(request.getTopic(), p);
            answer.addOffsets(
                ResolvedOffset.newBuilder()
                    .setPartition(p)
                    .setOffset(resolve(request.getPosition(), records(request.getTopic(), p)))
                    .setLogStartOffset(isTrimLate ? 0 : logStart)
                    .setHighWatermark(end));
          }
        }
        FakeCluster.answer(out, answer.build());
      }

      @Override
      public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
        follow(request, out);
      }
    };
  }

  private static long resolve(Position position, List<Record> log) {
    long end = log.size();
    return switch (position.getAtCase()) {
      case LATEST -> end;
      case TIMESTAMP_MS ->
          IntStream.range(0, log.size())
              .filter(offset -> timeOf(log.get(offset)) >= position.getTimestampMs())
              .findFirst()
              .orElse(log.size());
      case TAIL_RECORDS -> Math.max(0, end - position.getTailRecords());
      case OFFSET -> position.getOffset();
      case EARLIEST, AT_NOT_SET -> 0;
    };
  }

  private static long timeOf(Record record) {
    return record.getTimestampMs() == 0 ? APPEND_TIME_MS : record.getTimestampMs();
  }

  private synchronized void follow(
      SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
    int partition = request.getPartitions(0);
    List<Record> log = records(request.getTopic(), partition);
    long start = request.getStart().getOffset();
    if (start > log.size()) {
      out.onError(
          FakeCluster.error(
              ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
              "offset " + start + " is above the end " + log.size(),
              Map.of("requested", String.valueOf(start))));
      return;
    }
    if (start < logStart) {
      if (request.getOnDataLoss() != OnDataLoss.ON_DATA_LOSS_SKIP) {
        out.onError(
            FakeCluster.error(
                ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
                (logStart - start) + " records were removed",
                Map.of("requested", "" + start, "log_start_offset", "" + logStart)));
        return;
      }
      DataLoss.Builder loss =
          DataLoss.newBuilder().setNextOffset(logStart).setLostRecords(logStart - start);
      out.onNext(SubscribeResponse.newBuilder().setDataLoss(loss).build());
      start = logStart;
    }
    long stop = request.hasStop() ? request.getStop().getOffset() : log.size();
    if (start < stop) {
      send(out, request.getTopic(), partition, start, stop);
    }
    if (request.hasStop()) {
      out.onNext(
          SubscribeResponse.newBuilder()
              .setProgress(SubscribeProgress.newBuilder().setNextOffset(stop).setDone(true))
              .build());
      out.onCompleted();
    } else {
      // Without a handler the observer throws when the subscriber has gone.
      ((ServerCallStreamObserver<SubscribeResponse>) out).setOnCancelHandler(() -> {});
      followers
          .computeIfAbsent(request.getTopic() + "/" + partition, name -> new ArrayList<>())
          .add(out);
    }
  }

  private void send(
      StreamObserver<SubscribeResponse> out, String topic, int partition, long start, long stop) {
    List<Record> log = records(topic, partition);
    RecordBatch batch = Batches.of(log.subList((int) start, (int) stop));
    StoredBatch stored =
        StoredBatch.newBuilder()
            .setFirstOffset(start)
            .setAppendTimeMs(APPEND_TIME_MS)
            .setRecords(batch.getRecords())
            .setCrc32C(batch.getCrc32C())
            .setRecordCount(batch.getRecordCount())
            .build();
    out.onNext(
        SubscribeResponse.newBuilder()
            .setRecords(
                SubscribedRecords.newBuilder()
                    .setPartition(partition)
                    .setNextOffset(stop)
                    .setHighWatermark(log.size())
                    .addBatches(stored))
            .build());
  }
}
