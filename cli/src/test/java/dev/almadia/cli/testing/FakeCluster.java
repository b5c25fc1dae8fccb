// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import static dev.almadia.cli.testing.Hang.HANG_SECONDS;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import dev.almadia.client.Reasons;
import dev.almadia.codec.text.Suggestions;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.DeleteTopicResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetPartitionResponse;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Partition;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReplicaDigest;
import dev.almadia.v1.ReplicaRole;
import dev.almadia.v1.ReplicaState;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import dev.almadia.v1.WhoAmIRequest;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The public services over plain maps, at a real port: enough to try each command end to end. */
public final class FakeCluster implements AutoCloseable {
  public final Map<String, Topic> topics = new TreeMap<>();
  public final FakeLog log = new FakeLog(this);
  public final FakeMembership membership = new FakeMembership();
  public final FakeGroups groups = new FakeGroups();
  public final Map<String, Partition> shownPartitions = new TreeMap<>();
  public volatile boolean equal = true;

  /** Makes ListTopics fail as the client makes it fail with brokers of an older release. */
  public volatile boolean isTooOld;

  /** What new limits of retention would remove. */
  public volatile RetentionImpact impact = RetentionImpact.getDefaultInstance();

  /** Where trimmed partitions begin. */
  public final Map<String, Long> starts = new TreeMap<>();

  private final Server server;
  private final int port;
  private final Socket portHolder = new Socket();

