// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's consumer with {@code group.protocol=consumer}. */
@Tag("integration")
class ConsumerProtocolTest {
  private static KafkaCluster cluster;
  private final Clients clients = new Clients(cluster.clientConfig());

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
    cluster.brokers().createTopic("left", 4);
    cluster.brokers().createTopic("right", 4);
  }

  @AfterEach
  void closeClients() {
    clients.close();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Members learn of changes in their heartbeats, which would come every five seconds. */
  private static void hurry(String group) throws Exception {
    var fast =
        new AlterConfigOp(
            new ConfigEntry("consumer.heartbeat.interval.ms", "100"), AlterConfigOp.OpType.SET);
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(fast)))
        .all()
        .get();
  }

  private KafkaConsumer<String, String> member(String group, Object... more) {
    KafkaConsumer<String, String> consumer =
        clients.consumer(
            Stream.concat(
                    Stream.of("group.id", group, "group.protocol", "consumer"), Stream.of(more))
                .toArray());
    consumer.subscribe(List.of("left", "right"));
    return consumer;
  }

  /** Polls until each member has so many partitions. No partition may have two owners meanwhile. */
  private static void awaitShares(int each, List<KafkaConsumer<String, String>> members) {
    await()
        .pollInSameThread()
        .until(() -> {
          members.forEach(member -> member.poll(Duration.ofMillis(10)));
          assertThat(members.stream().flatMap(member -> member.assignment().stream()))
              .doesNotHaveDuplicates();
          return members.stream().allMatch(member -> member.assignment().size() == each);
        });
  }

  private static ConsumerGroupDescription describe(String group) throws Exception {
    return cluster.admin().describeConsumerGroups(List.of(group)).all().get().get(group);
  }

  @Test
  void membersShareThePartitionsAndTheirCommits() throws Exception {
    hurry("shared");
    KafkaConsumer<String, String> first = member("shared");
    awaitShares(8, List.of(first));
    KafkaConsumer<String, String> second = member("shared");
    awaitShares(4, List.of(first, second));
    assertThat(describe("shared").type()).isEqualTo(GroupType.CONSUMER);
    assertThat(describe("shared").members())
        .extracting(one -> one.assignment().topicPartitions())
        .containsExactlyInAnyOrder(first.assignment(), second.assignment());

    TopicPartition partition = second.assignment().iterator().next();
    second.commitSync(Map.of(partition, new OffsetAndMetadata(0, "mine")));
    second.close();
    awaitShares(8, List.of(first));
    assertThat(first.committed(Set.of(partition)).get(partition).metadata()).isEqualTo("mine");
  }

  @Test
  void rangeKeepsEqualPartitionNumbersTogether() throws Exception {
    hurry("range");
    var members =
        List.of(
            member("range", "group.remote.assignor", "range"),
            member("range", "group.remote.assignor", "range"));
    awaitShares(4, members);
    assertThat(members.get(0).assignment().stream().map(TopicPartition::partition).distinct())
        .hasSize(2);
    assertThatThrownBy(
            () -> awaitShares(1, List.of(member("range", "group.remote.assignor", "mine"))))
        .isInstanceOf(UnsupportedAssignorException.class);
  }

  @Test
  void aRegexFindsATopicThatIsCreatedLater() throws Exception {
    hurry("regex");
    KafkaConsumer<String, String> member =
        clients.consumer("group.id", "regex", "group.protocol", "consumer");
    member.subscribe(new SubscriptionPattern("le.*|righ"));
    awaitShares(4, List.of(member));
    cluster.brokers().createTopic("lean", 1);
    awaitShares(5, List.of(member));
    member.subscribe(new SubscriptionPattern("(open"));
    assertThatThrownBy(() -> awaitShares(1, List.of(member)))
        .isInstanceOf(InvalidRegularExpression.class);
  }

  @Test
  void aStaticMemberGetsItsPartitionsBack() throws Exception {
    hurry("static");
    KafkaConsumer<String, String> other = member("static");
    KafkaConsumer<String, String> before = member("static", "group.instance.id", "one");
    awaitShares(4, List.of(other, before));
    assertThatThrownBy(() -> awaitShares(1, List.of(member("static", "group.instance.id", "one"))))
        .isInstanceOf(UnreleasedInstanceIdException.class);
    Set<TopicPartition> held = before.assignment();
    before.close();
    KafkaConsumer<String, String> after = member("static", "group.instance.id", "one");
    awaitShares(4, List.of(other, after));
    assertThat(after.assignment()).isEqualTo(held);
  }

  @ParameterizedTest
  @ValueSource(classes = {RangeAssignor.class, CooperativeStickyAssignor.class})
  void aRunningGroupMigratesThereAndBack(Class<?> assignor) throws Exception {
    String group = assignor.getSimpleName();
    hurry(group);
    KafkaConsumer<String, String> classic =
        clients.consumer(
            "group.id",
            group,
            "group.protocol",
            "classic",
            "heartbeat.interval.ms",
            100,
            "partition.assignment.strategy",
            assignor.getName());
    classic.subscribe(List.of("left", "right"));
    awaitShares(8, List.of(classic));
    KafkaConsumer<String, String> modern = member(group);
    awaitShares(4, List.of(classic, modern));
    // A cooperative member joins again after its revocation. Until then, its own client refuses to
    // commit.
    await()
        .pollInSameThread()
        .ignoreException(RebalanceInProgressException.class)
        .untilAsserted(() -> {
          classic.poll(Duration.ofMillis(10));
          classic.commitSync();
        });
    assertThat(describe(group).members())
        .extracting(one -> one.upgraded().orElseThrow())
        .containsExactlyInAnyOrder(true, false);
    modern.close();
    awaitShares(8, List.of(classic));
    assertThat(describe(group).type()).isEqualTo(GroupType.CLASSIC);
  }
}
