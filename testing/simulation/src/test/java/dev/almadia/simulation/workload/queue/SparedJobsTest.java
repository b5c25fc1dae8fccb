// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import static dev.almadia.simulation.workload.group.StubCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.topics.TopicSetting;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.workload.group.StubCluster;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the built-in retention removes of a queue's topics after eight days. */
@Tag("integration")
class SparedJobsTest {
  private static final String GROUP = "mail";
  private static final String DEAD = "dead";
  private static final long WEEK_MS = TimeUnit.DAYS.toMillis(7);

  private StubCluster cluster;

  /** Creates the queue, with five jobs in a batch each. */
  private void create(TopicConfig.Builder topic, QueueConfig.Builder queue) {
    cluster = new StubCluster(1, topic.build());
    var dead =
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(DEAD).setPartitions(1));
    cluster.call(TopicServiceGrpc.getCreateTopicMethod(), dead.build());
    createGroup(GROUP, queue);
    IntStream.range(0, 5).forEach(key -> cluster.write(0, key, key + 1, false));
  }

  private void createGroup(String group, QueueConfig.Builder queue) {
    var request =
        CreateQueueGroupRequest.newBuilder().setGroup(group).addTopics(TOPIC).setConfig(queue);
    cluster.call(QueueServiceGrpc.getCreateQueueGroupMethod(), request.build());
  }

  /** Leases one job for each action, and gives its dead letter the time to be written. */
  private void work(SettleAction... actions) {
    for (SettleAction action : actions) {
      var receive = ReceiveRequest.newBuilder().setGroup(GROUP).setTopic(TOPIC).setMaxWaitMs(5_000);
      LeasedRecord job =
          cluster.call(QueueServiceGrpc.getReceiveMethod(), receive.build()).getRecords(0);
      var settle = SettleRequest.newBuilder().setGroup(GROUP).setTopic(TOPIC);
      settle.addSettlementsBuilder().setLease(job.getLease()).setAction(action);
      cluster.call(QueueServiceGrpc.getSettleMethod(), settle.build());
      cluster.brokers.runFor(2_000);
    }
  }

  /** The brokers restart, because a running one does not trust a jump of its clock. */
  private void passEightDays() {
    cluster.brokers.brokers().forEach(broker -> broker.kill(false));
    cluster
        .brokers
        .brokers()
        .forEach(broker -> broker.clock().jumpMillis(TimeUnit.DAYS.toMillis(8)));
    cluster.brokers.brokers().forEach(SimBroker::start);
    cluster.brokers.runFor(20_000);
  }

  /** The log start, after retention has had the time for its next trim. */
  private long startOf(String topic) {
    cluster.brokers.runFor(90_000);
    var request = ResolveOffsetsRequest.newBuilder().setTopic(topic).addPartitions(0);
    request.getPositionBuilder().getEarliestBuilder();
    return cluster
        .call(ConsumerServiceGrpc.getResolveOffsetsMethod(), request.build())
        .getOffsets(0)
        .getOffset();
  }

  private RetentionImpact update(TopicConfig.Builder config, String key, boolean isPreview) {
    var request = UpdateTopicRequest.newBuilder().setValidateOnly(isPreview);
    request.getTopicBuilder().setTopic(TOPIC).setConfig(config);
    request.getUpdateMaskBuilder().addPaths(TopicSetting.of(key).orElseThrow().path());
    request.getSourcesBuilder().addOwn(key);
    return cluster
        .call(TopicServiceGrpc.getUpdateTopicMethod(), request.build())
        .getRetentionImpact();
  }

  private List<String> heldTopics() {
    return cluster
        .call(
            ClusterServiceGrpc.getGetClusterHealthMethod(),
            GetClusterHealthRequest.newBuilder().setAllChecks(true).build())
        .getAdvisoriesList()
        .stream()
        .filter(finding -> finding.getCode().equals("QUEUE_HOLDS_RETENTION"))
        .map(Finding::getResource)
        .toList();
  }

  @Test
  void onlyFinishedJobsGoUntilTheUserSetsALimit() {
    create(TopicConfig.newBuilder(), QueueConfig.newBuilder());
    work(SettleAction.SETTLE_ACTION_ACCEPT, SettleAction.SETTLE_ACTION_ACCEPT);
    passEightDays();

    assertThat(startOf(TOPIC)).isEqualTo(2);
    assertThat(heldTopics()).containsExactly("topics/orders/queues/mail");
    var newest = TopicConfig.newBuilder().setRetentionRecords(2);
    var chosenWeek = TopicConfig.newBuilder().setRetentionTimeMs(WEEK_MS);
    assertThat(update(newest, "retention.records", true).getRecords()).isEqualTo(1);
    assertThat(update(chosenWeek, "retention.time", true).getRecords()).isEqualTo(3);

    update(newest, "retention.records", false);
    assertThat(startOf(TOPIC)).isEqualTo(3);
    update(chosenWeek, "retention.time", false);
    assertThat(startOf(TOPIC)).isEqualTo(5);
  }

  @Test
  void aPausedQueueThatNeverLeasedKeepsAllUntilItIsDeleted() {
    create(TopicConfig.newBuilder(), QueueConfig.newBuilder().setPaused(true));
    passEightDays();
    assertThat(startOf(TOPIC)).isZero();

    cluster.call(
        QueueServiceGrpc.getDeleteQueueGroupMethod(),
        DeleteQueueGroupRequest.newBuilder().setGroup(GROUP).build());
    assertThat(startOf(TOPIC)).isEqualTo(5);
  }

  @Test
  void jobsThatAreOnlyInTheObjectStoreStayToo() {
    create(
        TopicConfig.newBuilder()
            .setTiering(Tiering.TIERING_ON)
            .setTieringLagMs(1_000)
            .setLocalRetentionTimeMs(1),
        QueueConfig.newBuilder());
    work(SettleAction.SETTLE_ACTION_ACCEPT);
    cluster.brokers.runFor(30_000);
    passEightDays();

    assertThat(startOf(TOPIC)).isEqualTo(1);
  }

  @Test
  void aDeadLetterStaysUntilItIsDoneAndAnotherGroupHoldsNothing() {
    create(TopicConfig.newBuilder(), QueueConfig.newBuilder().setDeadLetterTopic(DEAD));
    createGroup("idle", QueueConfig.newBuilder().setDeadLetterTopic(DEAD));
    work(SettleAction.SETTLE_ACTION_REJECT, SettleAction.SETTLE_ACTION_REJECT);
    passEightDays();
    assertThat(startOf(DEAD)).isZero();
    assertThat(heldTopics())
        .contains("topics/dead/queues/mail")
        .doesNotContain("topics/dead/queues/idle");

    var redrive =
        RedriveDeadLettersRequest.newBuilder()
            .setGroup(GROUP)
            .addIds(DeadLetterId.getDefaultInstance());
    cluster.call(QueueServiceGrpc.getRedriveDeadLettersMethod(), redrive.build());
    assertThat(startOf(DEAD)).isEqualTo(1);
  }

  @Test
  void aShareGroupsKeptJobStays() {
    create(
        TopicConfig.newBuilder(),
        QueueConfig.newBuilder().setFollowsSubscriptions(true).setMaxDeliveries(1));
    work(
        SettleAction.SETTLE_ACTION_ACCEPT,
        SettleAction.SETTLE_ACTION_RELEASE,
        SettleAction.SETTLE_ACTION_ACCEPT);
    passEightDays();

    assertThat(startOf(TOPIC)).isEqualTo(1);
  }
}
