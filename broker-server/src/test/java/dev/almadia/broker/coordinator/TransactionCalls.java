// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;

/** The calls of the tests of transactions, through generated stubs. */
public record TransactionCalls(Channel channel) {
  TransactionServiceGrpc.TransactionServiceBlockingStub stub() {
    return TransactionServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  public ConsumerServiceGrpc.ConsumerServiceBlockingStub consumer() {
    return ConsumerServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  public void create(String topic, int partitions) {
    create(Topic.newBuilder().setTopic(topic).setPartitions(partitions));
  }

  public void create(Topic.Builder topic) {
    topics().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
  }

  public static BeginTransactionRequest.Builder options() {
    return BeginTransactionRequest.newBuilder();
  }

  public static TopicPartition first(String topic) {
    return TopicPartition.newBuilder().setTopic(topic).build();
  }

  public ByteString begin() {
    return begin(options());
  }

  public ByteString begin(BeginTransactionRequest.Builder request) {
    return stub().beginTransaction(request.build()).getTransaction();
  }

  /** Each value is also its record's key and id. */
  static RecordBatch.Builder batch(String... values) {
    RecordBatch.Builder batch = RecordBatch.newBuilder();
    for (String value : values) {
      ByteString bytes = ByteString.copyFromUtf8(value);
      batch
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setKey(bytes)
          .setValue(bytes)
          .setRecordId(bytes);
    }
    return batch;
  }

  PartitionResult produce(
      ByteString transaction, String topic, int partition, RecordBatch.Builder batch) {
    return ProducerServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(HANG)
        .produce(
            ProduceRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setBatch(batch)
                .setTransaction(transaction)
                .build())
        .getResults(0);
  }

  public PartitionResult plain(String topic, String... values) {
    return produce(ByteString.EMPTY, topic, 0, batch(values));
  }

  public ByteString stage(ByteString transaction, String topic, int partition, String... values) {
    return produce(transaction, topic, partition, batch(values)).getReceipt();
  }

  static CommitTransactionRequest.Builder commitOf(ByteString transaction, ByteString... receipts) {
    return CommitTransactionRequest.newBuilder()
        .setTransaction(transaction)
        .addAllReceipts(List.of(receipts));
  }

  public CommitTransactionResponse commit(ByteString transaction, ByteString... receipts) {
    return commit(commitOf(transaction, receipts));
  }

  public CommitTransactionResponse commit(CommitTransactionRequest.Builder request) {
    return stub().commitTransaction(request.build());
  }

  void abort(ByteString transaction) {
    stub()
        .abortTransaction(AbortTransactionRequest.newBuilder().setTransaction(transaction).build());
  }

  public TransactionInfo get(ByteString transaction) {
    return stub()
        .getTransaction(GetTransactionRequest.newBuilder().setTransaction(transaction).build())
        .getTransaction();
  }

  public List<String> read(String topic, int partition) {
    return read(
        FetchRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance())));
  }

  /** Fetches to the end. */
  public List<String> read(FetchRequest.Builder request) {
    List<String> values = new ArrayList<>();
    while (true) {
      FetchResponse fetched = consumer().fetch(request.build());
      fetched
          .getBatchesList()
          .forEach(batch ->
              batch
                  .getRecords()
                  .getRecordsList()
                  .forEach(one -> values.add(one.getValue().toStringUtf8())));
      if (fetched.getNextOffset() == fetched.getHighWatermark()) {
        return values;
      }
      request.getPositionBuilder().setOffset(fetched.getNextOffset());
    }
  }

  public static BrokerError assertRefused(String reason, String advice, Runnable call) {
    Throwable thrown = catchThrowable(call::run);
    assertThat(thrown).as(reason).isNotNull();
    BrokerError error = Statuses.errorOf(thrown);
    assertThat(Failures.nameOf(error) + ": " + error.message())
        .startsWith(reason + ":")
        .contains(advice);
    return error;
  }

  /** A handle as anybody can make it up. */
  public static ByteString madeUp(long log, long deadlineMs, TransactionHandle.Builder rest) {
    ByteString secret = ByteString.copyFrom(new byte[Handles.SECRET_BYTES]);
    return Handles.encode(
        rest.setSecret(secret).setId(Handles.idOf(deadlineMs, log, secret).toString()).build());
  }

  public static long logOf(ByteString handle) {
    return TransactionId.of(Handles.decode(handle).value().getId()).log();
  }
}
