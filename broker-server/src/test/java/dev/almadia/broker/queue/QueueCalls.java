// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;

import com.google.protobuf.ByteString;
import dev.almadia.broker.Waits;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateQueueGroupRequest;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The calls about one queue, through generated stubs. */
record QueueCalls(Channel channel, String group, String topic) {
  QueueServiceGrpc.QueueServiceBlockingStub stub() {
    return QueueServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  /** No lease expires during a test. */
  QueueCalls create(QueueConfig.Builder config) {
    stub()
        .createQueueGroup(
            CreateQueueGroupRequest.newBuilder()
                .setGroup(group)
                .addTopics(topic)
                .setConfig(config.setLeaseMs(3_600_000))
                .build());
    return this;
  }

  void update(QueueConfig.Builder config) {
    stub()
        .updateQueueGroup(
            UpdateQueueGroupRequest.newBuilder().setGroup(group).setConfig(config).build());
  }

  /** Each value is also its record's key. */
  void produce(int partition, String... values) {
    RecordSet.Builder records = RecordSet.newBuilder();
    Stream.of(values)
        .map(ByteString::copyFromUtf8)
        .forEach(bytes -> records.addRecords(Record.newBuilder().setKey(bytes).setValue(bytes)));
    ProducerServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(HANG)
        .produce(
            ProduceRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setBatch(RecordBatch.newBuilder().setRecords(records))
                .build());
  }

  ReceiveRequest.Builder request() {
    return ReceiveRequest.newBuilder().setGroup(group).setTopic(topic);
  }

  ReceiveResponse poll() {
    return stub().receive(request().setMaxRecords(100).build());
  }

  /** Waits for so many records. */
  List<LeasedRecord> take(int count) {
    List<LeasedRecord> taken = new ArrayList<>();
    await()
        .until(() -> {
          taken.addAll(
              stub()
                  .receive(
                      request()
                          .setMaxRecords(count - taken.size())
                          .setMaxWaitMs(Waits.LONG_POLL_MS)
                          .build())
                  .getRecordsList());
          return taken.size() == count;
        });
    return taken;
  }

  /** Takes a record with a short lease, and waits until that has expired. */
  void crashOnNext() {
    update(QueueConfig.newBuilder().setLeaseMs(1_000));
    take(1);
    update(QueueConfig.newBuilder().setLeaseMs(3_600_000));
    await().until(() -> stats().getLeased() == 0);
  }

  SettleResult settle(LeasedRecord record, SettleAction action) {
    return settle(List.of(record), action, ByteString.EMPTY).get(0);
  }

  List<SettleResult> settle(
      List<LeasedRecord> records, SettleAction action, ByteString transaction) {
    SettleRequest.Builder request =
        SettleRequest.newBuilder().setGroup(group).setTopic(topic).setTransaction(transaction);
    records.forEach(record ->
        request
            .addSettlementsBuilder()
            .setLease(record.getLease())
            .setAction(action)
            .setReason("no good"));
    return stub().settle(request.build()).getResultsList();
  }

  QueueStats stats() {
    return await()
        .until(
            () ->
                stub()
                    .getQueueGroup(GetQueueGroupRequest.newBuilder().setGroup(group).build())
                    .getGroup()
                    .getQueues(0),
            queue -> queue.getUnavailablePartitions() == 0)
        .getStats();
  }

  static List<String> values(List<LeasedRecord> records) {
    return records.stream().map(record -> record.getRecord().getValue().toStringUtf8()).toList();
  }
}
