// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateQueueGroupResponse;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateQueueGroupResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests client calls while one of three brokers is isolated or paused. Calls must not wait on
 * silent connections and then exhaust the broker's retry budget. On TCP a one-way cut has the same
 * effect, because missing acknowledgements stop the other direction; simulated connections need
 * none.
 */
@Tag("integration")
class SilentBrokerTest {
  private static final String NAME = "orders";
  private static final int PARTITIONS = 6;

  /** After so many milliseconds everybody knows who is silent, and others lead. */
  private static final int NOTICED_MS = 2_500;

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);
  private SimProcess client;

  /** What became of a call. */
  private static final class Answer<T> implements StreamObserver<T> {
    private final List<String> errors = new ArrayList<>();
    private int messages;

    @Override
    public void onNext(T message) {
      messages++;
    }

    @Override
    public void onError(Throwable thrown) {
      errors.add(String.valueOf(thrown.getMessage()));
    }

    @Override
    public void onCompleted() {}

    private boolean isThere() {
      return messages > 0 || !errors.isEmpty();
    }
  }

  @BeforeEach
  void threeBrokersWithATopic() {
    cluster.brokers().forEach(SimBroker::start);
    rests();
    client = cluster.newClient();
    Answer<CreateTopicResponse> made = new Answer<>();
    TopicServiceGrpc.newStub(cluster.channel(client, 1))
        .createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(NAME).setPartitions(PARTITIONS))
                .build(),
            made);
    assertThat(cluster.runUntil(5_000, made::isThere)).isTrue();
    rests();
    // Each broker has talked to each, so that connections stand.
    assertThat(written(writes(1), 1_000)).isTrue();
    assertThat(written(writes(2), 1_000)).isTrue();
  }

  private void rests() {
    Convergence convergence = Convergence.atRest(cluster, List.of(1, 2, 3));
    assertThat(cluster.runUntil(10_000, () -> convergence.missing() == null)).isTrue();
  }

  /** The first broker and the others do not hear each other any more. */
  private void cutOff() {
    for (int other : List.of(2, 3)) {
      cluster.world().network().cut(1, other);
      cluster.world().network().cut(other, 1);
    }
  }

  private void heal() {
    for (int other : List.of(2, 3)) {
      cluster.world().network().open(1, other);
      cluster.world().network().open(other, 1);
    }
  }

  /** One write to each partition. */
  private List<Answer<?>> writes(int broker) {
    List<Answer<?>> answers = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      answers.add(write(broker, partition));
    }
    return answers;
  }

  private Answer<?> write(int broker, int partition) {
    Answer<ProduceResponse> answer = new Answer<>();
    RecordSet records =
        RecordSet.newBuilder()
            .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8("a")))
            .build();
    ProducerServiceGrpc.newStub(cluster.channel(client, broker))
        .produce(
            ProduceRequest.newBuilder()
                .setTopic(NAME)
                .setPartition(partition)
                .setBatch(RecordBatch.newBuilder().setRecords(records).setRecordCount(1))
                .build(),
            answer);
    return answer;
  }

  private boolean answered(List<Answer<?>> answers, long millisMax) {
    return cluster.runUntil(millisMax, () -> answers.stream().allMatch(Answer::isThere));
  }

  private boolean written(List<Answer<?>> answers, long millisMax) {
    return answered(answers, millisMax)
        && answers.stream().allMatch(answer -> answer.errors.isEmpty());
  }

  @Test
  void whatIsUnderWayThroughABrokerThatIsCutOffEndsSoon() {
    cutOff();

    assertThat(answered(writes(1), NOTICED_MS)).isTrue();
  }

  @Test
  void aBrokerThatIsCutOffRefusesAtOnceWhatItCannotServeAlone() {
    cutOff();
    cluster.runFor(NOTICED_MS);

    ManagedChannel channel = cluster.channel(client, 1);
    List<Answer<?>> answers = writes(1);
    Answer<FetchResponse> read = new Answer<>();
    ConsumerServiceGrpc.newStub(channel)
        .fetch(
            FetchRequest.newBuilder()
                .setTopic(NAME)
                .setPosition(Position.newBuilder().setOffset(0))
                .build(),
            read);
    answers.add(read);
    Answer<OpenProducerResponse> opened = new Answer<>();
    ProducerServiceGrpc.newStub(channel)
        .openProducer(
            OpenProducerRequest.newBuilder().setTopic(NAME).setProducerId("writer").build(),
            opened);
    answers.add(opened);
    Answer<SubscribeResponse> subscribed = new Answer<>();
    ConsumerServiceGrpc.newStub(channel)
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic(NAME)
                .addPartitions(0)
                .setStart(Position.newBuilder().setOffset(0))
                .build(),
            subscribed);
    answers.add(subscribed);

    assertThat(answered(answers, 500)).isTrue();
    assertThat(answers)
        .allSatisfy(
            answer -> assertThat(answer.errors).singleElement().asString().contains("UNAVAILABLE"));
  }

  @Test
  void theOthersServeEverythingSoon() {
    cutOff();
    List<Answer<?>> underWay = writes(2);

    assertThat(answered(underWay, NOTICED_MS)).isTrue();
    assertThat(written(writes(2), 500)).isTrue();
    assertThat(written(writes(3), 500)).isTrue();
  }

  /** It answers nothing, but its connections stand for as long as it pleases. */
  @Test
  void nobodyWaitsForAFrozenBroker() {
    cluster.broker(1).pause();
    List<Answer<?>> underWay = writes(2);

    assertThat(answered(underWay, NOTICED_MS)).isTrue();
    assertThat(written(writes(2), 500)).isTrue();

    cluster.broker(1).resume();
    cluster.runFor(1_000);
    assertThat(written(writes(1), 500)).isTrue();
  }

  @Test
  void aBrokerThatIsHeardAgainServesAgain() {
    cutOff();
    cluster.runFor(3_000);
    heal();
    rests();

    assertThat(written(writes(1), 500)).isTrue();
  }

  /** A broker that was never told of a topic does not say that there is none. */
  @Test
  void aBrokerThatIsCutOffDoesNotDenyATopic() {
    cutOff();
    cluster.runFor(NOTICED_MS);
    Answer<FetchResponse> answer = new Answer<>();
    ConsumerServiceGrpc.newStub(cluster.channel(client, 1))
        .fetch(FetchRequest.newBuilder().setTopic("made-since").build(), answer);

    assertThat(cluster.runUntil(500, answer::isThere)).isTrue();
    assertThat(answer.errors).singleElement().asString().contains("UNAVAILABLE");
  }

  /** The metadata leader stops waiting for it after a second. */
  @Test
  void aLaggingBrokerShowsTheChangeOfAQueueThatItHasHandled() {
    int leader =
        Objects.requireNonNull(cluster.broker(1).running())
            .router()
            .leaderOf(MetadataImage.METADATA_GROUP)
            .brokerId();
    int lagging = leader % 3 + 1;
    var queues = QueueServiceGrpc.newStub(cluster.channel(client, lagging));
    Answer<CreateQueueGroupResponse> made = new Answer<>();
    queues.createQueueGroup(
        CreateQueueGroupRequest.newBuilder().setGroup("jobs").addTopics(NAME).build(), made);
    assertThat(written(List.of(made), 10_000)).isTrue();
    rests();

    cluster.world().network().delay(leader, lagging, TimeUnit.MILLISECONDS.toNanos(1_200), 0);
    Answer<UpdateQueueGroupResponse> paused = new Answer<>();
    queues.updateQueueGroup(
        UpdateQueueGroupRequest.newBuilder()
            .setGroup("jobs")
            .setConfig(QueueConfig.newBuilder().setPaused(true))
            .build(),
        paused);
    cluster.runFor(100);
    cluster.world().network().calm(leader, lagging);

    assertThat(written(List.of(paused), 10_000)).isTrue();

    assertThat(Objects.requireNonNull(cluster.broker(lagging).running()).image().revision())
        .isEqualTo(cluster.image().revision());
  }

  /** What a broker leads alone needs no other one. */
  @Test
  void aBrokerThatIsCutOffServesWhatItLeadsAlone() {
    Answer<CreateTopicResponse> made = new Answer<>();
    TopicServiceGrpc.newStub(cluster.channel(client, 1))
        .createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(
                    Topic.newBuilder().setTopic("alone").setPartitions(3).setReplicationFactor(1))
                .build(),
            made);
    assertThat(cluster.runUntil(5_000, made::isThere)).isTrue();
    rests();
    int own = partitionLedBy(1);
    cutOff();
    cluster.runFor(NOTICED_MS);
    Answer<FetchResponse> read = new Answer<>();
    ConsumerServiceGrpc.newStub(cluster.channel(client, 1))
        .fetch(FetchRequest.newBuilder().setTopic("alone").setPartition(own).build(), read);

    assertThat(cluster.runUntil(500, read::isThere)).isTrue();
    assertThat(read.errors).isEmpty();
  }

  private int partitionLedBy(int broker) {
    TopicImage topic = Objects.requireNonNull(cluster.image().topic("alone"));
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      GroupView view =
          Objects.requireNonNull(cluster.broker(broker).running())
              .node()
              .view(topic.partitions().get(partition).raftGroupId());
      if (view != null && view.role() == Role.LEADER) {
        return partition;
      }
    }
    throw new AssertionError("broker " + broker + " leads no partition");
  }
}