  public FakeCluster() throws IOException {
    // The holder binds first, because a stopped server's socket can still listen for a moment.
    portHolder.setReuseAddress(true);
    portHolder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    server =
        NettyServerBuilder.forAddress(portHolder.getLocalSocketAddress())
            .addService(new Topics())
            .addService(new Access())
            .addService(new Queues())
            .addService(membership)
            .addService(groups)
            .addService(log.producerService())
            .addService(log.consumerService())
            .build()
            .start();
    port = server.getPort();
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  /** Refuses connections from now on. The port stays bound, so that no other test answers there. */
  public void stop() throws IOException {
    shutDown();
  }

  @Override
  public void close() {
    shutDown();
    try {
      portHolder.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Access extends AccessServiceGrpc.AccessServiceImplBase {
    @Override
    public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> out) {
      out.onNext(WhoAmIResponse.getDefaultInstance());
      out.onCompleted();
    }
  }

  private void shutDown() {
    server.shutdownNow();
    try {
      server.awaitTermination(HANG_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  static StatusRuntimeException error(
      ErrorReason reason, String message, Map<String, String> data) {
    com.google.rpc.Status status =
        com.google.rpc.Status.newBuilder()
            .setCode(Reasons.info(reason).getGrpcCode())
            .setMessage(message)
            .addDetails(
                Any.pack(
                    ErrorInfo.newBuilder()
                        .setDomain("almadia.dev")
                        .setReason(Reasons.name(reason))
                        .putAllMetadata(data)
                        .build()))
            .build();
    return StatusProto.toStatusRuntimeException(status);
  }

  StatusRuntimeException noTopic(String topic) {
    Map<String, String> data = new TreeMap<>(Map.of("topic", topic));
    Suggestions.near(topic, topics.keySet()).ifPresent(near -> data.put("did_you_mean", near));
    return error(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, "there is no topic '" + topic + "'", data);
  }

  static <T> void answer(StreamObserver<T> out, T message) {
    out.onNext(message);
    out.onCompleted();
  }

  /** The fake cluster has no queue groups. */
  private static final class Queues extends QueueServiceGrpc.QueueServiceImplBase {
    @Override
    public void listQueueGroups(
        ListQueueGroupsRequest request, StreamObserver<ListQueueGroupsResponse> out) {
      out.onNext(ListQueueGroupsResponse.getDefaultInstance());
      out.onCompleted();
    }
  }

  private final class Topics extends TopicServiceGrpc.TopicServiceImplBase {
    @Override
    public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> out) {
      Topic topic = request.getTopic();
      if (topics.containsKey(topic.getTopic())) {
        out.onError(
            error(
                ErrorReason.ERROR_REASON_TOPIC_EXISTS,
                "topic '" + topic.getTopic() + "' exists",
                Map.of("topic", topic.getTopic())));
        return;
      }
      if (topic.getPartitions() < 1) {
        out.onError(
            error(
                ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
                "partitions is 0; it must be from 1 to 100000",
                Map.of("field", "partitions")));
        return;
      }
      if (!request.getValidateOnly()) {
        topics.put(topic.getTopic(), topic);
      }
      answer(out, CreateTopicResponse.newBuilder().setTopic(topic).build());
    }

    @Override
    public void getTopic(GetTopicRequest request, StreamObserver<GetTopicResponse> out) {
      Topic topic = topics.get(request.getTopic());
      if (topic == null) {
        out.onError(noTopic(request.getTopic()));
        return;
      }
      answer(out, GetTopicResponse.newBuilder().setTopic(topic).build());
    }

    @Override
    public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> out) {
      if (isTooOld) {
        out.onError(
            error(ErrorReason.ERROR_REASON_VERSION_TOO_OLD, "upgrade the brokers first", Map.of()));
        return;
      }
      // One a page, so that reading on is tried.
      ListTopicsResponse.Builder page = ListTopicsResponse.newBuilder();
      topics.values().stream()
          .filter(topic -> topic.getTopic().contains(request.getFilter()))
          .filter(topic -> topic.getTopic().compareTo(request.getPageToken()) > 0)
          .findFirst()
          .ifPresent(topic -> page.addTopics(topic).setNextPageToken(topic.getTopic()));
      answer(out, page.build());
    }

    @Override
    public void updateTopic(UpdateTopicRequest request, StreamObserver<UpdateTopicResponse> out) {
      Topic.Builder topic = topics.get(request.getTopic().getTopic()).toBuilder();
      for (String path : request.getUpdateMask().getPathsList()) {
        switch (path) {
          case "labels" -> topic.clearLabels().putAllLabels(request.getTopic().getLabelsMap());
          case "config.max_batch_bytes" ->
              topic
                  .getConfigBuilder()
                  .setMaxBatchBytes(request.getTopic().getConfig().getMaxBatchBytes());
          case "config.dedup_window_ms" ->
              topic
                  .getConfigBuilder()
                  .setDedupWindowMs(request.getTopic().getConfig().getDedupWindowMs());
          case "config.retention_time_ms" ->
              topic
                  .getConfigBuilder()
                  .setRetentionTimeMs(request.getTopic().getConfig().getRetentionTimeMs());
          case "config.retention_bytes" ->
              topic
                  .getConfigBuilder()
                  .setRetentionBytes(request.getTopic().getConfig().getRetentionBytes());
          case "config.retention_records" ->
              topic
                  .getConfigBuilder()
                  .setRetentionRecords(request.getTopic().getConfig().getRetentionRecords());
          default ->
              topic
                  .getConfigBuilder()
                  .setDurability(request.getTopic().getConfig().getDurability());
        }
      }
      UpdateTopicResponse.Builder answer = UpdateTopicResponse.newBuilder().setTopic(topic);
      if (request.getValidateOnly()) {
        answer.setRetentionImpact(impact);
      } else {
        topics.put(topic.getTopic(), topic.build());
      }
      answer(out, answer.build());
    }

    @Override
    public void trimPartition(
        TrimPartitionRequest request, StreamObserver<TrimPartitionResponse> out) {
      String name = request.getTopic() + "/" + request.getPartition();
      long start = starts.getOrDefault(name, 0L);
      long wanted = Math.max(start, request.getBeforeOffset());
      if (!request.getValidateOnly()) {
        starts.put(name, wanted);
      }
      answer(
          out,
          TrimPartitionResponse.newBuilder()
              .setLogStartOffset(wanted)
              .setRemovedRecords(wanted - start)
              .setRemovedBytes(1024 * (wanted - start))
              .build());
    }

    @Override
    public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> out) {
      if (!topics.containsKey(request.getTopic())) {
        out.onError(noTopic(request.getTopic()));
        return;
      }
      if (!request.getValidateOnly()) {
        topics.remove(request.getTopic());
      }
      answer(out, DeleteTopicResponse.getDefaultInstance());
    }

    @Override
    public void listPartitions(
        ListPartitionsRequest request, StreamObserver<ListPartitionsResponse> out) {
      ListPartitionsResponse.Builder list =
          ListPartitionsResponse.newBuilder().addAllPartitions(shownPartitions.values());
      for (Topic topic : topics.values()) {
        for (int i = 0; i < topic.getPartitions(); i++) {
          list.addPartitions(
              Partition.newBuilder()
                  .setTopic(topic.getTopic())
                  .setPartition(i)
                  .setLeaderBrokerId(1)
                  .setTerm(7)
                  .setHighWatermark(log.end(topic.getTopic(), i))
                  .addReplicas(
                      ReplicaState.newBuilder()
                          .setBrokerId(1)
                          .setRole(ReplicaRole.REPLICA_ROLE_LEADER)
                          .setReachable(true))
                  .addReplicas(ReplicaState.newBuilder().setBrokerId(2).setLagEntries(3)));
        }
      }
      answer(out, list.build());
    }

    @Override
    public void getPartition(
        GetPartitionRequest request, StreamObserver<GetPartitionResponse> out) {
      Partition found = shownPartitions.get(request.getTopic() + "/" + request.getPartition());
      if (found == null) {
        out.onError(noTopic(request.getTopic()));
        return;
      }
      answer(out, GetPartitionResponse.newBuilder().setPartition(found).build());
    }

    @Override
    public void verifyPartition(
        VerifyPartitionRequest request, StreamObserver<VerifyPartitionResponse> out) {
      answer(
          out,
          VerifyPartitionResponse.newBuilder()
              .setEqual(equal)
              .setFirstDifferenceIndex(equal ? 0 : 12)
              .setFirstDifferenceOffset(equal ? 0 : 10)
              .addReplicas(ReplicaDigest.newBuilder().setBrokerId(1).setDigest("abcdef0123456789"))
              .build());
    }
  }
}
