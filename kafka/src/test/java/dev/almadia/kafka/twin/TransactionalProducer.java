// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import dev.almadia.kafka.twin.Round.Topic;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Builds the requests of a transactional id with one producer id and epoch. */
record TransactionalProducer(Round round, String name, long id, short epoch) {
  static final int TIMEOUT_MS = 60_000;

  /** The last versions before KIP-890. */
  static final int OLD_PRODUCE = 11;

  static final int OLD_END = 4;

  static TransactionalProducer start(Round round, String name) {
    round.awaitCoordinator(1);
    InitProducerIdResponseData given = round.call("init", init(round.name(name)));
    Errors.forCode(given.errorCode()).maybeThrow();
    return new TransactionalProducer(
        round, round.name(name), given.producerId(), given.producerEpoch());
  }

  static InitProducerIdRequestData init(String name) {
    return new InitProducerIdRequestData()
        .setTransactionalId(name)
        .setTransactionTimeoutMs(TIMEOUT_MS);
  }

  TransactionalProducer withEpoch(int other) {
    return new TransactionalProducer(round, name, id, (short) other);
  }

  TransactionalProducer withId(long other) {
    return new TransactionalProducer(round, name, other, epoch);
  }

  TransactionalProducer named(String other) {
    return new TransactionalProducer(round, other, id, epoch);
  }

  AddPartitionsToTxnTransaction transaction(Topic topic, Integer... partitions) {
    var transaction =
        new AddPartitionsToTxnTransaction()
            .setTransactionalId(name)
            .setProducerId(id)
            .setProducerEpoch(epoch);
    transaction
        .topics()
        .add(
            new AddPartitionsToTxnTopic().setName(topic.name()).setPartitions(List.of(partitions)));
    return transaction;
  }

  static AddPartitionsToTxnRequestData several(AddPartitionsToTxnTransaction... transactions) {
    var request = new AddPartitionsToTxnRequestData();
    request.transactions().addAll(List.of(transactions));
    return request;
  }

  void add(String step, Topic topic, Integer... partitions) {
    AddPartitionsToTxnTransaction transaction = transaction(topic, partitions);
    round.call(
        step,
        round.version(ApiKeys.ADD_PARTITIONS_TO_TXN) >= 4
            ? several(transaction)
            : new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(name)
                .setV3AndBelowProducerId(id)
                .setV3AndBelowProducerEpoch(epoch)
                .setV3AndBelowTopics(transaction.topics()));
  }

  ProduceRequestData batch(Topic topic, int partition, int sequence) {
    return RecordRequests.produce(
            topic,
            partition,
            MemoryRecords.withTransactionalRecords(
                Compression.NONE, id, epoch, sequence, RecordRequests.records(1)))
        .setTransactionalId(name);
  }

  /** Writes one record without KIP-890, and returns the error. */
  Errors write(String step, Topic topic, int partition, int sequence) {
    ProduceResponseData response =
        round.call(
            step,
            batch(topic, partition, sequence),
            Math.min(OLD_PRODUCE, round.version(ApiKeys.PRODUCE)));
    return Errors.forCode(
        response.responses().iterator().next().partitionResponses().get(0).errorCode());
  }

  EndTxnRequestData ending(boolean isCommit) {
    return new EndTxnRequestData()
        .setTransactionalId(name)
        .setProducerId(id)
        .setProducerEpoch(epoch)
        .setCommitted(isCommit);
  }

  /** Ends the transaction without KIP-890. */
  void end(String step, boolean isCommit) {
    round.call(step, ending(isCommit), Math.min(OLD_END, round.version(ApiKeys.END_TXN)));
    awaitMarkers();
  }

  DescribeTransactionsRequestData description() {
    return new DescribeTransactionsRequestData().setTransactionalIds(List.of(name));
  }

  /** Kafka writes them after its answer. */
  void awaitMarkers() {
    round.until(() ->
        !round
            .<DescribeTransactionsResponseData>quiet(description())
            .transactionStates()
            .get(0)
            .transactionState()
            .startsWith("Prepare"));
  }

  void describe(String step) {
    DescribeTransactionsResponseData response = round.call(step, description());
    // The partitions are a set.
    response
        .transactionStates()
        .get(0)
        .topics()
        .forEach(topic -> topic.setPartitions(topic.partitions().stream().sorted().toList()));
    round.relist(response);
    if (response.transactionStates().get(0).transactionStartTimeMs() > 0) {
      round.mask(".*transactionStartTimeMs");
    }
  }
}
