// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.RawShareClient;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.Filter;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.ResetQueueRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's share consumer. The last test restarts broker 2 as a proxy. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class ShareGroupsTest {
  private static final String LEASE = "share.record.lock.duration.ms";
  private static final String START = "share.auto.offset.reset";
  private static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";
  private static KafkaCluster cluster;
  private static QueueServiceGrpc.QueueServiceBlockingStub queues;
  private static int tests;

  /** Of the test's group and of its topic. */
  private final String name = "jobs-" + ++tests;

  private final TopicPartition partition = new TopicPartition(name, 0);
  private final ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, name);
  private final Clients clients = new Clients(cluster.clientConfig());
  private final KafkaProducer<String, String> producer = clients.producer();
  private final Admin admin = cluster.admin();

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 2).startAll();
    queues = QueueServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
  }

  @BeforeEach
  void createTopic() throws Exception {
    create(name);
  }

  @AfterEach
  void closeClients() {
    clients.close();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Its only replica is on broker 1. */
  private void create(String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1))))).all().get();
  }

  private void produce(String topic, String... values) throws Exception {
    for (String value : values) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  /** Names and values alternate. Null deletes a config. */
  private void configure(String... configs) throws Exception {
    List<AlterConfigOp> edits = new ArrayList<>();
    for (int i = 0; i < configs.length; i += 2) {
      edits.add(
          new AlterConfigOp(
              new ConfigEntry(configs[i], configs[i + 1]),
              configs[i + 1] == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET));
    }
    admin.incrementalAlterConfigs(Map.of(resource, edits)).all().get();
  }

  /** No lease of this queue expires during a test. */
  private void createQueue(String... values) throws Exception {
    produce(name, values);
    queues.createQueueGroup(
        CreateQueueGroupRequest.newBuilder()
            .setGroup(name)
            .addTopics(name)
            .setConfig(QueueConfig.newBuilder().setLeaseMs(3_600_000).setBackoffMaxMs(0))
            .build());
  }

  private KafkaShareConsumer<String, String> subscribed(Object... settings) {
    var consumer = clients.shareConsumer(name, settings);
    consumer.subscribe(List.of(name));
    return consumer;
  }

  private static List<ConsumerRecord<String, String>> poll(
      KafkaShareConsumer<String, String> consumer) {
    return await()
        .pollInSameThread()
        .until(
            () -> Lists.newArrayList(consumer.poll(Duration.ofMillis(50))),
            records -> !records.isEmpty());
  }

  /**
   * Takes so many records, settles each as its value says, and returns OFFSET#DELIVERY for each.
   */
  private static List<String> work(KafkaShareConsumer<String, String> consumer, int count) {
    List<String> seen = new ArrayList<>();
    while (seen.size() < count) {
      for (var record : poll(consumer)) {
        seen.add(record.offset() + "#" + record.deliveryCount().orElseThrow());
        consumer.acknowledge(record, AcknowledgeType.valueOf(record.value()));
      }
      assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
    }
    return seen;
  }

  private QueueGroup group() {
    return queues
        .getQueueGroup(GetQueueGroupRequest.newBuilder().setGroup(name).build())
        .getGroup();
  }

  private QueueStats stats() {
    return group().getQueues(0).getStats();
  }

  private ShareGroupDescription awaitMember(KafkaShareConsumer<String, String> consumer) {
    return await()
        .pollInSameThread()
        .ignoreExceptions()
        .until(
            () -> {
              assertThat(consumer.poll(Duration.ofMillis(20))).isEmpty();
              return admin.describeShareGroups(List.of(name)).all().get().get(name);
            },
            group -> group.members().size() == 1);
  }

  private RawShareClient session(RawClient client) {
    long id = cluster.brokers().runningBroker(1).image().topic(name).topicId();
    return new RawShareClient(client, name, cluster.uuidOf(id));
  }

  @Test
  void aNewGroupHasKafkasDefaultsAndStartsAtTheEnd() throws Exception {
    produce(name, "REJECT");
    var consumer = subscribed();
    awaitMember(consumer);
    produce(name, "ACCEPT");

    assertThat(work(consumer, 1)).containsExactly("1#1");
    QueueConfig config = group().getConfig();
    assertThat(
            List.of(
                config.getLeaseMs(),
                config.getMaxDeliveries(),
                config.getMaxOpen(),
                config.getBackoffMaxMs()))
        .containsExactly(30_000, 5, 2_000, 0);
  }

  @Test
  void configsFromBeforeTheGroupDecideStartDeliveriesAndDeadLetters() throws Exception {
    create(name + ".dead");
    produce(name, "RELEASE", "ACCEPT", "RELEASE", "REJECT");
    configure(
        START,
        "by_duration:PT1H",
        LEASE,
        "3600000",
        "share.delivery.count.limit",
        "3",
        DEAD_LETTERS,
        name + ".dead");

    assertThat(work(subscribed(), 8))
        .containsExactlyInAnyOrder("0#1", "1#1", "2#1", "3#1", "0#2", "2#2", "0#3", "2#3");
    await().until(() -> stats().getDeadLettered() == 3);
    assertThat(stats().getAccepted()).isOne();
  }

  @Test
  void aQueueHasOnlyTheCommittedRecordsOfTransactions() throws Exception {
    createQueue();
    var writer = clients.producer("transactional.id", name, "compression.type", "gzip");
    writer.initTransactions();
    writer.beginTransaction();
    writer.send(new ProducerRecord<>(name, "REJECT")).get();
    assertThat(stats().getBacklog()).isZero();
    writer.abortTransaction();
    writer.beginTransaction();
    writer.send(new ProducerRecord<>(name, "ACCEPT")).get();
    writer.commitTransaction();

    assertThat(work(subscribed(), 1)).containsExactly("2#1");
    assertThat(stats().getBacklog()).isZero();
  }

  @Test
  void aDeletedConfigReturnsToItsDefault() throws Exception {
    configure(LEASE, "2000", START, "earliest");
    configure(LEASE, null);

    await()
        .untilAsserted(() ->
            assertThat(admin.describeConfigs(List.of(resource)).all().get().get(resource).entries())
                .filteredOn(entry -> !entry.isDefault())
                .extracting(ConfigEntry::value)
                .containsExactly("earliest"));
    assertThat(group().getConfig().getLeaseMs()).isEqualTo(30_000);
  }

  @Test
  void concurrentChangesOfAConfigAllSucceed() throws Exception {
    var edit = new AlterConfigOp(new ConfigEntry(START, "earliest"), AlterConfigOp.OpType.SET);
    List<Admin> admins = Stream.generate(clients::admin).limit(10).toList();

    var changes =
        admins.stream()
            .map(one -> one.incrementalAlterConfigs(Map.of(resource, List.of(edit))).all())
            .toList();
    for (var change : changes) {
      change.get();
    }

    assertThat(group().getConfig().getKafkaConfigsMap()).containsEntry(START, "earliest");
  }

  @Test
  void aWrongConfigIsRefusedAndCreatesNoGroup() {
    Map.of(
            LEASE,
            "5",
            START,
            "by_duration:-PT1H",
            DEAD_LETTERS,
            "missing",
            "share.x",
            "1",
            "share.session.timeout.ms",
            "2000")
        .forEach((key, value) ->
            assertThatThrownBy(() -> configure(key, value))
                .hasCauseInstanceOf(InvalidConfigurationException.class));

    assertThatThrownBy(this::group).hasMessageContaining("NOT_FOUND");
  }

  @Test
  void theNextPollAcceptsInEachTopic() throws Exception {
    create(name + ".b");
    produce(name, "a", "a", "a");
    produce(name + ".b", "b", "b", "b");
    configure(START, "earliest", LEASE, "3600000");
    var consumer =
        clients.shareConsumer(
            name, "share.acknowledgement.mode", "implicit", "max.poll.records", 1);
    consumer.subscribe(List.of(name, name + ".b", "missing"));

    List<String> seen = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      poll(consumer).forEach(record -> seen.add(record.value() + record.offset()));
    }
    consumer.commitSync();

    assertThat(seen).containsExactlyInAnyOrder("a0", "a1", "a2", "b0", "b1", "b2");
    assertThat(group().getQueuesList())
        .extracting(queue -> queue.getStats().getAccepted())
        .containsExactly(3L, 3L);
  }

  @Test
  void aRenewedRecordKeepsItsLease() throws Exception {
    createQueue("ACCEPT");
    var consumer = subscribed("share.acquire.mode", "record_limit");
    consumer.acknowledge(poll(consumer).get(0), AcknowledgeType.RENEW);

    assertThat(work(consumer, 1)).containsExactly("0#1");
    assertThat(consumer.acquisitionLockTimeoutMs()).contains(3_600_000);
    assertThat(stats().getAccepted()).isOne();
  }

  @Test
  void theEndOfAConnectionOrOfASessionReleasesItsRecords() throws Exception {
    createQueue("ACCEPT");
    try (RawClient client = cluster.raw(1)) {
      session(client).lease(1);
    }
    var consumer = subscribed();
    poll(consumer);
    consumer.close();

    assertThat(work(subscribed(), 1)).containsExactly("0#3");
  }

  @Test
  void aSessionServesAnyConnection() throws Exception {
    createQueue("a", "b");
    try (RawClient first = cluster.raw(1)) {
      RawShareClient session = session(first);
      session.lease(2);
      try (RawClient second = cluster.raw(1)) {
        assertThat(session.on(second).acknowledge(0, 0, 1)).isEqualTo(Errors.NONE);
      }
      assertThat(session.on(first).acknowledge(1, 1, 1)).isEqualTo(Errors.NONE);
    }
    assertThat(stats().getAccepted()).isEqualTo(2);
  }

  @Test
  void anAcknowledgementPassesAFetchThatWaitsOnAnotherConnection() throws Exception {
    createQueue("a");
    try (RawClient first = cluster.raw(1);
        RawClient second = cluster.raw(1)) {
      RawShareClient session = session(first);
      session.lease(1);
      var waiting = first.send(session.nextFetch(1).setMaxWaitMs(30_000), 2);
      int next = session.epoch();

      await().until(() -> session.on(second).at(next).acknowledge(0, 0, 2) == Errors.NONE);

      assertThat(RawShareClient.rowOf(first.receive(waiting)).acquiredRecords())
          .extracting(run -> (int) run.deliveryCount())
          .containsExactly(2);
    }
  }

  @Test
  void aWrongAcknowledgementGetsKafkasError() throws Exception {
    createQueue("a", "b");
    try (RawClient client = cluster.raw(1)) {
      RawShareClient stranger = session(client);
      assertThat(stranger.acknowledge(0, 0, 1)).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
      assertThat(stranger.acknowledge(0, 0, 1)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
      RawShareClient session = session(client);
      session.lease(1);

      assertThat(
              List.of(
                  session.acknowledge(0, Long.MAX_VALUE, 1),
                  session.acknowledge(1, 0, 1),
                  session.acknowledge(0, 0, 5),
                  session.acknowledge(0, 0, 1, 1)))
          .containsOnly(Errors.INVALID_REQUEST);
      assertThat(session.acknowledge(1, 1, 1)).isEqualTo(Errors.INVALID_REQUEST);
      assertThat(session.acknowledge(0, 0, 1)).isEqualTo(Errors.NONE);
      assertThat(session.acknowledge(1, 1, 1)).isEqualTo(Errors.INVALID_RECORD_STATE);
    }
  }

  @Test
  void anAcceptMayBeRepeatedOnceAllEarlierRecordsAreFinished() throws Exception {
    createQueue("a", "b");
    try (RawClient client = cluster.raw(1)) {
      RawShareClient session = session(client);
      session.lease(2);
      assertThat(session.acknowledge(1, 1, 1)).isEqualTo(Errors.NONE);

      assertThat(session.acknowledge(0, 1, 1)).isEqualTo(Errors.INVALID_RECORD_STATE);
      assertThat(stats().getAccepted()).isOne();
      assertThat(session.acknowledge(0, 0, 1)).isEqualTo(Errors.NONE);
      assertThat(session.acknowledge(0, 1, 1)).isEqualTo(Errors.NONE);
    }
    assertThat(stats().getAccepted()).isEqualTo(2);
  }

  @Test
  void aRecordThatWasLeasedAgainRollsBackThePartitionsAcknowledgements() throws Exception {
    createQueue("a", "b");
    configure(LEASE, "1000");
    try (RawClient client = cluster.raw(1)) {
      RawShareClient session = session(client);
      session.lease(2);
      var other =
          ReceiveRequest.newBuilder()
              .setGroup(name)
              .setTopic(name)
              .setMaxRecords(1)
              .setMaxWaitMs(5_000)
              .build();
      long lost =
          await()
              .until(() -> queues.receive(other), one -> one.getRecordsCount() > 0)
              .getRecords(0)
              .getOffset();

      assertThat(session.acknowledge(0, 1, 1)).isEqualTo(Errors.INVALID_RECORD_STATE);

      assertThat(stats().getAccepted()).isZero();
      assertThat(session.acknowledge(1 - lost, 1 - lost, 1)).isEqualTo(Errors.NONE);
      assertThat(stats().getAccepted()).isOne();
    }
  }

  @Test
  void aGroupCanForbidRenewals() throws Exception {
    createQueue("ACCEPT");
    configure("share.renew.acknowledge.enable", "false");
    var consumer = subscribed();

    consumer.acknowledge(poll(consumer).get(0), AcknowledgeType.RENEW);

    assertThat(consumer.commitSync().values())
        .singleElement()
        .satisfies(
            error -> assertThat(error).containsInstanceOf(InvalidRecordStateException.class));
  }

  @Test
  void aMemberGetsAddedPartitionsWithANewEpoch() throws Exception {
    configure("share.heartbeat.interval.ms", "100");
    var consumer = subscribed();
    int before = awaitMember(consumer).groupEpoch();

    admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all().get();

    await()
        .pollInSameThread()
        .until(() -> awaitMember(consumer).members().iterator().next().memberEpoch() > before);
  }

  @Test
  void aTrimmedOffsetMeansTheLogStartAndNoOffsetMeansTheConfiguredStart() throws Exception {
    createQueue("a", "b", "c");
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();

    admin.alterShareGroupOffsets(name, Map.of(partition, -1L)).all().get();
    await().until(() -> stats().getBacklog() == 0);
    admin.alterShareGroupOffsets(name, Map.of(partition, 1L)).all().get();
    await().until(() -> stats().getBacklog() == 1);
  }

  @Test
  void aLeaseFromBeforeAResetIsInAnInvalidState() throws Exception {
    createQueue("a");
    try (RawClient client = cluster.raw(1)) {
      RawShareClient session = session(client);
      session.lease(1);
      queues.resetQueue(
          ResetQueueRequest.newBuilder().setGroup(name).setTopic(name).putOffsets(0, 0).build());

      assertThat(session.acknowledge(0, 0, 1)).isEqualTo(Errors.INVALID_RECORD_STATE);
    }
  }

  @Test
  void anotherBrokerNamesTheLeader() throws Exception {
    createQueue("a");
    try (RawClient client = cluster.raw(2)) {
      RawShareClient session = session(client);
      var row =
          await()
              .until(
                  () -> RawShareClient.rowOf(session.fetch(1)),
                  one -> one.currentLeader().leaderId() == 1);

      assertThat(row.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aProxyServesThePartitionsOfAnotherBroker() throws Exception {
    createQueue("ACCEPT", "ACCEPT");
    cluster.brokers().stop(2);
    cluster.brokers().with(2, "kafka-route", "proxy").start(2);
    cluster.brokers().awaitReady();

    assertThat(work(subscribed("bootstrap.servers", "127.0.0.1:" + cluster.port(2)), 2))
        .containsExactly("0#1", "1#1");
    assertThat(stats().getBacklog()).isZero();
  }

  @Test
  void aGroupWithFixedTopicsRefusesAnother() {
    queues.createQueueGroup(CreateQueueGroupRequest.newBuilder().setGroup(name).build());

    assertThatThrownBy(() -> poll(subscribed())).hasMessageContaining("almadia queues alter");
  }

  @Test
  void offsetsCanBeSetBeforeTheGroupExistsAndDeleted() throws Exception {
    produce(name, "a", "b", "c");
    admin.alterShareGroupOffsets(name, Map.of(partition, 1L)).all().get();

    var offset =
        admin
            .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
            .all()
            .get()
            .get(name)
            .get(partition);
    assertThat(offset.startOffset()).isOne();
    assertThat(offset.lag()).contains(2L);
    admin.deleteShareGroupOffsets(name, Set.of(name)).all().get();
    await().until(() -> group().getQueuesCount() == 0);
  }

  @Test
  void anUnknownPartitionDoesNotStopTheResetOfTheOthers() throws Exception {
    createQueue("a", "b");
    var result =
        admin.alterShareGroupOffsets(name, Map.of(partition, 1L, new TopicPartition(name, 9), 0L));

    result.partitionResult(partition).get();
    assertThat(stats().getBacklog()).isOne();
  }

  @Test
  void onlyAGroupWithoutMembersIsResetOrDeleted() throws Exception {
    configure("share.heartbeat.interval.ms", "100");
    var consumer = subscribed();
    assertThat(awaitMember(consumer).members())
        .flatExtracting(member -> member.assignment().topicPartitions())
        .containsExactly(partition);
    assertThat(admin.listGroups(ListGroupsOptions.forShareGroups()).all().get())
        .anyMatch(one -> one.groupId().equals(name));

    assertThatThrownBy(() -> admin.alterShareGroupOffsets(name, Map.of(partition, 0L)).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    assertThatThrownBy(() -> admin.deleteShareGroups(List.of(name)).all().get())
        .hasCauseInstanceOf(GroupNotEmptyException.class);
    consumer.close();
    admin.deleteShareGroups(List.of(name)).all().get();
    await().untilAsserted(() -> assertThatThrownBy(this::group).hasMessageContaining("NOT_FOUND"));
  }

  @Test
  void aNameOfTwoGroupsDeletesNeither() throws Exception {
    createQueue();
    admin.alterConsumerGroupOffsets(name, Map.of(partition, new OffsetAndMetadata(0))).all().get();

    assertThatThrownBy(() -> admin.deleteShareGroups(List.of(name)).all().get())
        .hasCauseInstanceOf(InvalidGroupIdException.class);
    assertThat(group().getQueuesCount()).isOne();
  }

  @Test
  void aJobThatHasUsedItsAttemptsIsKeptBehindTheStartOffset() throws Exception {
    produce(name, "RELEASE");
    configure(START, "earliest", LEASE, "3600000");
    var consumer = subscribed();

    assertThat(work(consumer, 5)).containsExactly("0#1", "0#2", "0#3", "0#4", "0#5");
    assertThat(List.of(stats().getKept(), stats().getDiscarded())).containsExactly(1L, 0L);
    var offsets = admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()));
    assertThat(offsets.all().get().get(name).get(partition).startOffset()).isOne();

    assertThat(searchLetters("release"))
        .singleElement()
        .satisfies(letter -> {
          assertThat(letter.getValue().toStringUtf8()).isEqualTo("RELEASE");
          assertThat(searchLetters(letter.getReason())).containsExactly(letter);
        });
    assertThat(searchLetters("in no job")).isEmpty();

    queues.redriveDeadLetters(
        RedriveDeadLettersRequest.newBuilder().setGroup(name).setAll(true).build());
    assertThat(work(consumer, 1)).containsExactly("0#1");
  }

  private List<DeadLetter> searchLetters(String text) {
    Filter filter = Filter.newBuilder().setText(text).build();
    return queues
        .listDeadLetters(
            ListDeadLettersRequest.newBuilder().setGroup(name).setFilter(filter).build())
        .getDeadLettersList();
  }

  @Test
  void kafkasToolsCannotChangeTheMarksOfRedrivenLetters() throws Exception {
    create(name + ".dead");
    configure(DEAD_LETTERS, name + ".dead");
    String marks = name + ".redrive";

    assertThatThrownBy(() -> admin.deleteConsumerGroups(List.of(marks)).all().get())
        .hasCauseInstanceOf(InvalidGroupIdException.class);
    assertThatThrownBy(() ->
            admin
                .alterConsumerGroupOffsets(marks, Map.of(partition, new OffsetAndMetadata(0)))
                .all()
                .get())
        .hasCauseInstanceOf(InvalidGroupIdException.class);
  }
}
