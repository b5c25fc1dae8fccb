// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.codec.Murmur2;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.SessionOffset;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Minimal regression tests for consumer group bugs that the simulator found. */
@Tag("integration")
class FoundGroupBugsTest {
  private static final String TOPIC = "orders";
  private static final String GROUP = "readers";

  private SimCluster cluster;
  private SimProcess client;

  /** Keeps what comes. */
  private static final class Answers<T> implements StreamObserver<T> {
    private final List<T> all = new ArrayList<>();
    private final List<Throwable> errors = new ArrayList<>();

    @Override
    public void onNext(T answer) {
      all.add(answer);
    }

    @Override
    public void onError(Throwable error) {
      errors.add(error);
    }

    @Override
    public void onCompleted() {}
  }

  @BeforeEach
  void threeBrokersWithATopic() {
    ClusterOptions options = new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0);
    cluster = new SimCluster(new SimRandom(1), options, null);
    cluster.brokers().forEach(SimBroker::start);
    Convergence formed = Convergence.atRest(cluster, List.of(1, 2, 3));
    assertThat(cluster.runUntil(10_000, () -> formed.missing() == null)).isTrue();
    client = cluster.newClient();
    Answers<CreateTopicResponse> made = new Answers<>();
    TopicServiceGrpc.newStub(cluster.channel(client, 1))
        .createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(TOPIC).setPartitions(1))
                .build(),
            made);
    assertThat(cluster.runUntil(10_000, () -> !made.all.isEmpty())).isTrue();
  }

  private ClientCallStreamObserver<ConsumeRequest> join(
      int broker, String memberId, Answers<ConsumeResponse> answers) {
    StreamObserver<ConsumeRequest> stream =
        ConsumerServiceGrpc.newStub(cluster.channel(client, broker)).consume(answers);
    ConsumeOpen.Builder open =
        ConsumeOpen.newBuilder().setGroup(GROUP).setMemberId(memberId).addTopics(TOPIC);
    stream.onNext(ConsumeRequest.newBuilder().setOpen(open).build());
    ConsumeCredit.Builder credit = ConsumeCredit.newBuilder().setRecords(1_000).setBytes(1 << 20);
    stream.onNext(ConsumeRequest.newBuilder().setCredit(credit).build());
    return (ClientCallStreamObserver<ConsumeRequest>) stream;
  }

  private long eventsIn(long millis) {
    long before = cluster.world().loop().done();
    cluster.runFor(millis);
    return cluster.world().loop().done() - before;
  }

  /** The call's reads end at once when the call is over: they are not begun again and again. */
  @Test
  void nothingIsReadForAMemberThatIsGone() {
    Answers<ConsumeResponse> answers = new Answers<>();
    ClientCallStreamObserver<ConsumeRequest> member = join(1, "one", answers);
    assertThat(
            cluster.runUntil(
                20_000, () -> answers.all.stream().anyMatch(ConsumeResponse::hasAssigned)))
        .isTrue();
    cluster.runFor(1_000);
    long whileItReads = eventsIn(1_000);

    member.cancel("it dies", null);

    assertThat(eventsIn(1_000)).isLessThan(2 * whileItReads);
  }

  /**
   * Seed 12 of groups: a commit counted, its answer was lost, and the partition went to somebody
   * else before it was sent again. It was said to be refused.
   */
  @Test
  void aCommitWhoseAnswerWasLostIsNotSaidToBeRefused() {
    Answers<ConsumeResponse> answers = new Answers<>();
    ClientCallStreamObserver<ConsumeRequest> member = join(1, "one", answers);
    long session = assigned(answers);
    coordinate(2);
    // The member's broker finds it there, and has a connection to it.
    cluster.runFor(2_000);

    cluster.world().network().cut(2, 1);
    commit(member, session, 0);
    cluster.runFor(300);
    resetOffsets(3);
    cluster.world().network().reset(1, 2);
    cluster.world().network().open(2, 1);

    assertThat(cluster.runUntil(10_000, () -> last(answers, ConsumeResponse::hasCommitted) != null))
        .isTrue();
    ConsumeResponse committed = last(answers, ConsumeResponse::hasCommitted);
    assertThat(committed.getCommitted().getResults(0).getFailure().getReason())
        .isEqualTo("OUTCOME_UNKNOWN");
  }

  /**
   * Seed 1000205 of groups: a broker that was cut off while the first group was made knew of no
   * coordinators, and said that there is no such group. Its members would have begun anew.
   */
  @Test
  void aBrokerThatMissedHowGroupsBeganDoesNotSayThatThereAreNone() {
    cluster.world().network().cut(1, 3);
    cluster.world().network().cut(2, 3);
    Answers<ConsumeResponse> answers = new Answers<>();
    ClientCallStreamObserver<ConsumeRequest> member = join(1, "one", answers);
    long session = assigned(answers);
    commit(member, session, 0);
    assertThat(cluster.runUntil(5_000, () -> last(answers, ConsumeResponse::hasCommitted) != null))
        .isTrue();

    Answers<GetCommittedOffsetsResponse> early = askCommitted(3);
    cluster.runFor(100);
    cluster.world().network().open(1, 3);
    cluster.world().network().open(2, 3);
    assertThat(cluster.runUntil(30_000, () -> !early.all.isEmpty() || !early.errors.isEmpty()))
        .isTrue();
    assertThat(early.errors).allMatch(error -> !error.getMessage().contains("GROUP_NOT_FOUND"));

    Answers<GetCommittedOffsetsResponse> later = askCommitted(3);
    assertThat(cluster.runUntil(10_000, () -> !later.all.isEmpty())).isTrue();
    assertThat(later.all.get(0).getOffsets(0).hasOffset()).isTrue();
  }

  private Answers<GetCommittedOffsetsResponse> askCommitted(int broker) {
    Answers<GetCommittedOffsetsResponse> answers = new Answers<>();
    GroupServiceGrpc.newStub(cluster.channel(client, broker))
        .getCommittedOffsets(
            GetCommittedOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .addSources(TopicPartition.newBuilder().setTopic(TOPIC))
                .build(),
            answers);
    return answers;
  }

  private static <T> @Nullable T last(Answers<T> answers, Predicate<T> wanted) {
    return answers.all.stream().filter(wanted).reduce((before, after) -> after).orElse(null);
  }

  private long assigned(Answers<ConsumeResponse> answers) {
    assertThat(cluster.runUntil(20_000, () -> last(answers, ConsumeResponse::hasAssigned) != null))
        .isTrue();
    return last(answers, ConsumeResponse::hasAssigned).getAssigned().getPartitionSessionId();
  }

  private static void commit(
      ClientCallStreamObserver<ConsumeRequest> member, long session, long offset) {
    SessionOffset.Builder one =
        SessionOffset.newBuilder().setPartitionSessionId(session).setNextOffset(offset);
    member.onNext(
        ConsumeRequest.newBuilder().setCommit(ConsumeCommit.newBuilder().addOffsets(one)).build());
  }

  private void resetOffsets(int broker) {
    Answers<ResetOffsetsResponse> done = new Answers<>();
    GroupServiceGrpc.newStub(cluster.channel(client, broker))
        .resetOffsets(
            ResetOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .addTopics(TOPIC)
                .setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
                .build(),
            done);
    assertThat(cluster.runUntil(5_000, () -> !done.all.isEmpty())).isTrue();
  }

  /** Brings the group's coordinator to this broker. */
  private void coordinate(int broker) {
    TopicImage topic = Objects.requireNonNull(cluster.image().topic(TopicNames.GROUPS));
    byte[] name = GROUP.getBytes(StandardCharsets.UTF_8);
    int number = Murmur2.partition(name, 0, name.length, topic.partitions().size());
    long groupId = topic.partitions().get(number).raftGroupId();
    boolean led =
        cluster.runUntil(
            5_000,
            () -> {
              for (SimBroker one : cluster.brokers()) {
                GroupView view = Objects.requireNonNull(one.running()).node().view(groupId);
                boolean leads = view != null && view.leads();
                if (leads && one.id() == broker) {
                  return true;
                }
                if (leads) {
                  Objects.requireNonNull(one.running()).node().transferLeadership(groupId, broker);
                }
              }
              return false;
            });
    assertThat(led).isTrue();
  }
}
