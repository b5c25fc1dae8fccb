// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.LagSummary;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.ResetOffsetsRequest;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own consumers and admin client against real brokers. */
@Tag("integration")
class KafkaGroupsTest {
  private static final TopicPartition FIRST = new TopicPartition("orders", 0);
  private static KafkaCluster cluster;

  private final List<KafkaConsumer<String, String>> consumers = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 3).startAll();
    cluster.admin().createTopics(List.of(new NewTopic("orders", 4, (short) 3))).all().get();
    cluster.brokers().awaitSettled();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void closeConsumers() {
    consumers.forEach(KafkaConsumer::close);
  }

  @Test
  void bothApisShowAndManageAGroupOfKafkaConsumers() throws Exception {
    String group = "billing / Zürich";
    var one = subscribe(group, Map.of());
    var other = subscribe(group, Map.of());
    pollUntil(() -> one.assignment().size() == 2 && other.assignment().size() == 2, one, other);
    var lower = new OffsetAndMetadata(3, Optional.of(1), "x".repeat(4_096));
    one.commitSync(Map.of(FIRST, new OffsetAndMetadata(9)));
    one.commitSync(Map.of(FIRST, lower));

    assertThat(other.committed(Set.of(FIRST))).containsEntry(FIRST, lower);
    assertThat(describe(group).members()).hasSize(2);
    assertThat(cluster.admin().listGroups().all().get())
        .extracting(GroupListing::groupId)
        .containsOnlyOnce(group);
    Group shown = get(group);
    assertThat(shown.getKafkaProtocolType()).isEqualTo("consumer");
    assertThat(shown.getMembersList()).extracting(GroupMember::getPartitions).containsExactly(2, 2);
    assertThat(shown.getPartitions(0).getCommittedOffset()).isEqualTo(3);
    assertThat(shown.getPartitions(0).getLag().hasFailure()).isFalse();
    assertThat(
            groups()
                .listGroups(ListGroupsRequest.newBuilder().setFilter("Zürich").build())
                .getGroups(0)
                .getMembers())
        .isEqualTo(2);
    assertThatThrownBy(cluster.admin().deleteConsumerGroups(List.of(group)).all()::get)
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    assertThatThrownBy(cluster.admin().deleteConsumerGroupOffsets(group, Set.of(FIRST)).all()::get)
        .hasCauseInstanceOf(GroupSubscribedToTopicException.class);

    groups()
        .removeMember(
            RemoveMemberRequest.newBuilder()
                .setGroup(group)
                .setMemberId(other.groupMetadata().memberId())
                .build());
    pollUntil(() -> one.assignment().size() == 4, one);
    one.close();

    assertThat(describe(group).groupState()).isEqualTo(GroupState.EMPTY);
    cluster.admin().deleteConsumerGroupOffsets(group, Set.of(FIRST)).all().get();
    assertThat(get(group).getPartitionsList()).isEmpty();
    cluster.admin().deleteConsumerGroups(List.of(group)).all().get();
    assertThatThrownBy(() -> describe(group)).hasCauseInstanceOf(GroupIdNotFoundException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aPartitionWithoutACommitAddsNoLag(String protocol) throws Exception {
    String topic = "mails-" + protocol;
    String group = "mailer-" + protocol;
    cluster.admin().createTopics(List.of(new NewTopic(topic, 4, (short) 3))).all().get();
    var first = new TopicPartition(topic, 0);
    try (var producer =
        new KafkaProducer<>(
            cluster.clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (int partition = 0; partition < 2; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, "old")).get();
      }
    }
    var mailer =
        subscribe(group, Map.of("auto.offset.reset", "latest", "group.protocol", protocol));
    mailer.subscribe(List.of(topic));
    pollUntil(() -> mailer.assignment().size() == 4, mailer);
    mailer.commitSync(Map.of(first, new OffsetAndMetadata(0)));
    var listing = ListGroupsRequest.newBuilder().setFilter(group).setIncludeLag(true).build();

    pollUntil(
        () -> {
          LagSummary lag = groups().listGroups(listing).getGroups(0).getLag();
          return lag.getPartitionsWithoutCommit() == 3 && lag.getUnknownPartitions() == 0;
        },
        mailer);

    assertThat(groups().listGroups(listing).getGroups(0).getLag().getRecords()).isEqualTo(1);
    GroupLag uncommitted = get(group).getPartitions(1).getLag();
    assertThat(uncommitted.getHighWatermark()).isPositive();
    assertThat(uncommitted.getPositionUnknown()).isTrue();
    assertThat(uncommitted.getRecords() + uncommitted.getTimeMs()).isZero();
  }

  @Test
  void aConsumerWithoutACommitCountsInEveryViewAndDryRunsKnowOfIt() throws Exception {
    var silent = subscribe("silent", Map.of());
    pollUntil(() -> silent.assignment().size() == 4, silent);
    ListGroupsRequest readers =
        ListGroupsRequest.newBuilder()
            .setTopic("orders")
            .setFilter("silent")
            .setIncludeLag(true)
            .build();

    pollUntil(
        () -> groups().listGroups(readers).getGroups(0).getLag().getPartitionsWithoutCommit() == 4,
        silent);

    assertThat(groups().listGroups(readers).getGroups(0).getPartitions()).isEqualTo(4);
    var seek =
        ResetOffsetsRequest.newBuilder()
            .setGroup("silent")
            .addTopics("orders")
            .setPosition(Position.newBuilder().setOffset(0))
            .setValidateOnly(true);
    assertThatThrownBy(() -> groups().resetOffsets(seek.build()))
        .hasMessageContaining("are Kafka clients");
    var delete =
        DeleteOffsetsRequest.newBuilder()
            .setGroup("silent")
            .setTopic("orders")
            .setValidateOnly(true);
    assertThatThrownBy(() -> groups().deleteOffsets(delete.build()))
        .hasMessageContaining("read topic 'orders'");
  }

  @Test
  void aStaticMemberKeepsItsGenerationOverARestartAndAFailover() throws Exception {
    var first = subscribe("static", Map.of("group.instance.id", "a"));
    pollUntil(() -> first.assignment().size() == 4, first);
    first.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "before")));
    var second = subscribe("static", Map.of("group.instance.id", "a"));
    pollUntil(() -> second.assignment().size() == 4, second);

    int coordinator = get("static").getCoordinatorBrokerId();
    cluster.brokers().kill(coordinator);

    assertThat(second.committed(Set.of(FIRST)).get(FIRST).metadata()).isEqualTo("before");
    second.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "after")));
    assertThat(second.groupMetadata().generationId())
        .isEqualTo(first.groupMetadata().generationId());
    assertThatThrownBy(() -> pollUntil(() -> false, first))
        .isInstanceOf(FencedInstanceIdException.class);
    cluster.brokers().start(coordinator);
    cluster.brokers().awaitSettled();
  }

  @Test
  void aGroupChangesItsKindOnlyWhileEmpty() throws Exception {
    var consumer = subscribe("moving", Map.of());
    pollUntil(() -> consumer.assignment().size() == 4, consumer);
    consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "by Kafka")));
    assertThatThrownBy(() -> openSession("moving")).hasMessageContaining("are Kafka clients");

    consumer.close();
    var session = openSession("moving");

    assertThat(get("moving").getPartitions(0).getNote()).isEqualTo("by Kafka");
    assertThat(describe("moving").members())
        .singleElement()
        .matches(member -> member.assignment().topicPartitions().size() == 4);
    assertThatThrownBy(() -> subscribe("moving", Map.of()).poll(HANG))
        .isInstanceOf(InconsistentGroupProtocolException.class);
    assertThatThrownBy(
            cluster
                    .admin()
                    .alterConsumerGroupOffsets("moving", Map.of(FIRST, new OffsetAndMetadata(5)))
                    .all()
                ::get)
        .hasCauseInstanceOf(UnknownMemberIdException.class);
    session.cancel("done", null);
  }

  @Test
  void theNextMemberContinuesAtTheCommittedOffset() {
    try (var producer =
        new KafkaProducer<>(
            cluster.clientConfig(), new StringSerializer(), new StringSerializer())) {
      List.of("a", "b", "c")
          .forEach(value -> producer.send(new ProducerRecord<>("orders", 1, null, value)));
    }
    for (String expected : List.of("a", "b")) {
      try (var consumer =
          subscribe("reading", Map.of("auto.offset.reset", "earliest", "max.poll.records", 1))) {
        assertThat(consumer.poll(HANG)).extracting(ConsumerRecord::value).containsExactly(expected);
        consumer.commitSync();
      }
    }

    assertThat(get("reading").getPartitions(1).getLag().getRecords()).isEqualTo(1);
  }

  @Test
  void onlyAProxyServesTheGroupsOfOtherBrokers() throws Exception {
    cluster
        .admin()
        .alterConsumerGroupOffsets("routed", Map.of(FIRST, new OffsetAndMetadata(0, "direct")))
        .all()
        .get();
    int other = get("routed").getCoordinatorBrokerId() % 3 + 1;
    try (var raw = cluster.raw(other)) {
      assertThat(
              raw.<HeartbeatResponseData>call(new HeartbeatRequestData().setGroupId("routed"))
                  .errorCode())
          .isEqualTo(Errors.NOT_COORDINATOR.code());
    }

    restart(other, "proxy");
    try (var consumer =
            subscribe("routed", Map.of("bootstrap.servers", "127.0.0.1:" + cluster.port(other)));
        var raw = cluster.raw(other)) {
      pollUntil(() -> consumer.assignment().size() == 4, consumer);
      consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "proxied")));

      assertThat(consumer.committed(Set.of(FIRST)).get(FIRST).metadata()).isEqualTo("proxied");
      assertThat(
              raw.<ListGroupsResponseData>call(
                      new ListGroupsRequestData().setStatesFilter(List.of("STABLE")))
                  .groups())
          .extracting(ListedGroup::groupId)
          .contains("routed");
    }
    restart(other, "leaders");
  }

  private static void restart(int id, String route) throws Exception {
    cluster.brokers().stop(id);
    cluster.brokers().with(id, "kafka-route", route).start(id);
    cluster.brokers().awaitSettled();
  }

  private KafkaConsumer<String, String> subscribe(String group, Map<String, Object> more) {
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(
        Map.of(
            "group.id",
            group,
            "group.protocol",
            "classic",
            "enable.auto.commit",
            false,
            "heartbeat.interval.ms",
            50,
            "fetch.max.wait.ms",
            20));
    config.putAll(more);
    if ("consumer".equals(more.get("group.protocol"))) {
      config.remove("heartbeat.interval.ms"); // The broker sets it in this protocol.
    }
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    consumers.add(consumer);
    return consumer;
  }

  private static void pollUntil(BooleanSupplier holds, KafkaConsumer<?, ?>... polling) {
    await()
        .pollInSameThread()
        .until(() -> {
          Arrays.stream(polling).forEach(consumer -> consumer.poll(Duration.ofMillis(10)));
          return holds.getAsBoolean();
        });
  }

  /** Joins through the gRPC API, and waits for a partition. */
  private static BlockingClientCall<ConsumeRequest, ConsumeResponse> openSession(String group)
      throws Exception {
    var session = ConsumerServiceGrpc.newBlockingV2Stub(cluster.brokers().channel(1)).consume();
    session.write(
        ConsumeRequest.newBuilder()
            .setOpen(ConsumeOpen.newBuilder().setGroup(group).addTopics("orders"))
            .build());
    ConsumeResponse response;
    do {
      response = session.read(HANG_MS, TimeUnit.MILLISECONDS);
    } while (!response.hasAssigned());
    return session;
  }

  private static ConsumerGroupDescription describe(String group) throws Exception {
    return cluster.admin().describeConsumerGroups(List.of(group)).all().get().get(group);
  }

  private static GroupServiceGrpc.GroupServiceBlockingStub groups() {
    return GroupServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
  }

  private static Group get(String group) {
    // A broker leaves out the lag of a leader that answers late.
    return await()
        .until(
            () ->
                groups()
                    .getGroup(
                        GetGroupRequest.newBuilder().setGroup(group).setIncludeLag(true).build())
                    .getGroup(),
            found ->
                found.getPartitionsList().stream().noneMatch(one -> one.getLag().hasFailure()));
  }
}
