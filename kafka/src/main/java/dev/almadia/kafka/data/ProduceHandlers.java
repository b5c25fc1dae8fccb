// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import com.google.common.base.Splitter;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.kafka.KafkaProduceSession;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.api.SharedRecords;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Permission;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/** Answers Produce. Every value of acks waits for the topic's durability. Event loop only. */
final class ProduceHandlers {
  private static final short STORAGE_ERROR_VERSION = 4;
  private static final short ZSTD_VERSION = 7;
  private static final short REDIRECT_VERSION = 10;
  private static final short ABORTABLE_VERSION = 11;
  private static final short ADDS_PARTITION_VERSION = 12;
  private static final short TOPIC_ID_VERSION = 13;

  private final ClusterView cluster;
  private final KafkaData data;

  ProduceHandlers(ClusterView cluster, KafkaData data) {
    this.cluster = cluster;
    this.data = data;
  }

  CompletableFuture<ProduceResponseData> produce(
      RequestContext context, ProduceRequestData request) {
    String name = Objects.requireNonNullElse(request.transactionalId(), "");
    boolean isAllowed = !name.isEmpty() && context.allows(Permission.PERMISSION_PRODUCER_USE, name);
    return new Produce(
            context,
            isAllowed
                ? new KafkaProduceSession.Transactional(
                    name, context.version() >= ADDS_PARTITION_VERSION)
                : KafkaProduceSession.Transactional.NONE)
        .start(request);
  }

  private static Errors errorOf(BrokerError error, short version) {
    String fault = error.metadata().get(KafkaChecks.FAULT);
    Errors code = fault == null ? KafkaErrors.of(error) : Errors.valueOf(fault);
    if (code == Errors.TRANSACTION_ABORTABLE && version < ABORTABLE_VERSION) {
      return Errors.INVALID_TXN_STATE;
    }
    return code == Errors.KAFKA_STORAGE_ERROR && version < STORAGE_ERROR_VERSION
        ? Errors.NOT_LEADER_OR_FOLLOWER
        : code;
  }

  private final class Produce {
    private final RequestContext context;
    private final KafkaProduceSession session;
    private final KafkaProduceSession.Transactional transactional;
    private final ProduceResponseData response = new ProduceResponseData();
    private final List<CompletableFuture<?>> writes = new ArrayList<>();

    private Produce(RequestContext context, KafkaProduceSession.Transactional transactional) {
      this.transactional = transactional;
      this.context = context;
      this.session =
          context.connectionState(
              KafkaProduceSession.class, () -> data.appends().newSession(context.executor()));
    }

    private CompletableFuture<ProduceResponseData> start(ProduceRequestData request) {
      List<TopicProduceResponse> topics = new ArrayList<>();
      for (TopicProduceData sent : request.topicData()) {
        RequestedTopic topic =
            context.version() >= TOPIC_ID_VERSION
                ? RequestedTopic.byId(
                    cluster, context, Permission.PERMISSION_TOPIC_WRITE, sent.topicId())
                : RequestedTopic.byName(
                    cluster, context, Permission.PERMISSION_TOPIC_WRITE, sent.name());
        var answers = new TopicProduceResponse().setName(sent.name()).setTopicId(sent.topicId());
        topics.add(answers);
        sent.partitionData()
            .forEach(partition ->
                answers.partitionResponses().add(append(topic, partition, request.acks())));
      }
      KeyedRows.fillByName(
          response.responses(), topics, TopicProduceResponse::name, TopicProduceResponse::setName);
      return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
          .thenApply(_ -> response);
    }

    /** Returns an answer that is filled in when the write ends. */
    private PartitionProduceResponse append(
        RequestedTopic topic, PartitionProduceData sent, short acks) {
      var answer = new PartitionProduceResponse().setIndex(sent.index()).setBaseOffset(-1);
      Errors error = Math.abs(acks) > 1 ? Errors.INVALID_REQUIRED_ACKS : topic.check(sent.index());
      if (error != Errors.NONE) {
        return answer.setErrorCode(error.code());
      }
      ByteBuffer bytes = SharedRecords.bytesOf(sent.records());
      var batch =
          new KafkaBatch(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
      if (batch.compression() == KafkaCompression.ZSTD && context.version() < ZSTD_VERSION) {
        return answer.setErrorCode(Errors.UNSUPPORTED_COMPRESSION_TYPE.code());
      }
      writes.add(
          session
              .append(topic.image(), sent.index(), batch, transactional, context.call())
              .thenAccept(result -> {
                GroupView view = data.broker().raft().view(topic.groupId(answer.index()));
                answer.setLogStartOffset(view == null ? -1 : view.logStartOffset());
                if (result.isRefused()) {
                  refuse(topic, answer, result.error());
                } else {
                  long timeMs = result.value().getAppendTimeMs();
                  answer
                      .setBaseOffset(result.value().getFirstOffset())
                      .setLogAppendTimeMs(batch.isLogAppendTime() && timeMs != 0 ? timeMs : -1);
                }
              }));
      return answer;
    }

    private void refuse(RequestedTopic topic, PartitionProduceResponse answer, BrokerError error) {
      answer
          .setErrorCode(errorOf(error, context.version()).code())
          .setErrorMessage(error.message());
      Iterator<String> texts =
          error.metadata().getOrDefault(KafkaChecks.RECORD_TEXTS, "").lines().iterator();
      for (String record :
          Splitter.on(',')
              .omitEmptyStrings()
              .split(error.metadata().getOrDefault(KafkaChecks.RECORDS, ""))) {
        answer
            .recordErrors()
            .add(
                new BatchIndexAndErrorMessage()
                    .setBatchIndex(Integer.parseInt(record))
                    .setBatchIndexErrorMessage(texts.hasNext() ? texts.next() : error.message()));
      }
      if (context.version() >= REDIRECT_VERSION) {
        topic.redirect(
            answer.index(),
            answer.errorCode(),
            (node, epoch) -> {
              answer.currentLeader().setLeaderId(node.id()).setLeaderEpoch(epoch);
              if (response.nodeEndpoints().find(node.id()) == null) {
                response
                    .nodeEndpoints()
                    .add(
                        new ProduceResponseData.NodeEndpoint()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack()));
              }
            });
      }
    }
  }
}
