// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.WhoAmIRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker whose metadata lag says "not found" about nothing that exists. */
@SuppressWarnings("try")
@Tag("integration")
class LaggingBrokerTest {
  /** The test holds the broker back for this long, so a call with this deadline cannot succeed. */
  private static final Duration HELD = Duration.ofSeconds(1);

  private static final String OK = "OK";
  private static final String RETRY = "NO_LEADER";
  private static final String LATE = "DEADLINE_EXCEEDED";

  @TempDir static Path folder;
  private static TestCluster cluster;

  private record Question<Q>(MethodDescriptor<Q, ?> method, Q request) {
    Future<?> ask(Channel channel, Duration deadline) {
      return ClientCalls.futureUnaryCall(
          channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(deadline)), request);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 3).secured().startAll();
  }

  @BeforeEach
  void settle() {
    cluster.awaitSettled();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aFollowerThatLagsAsksForARetryUntilItHasCaughtUp() throws Exception {
    int leader = FrozenMetadata.leader(cluster, 1);
    int follower = leader % 3 + 1;
    create(leader, "grown");
    cluster.awaitSettled();
    List<Question<?>> questions =
        List.of(
            topic("new"),
            partition("grown", 1),
            group("workers"),
            new Question<>(
                TopicServiceGrpc.getListPartitionsMethod(),
                ListPartitionsRequest.newBuilder().setTopic("new").build()),
            new Question<>(
                TopicServiceGrpc.getVerifyPartitionMethod(),
                VerifyPartitionRequest.newBuilder().setTopic("new").build()),
            new Question<>(
                TopicServiceGrpc.getTrimPartitionMethod(),
                TrimPartitionRequest.newBuilder().setTopic("new").build()),
            new Question<>(
                ConsumerServiceGrpc.getFetchMethod(),
                FetchRequest.newBuilder().setTopic("grown").setPartition(1).build()),
            new Question<>(
                ClusterServiceGrpc.getGetHistoryMethod(),
                GetHistoryRequest.newBuilder().setTopic("new").build()));
    Question<?> transfer =
        new Question<>(
            ClusterServiceGrpc.getTransferLeadershipMethod(),
            TransferLeadershipRequest.newBuilder().setTopic("new").build());
    Channel channel = cluster.channel(follower);
    String token;
    Future<?> patient;

    try (var lag = new FrozenMetadata(cluster, follower)) {
      create(leader, "new");
      grow(leader, "grown");
      Future<?> creation =
          new Question<>(
                  QueueServiceGrpc.getCreateQueueGroupMethod(),
                  CreateQueueGroupRequest.newBuilder().setGroup("workers").build())
              .ask(cluster.channel(leader), HANG);
      token = createKey(leader);
      assertThat(outcome(creation)).isEqualTo(OK);

      patient = topic("new").ask(channel, HANG);
      Future<?> login = whoAmI().ask(withKey(follower, token), HELD);
      Future<?> transferred = transfer.ask(channel, HELD);
      assertThat(outcomes(questions, channel, HELD))
          .allSatisfy((method, outcome) -> assertThat(outcome).as(method).isIn(RETRY, LATE));
      assertThat(List.of(outcome(login), outcome(transferred))).isSubsetOf(RETRY, LATE);
    }

    assertThat(outcome(patient)).isIn(OK, RETRY);
    cluster.awaitSettled();
    assertThat(outcomes(questions, channel, HANG))
        .allSatisfy((method, outcome) -> assertThat(outcome).as(method).isEqualTo(OK));
    assertThat(outcome(whoAmI().ask(withKey(follower, token), HANG))).isEqualTo(OK);
  }

  @Test
  void aDeposedLeaderThatStillBelievesItLeadsAsksForARetry() throws Exception {
    int deposed = FrozenMetadata.leader(cluster, 1);
    int other = deposed % 3 + 1;
    try (var lag = new FrozenMetadata(cluster, deposed)) {
      await().until(() -> !List.of(0, deposed).contains(FrozenMetadata.leader(cluster, other)));
      create(other, "later");
      assertThat(cluster.runningBroker(deposed).raft().view(MetadataImage.METADATA_GROUP).leads())
          .isTrue();

      Question<?> deletion =
          new Question<>(
              TopicServiceGrpc.getDeleteTopicMethod(),
              DeleteTopicRequest.newBuilder().setTopic("later").build());
      assertThat(outcomes(List.of(topic("later"), deletion), cluster.channel(deposed), HELD))
          .allSatisfy((method, outcome) -> assertThat(outcome).as(method).isIn(RETRY, LATE));
    }
  }

  @Test
  void everyBrokerThatHasCaughtUpSaysWhatDoesNotExist() throws Exception {
    create(1, "small");
    String token = createKey(1);
    String wrong = token.substring(0, token.length() - 1) + (token.endsWith("0") ? "1" : "0");
    for (int id : cluster.running()) {
      List<Question<?>> questions = List.of(topic("none"), partition("small", 1), group("none"));
      assertThat(outcomes(questions, cluster.channel(id), HANG).values())
          .containsExactlyInAnyOrder("TOPIC_NOT_FOUND", "PARTITION_NOT_FOUND", "QUEUE_NOT_FOUND");
      assertThat(outcome(whoAmI().ask(withKey(id, wrong), HANG))).isEqualTo("UNAUTHENTICATED");
    }
  }

  private static Question<?> topic(String name) {
    return new Question<>(
        TopicServiceGrpc.getGetTopicMethod(), GetTopicRequest.newBuilder().setTopic(name).build());
  }

  private static Question<?> partition(String topic, int partition) {
    return new Question<>(
        TopicServiceGrpc.getGetPartitionMethod(),
        GetPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build());
  }

  private static Question<?> group(String name) {
    return new Question<>(
        QueueServiceGrpc.getGetQueueGroupMethod(),
        GetQueueGroupRequest.newBuilder().setGroup(name).build());
  }

  private static Question<?> whoAmI() {
    return new Question<>(AccessServiceGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance());
  }

  /** Asks all at once. The result is by method. */
  private static Map<String, String> outcomes(
      List<Question<?>> questions, Channel channel, Duration deadline) throws InterruptedException {
    Map<String, Future<?>> calls = new TreeMap<>();
    questions.forEach(
        one -> calls.put(one.method().getFullMethodName(), one.ask(channel, deadline)));
    Map<String, String> outcomes = new TreeMap<>();
    for (var call : calls.entrySet()) {
      outcomes.put(call.getKey(), outcome(call.getValue()));
    }
    return outcomes;
  }

  /** OK, the error's reason, or else its status code. */
  private static String outcome(Future<?> call) throws InterruptedException {
    try {
      call.get();
      return OK;
    } catch (ExecutionException e) {
      BrokerError error = Statuses.errorOf(e.getCause());
      return error == null ? Status.fromThrowable(e).getCode().name() : Statuses.nameOf(error);
    }
  }

  private static void create(int through, String topic) {
    BrokerClusterTest.createTopic(cluster.channel(through), topic, 1);
  }

  private static void grow(int through, String topic) {
    var unused =
        TopicServiceGrpc.newBlockingStub(cluster.channel(through))
            .updateTopic(
                UpdateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(2))
                    .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
                    .build());
  }

  private static String createKey(int through) {
    return AccessServiceGrpc.newBlockingStub(cluster.channel(through))
        .createApiKey(CreateApiKeyRequest.newBuilder().setName("app").build())
        .getToken();
  }

  private static Channel withKey(int id, String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        cluster.channel(id), MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
