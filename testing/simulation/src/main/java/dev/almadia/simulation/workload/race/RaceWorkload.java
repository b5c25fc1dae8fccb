// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.race;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.net.SimNetwork;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Durability;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * After the run, plays one race after another, each on a topic of its own. Nothing else goes wrong
 * meanwhile, so no later election or write can hide a replica or a call that is stuck.
 */
public final class RaceWorkload implements Workload {
  /** Enough for a few round trips and syncs on the slowest cluster. */
  private static final long STEP_MILLIS = 1_000;

  private static final long REST_MILLIS_MAX = 30_000;
  private static final int POLL_MILLIS = 20_000;

  /**
   * So many large records exceed a stream's flow-control window and the broker's next responses.
   */
  private static final int BACKLOG_RECORDS = 32;

  /** Under tiny limits each takes an append of its own, so one probe cannot repair a lost tail. */
  private static final int LARGE_RECORD_BYTES = 8 << 10;

  private final SimCluster cluster;
  private final Caller caller;
  private final SimRandom random;
  private final Calls calls;

  private RaceWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
    this.random = caller.random();
    this.calls = new Calls(cluster, caller);
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    return new RaceWorkload(Objects.requireNonNull(cluster), world.newCaller());
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return true;
  }

  @Override
  public void afterVerdict() {
    try {
      loseVoteRequests("lost-votes");
      loseUnsyncedTail("lost-tail");
      commitBeforeWait("long-poll");
      failReadOfBacklog("backlog");
      recreateBetweenRetries("recreated");
      if (cluster.world().options().rolls()) {
        trimDuringRoll("overtaken");
      }
    } catch (Calls.Violated e) {
      cluster.world().trace().note(0, "the races end early", "");
    }
  }

  /**
   * A transfer skips the pre-vote, so its target enters the next term alone if its vote requests
   * are lost. The leader keeps its majority, and only the target's responses tell it of that term.
   */
  private void loseVoteRequests(String topic) {
    create(Topic.newBuilder().setTopic(topic), cluster.deployed());
    calls.write(record(topic, 1));
    awaitRest();
    int leader = leaderOf(topic);
    int target = random.pick(brokersExcept(leader));
    SimNetwork network = cluster.world().network();
    brokersExcept(target).forEach(other -> network.cut(target, other));
    running(leader).node().transferLeadership(raftGroupOf(topic), target);
    cluster.runFor(random.between(1, STEP_MILLIS));
    for (int other : brokersExcept(target)) {
      // A connection that survived the cut would deliver the requests.
      network.reset(target, other);
      network.open(target, other);
    }
    awaitRest("a replica in a higher term rejoins its group");
  }

  /** A follower loses entries that it has acknowledged. The others have them, so none is lost. */
  private void loseUnsyncedTail(String topic) {
    Topic.Builder buffered = Topic.newBuilder().setTopic(topic);
    buffered.getConfigBuilder().setDurability(Durability.DURABILITY_QUORUM_BUFFERED);
    create(buffered, cluster.deployed());
    for (int left = random.between(2, 6); left > 0; left--) {
      calls.write(record(topic, LARGE_RECORD_BYTES));
    }
    awaitRest();
    SimBroker follower = cluster.broker(random.pick(brokersExcept(leaderOf(topic))));
    follower.kill(true);
    follower.start();
    awaitRest("a follower that lost its tail catches up");
  }

  /** A fetch by time takes its view before a lookup in the store, and begins to wait after it. */
  private void commitBeforeWait(String topic) {
    int leader = createOnOneBroker(topic);
    long lookupMillis = random.between(1, STEP_MILLIS);
    cluster.broker(leader).speed().delayNextRead(lookupMillis);
    FetchRequest.Builder fetch =
        FetchRequest.newBuilder().setTopic(topic).setMaxWaitMs(POLL_MILLIS);
    fetch.getPositionBuilder().setTimestampMs(1);
    List<Optional<FetchResponse>> fetched =
        calls.send(leader, ConsumerServiceGrpc.getFetchMethod(), fetch.build());
    cluster.runFor(random.below(lookupMillis));
    calls.write(record(topic, 1));
    calls.check(
        cluster.runUntil(lookupMillis + STEP_MILLIS, () -> !fetched.isEmpty()),
        "G11",
        "a commit ends a long poll",
        caller.where("Fetch", leader) + " still waits");
  }

  /** A subscription is behind, and its partition has no leader for longer than one read retries. */
  private void failReadOfBacklog(String topic) {
    int leader = createOnOneBroker(topic);
    for (int i = 0; i < BACKLOG_RECORDS; i++) {
      calls.write(record(topic, LARGE_RECORD_BYTES));
    }
    Subscriber subscriber =
        Subscriber.openPaused(caller, random.pick(brokersExcept(leader)), topic);
    cluster.runFor(STEP_MILLIS);
    subscriber.resume();
    long downMillis = DataLimits.DEFAULT.retryMs() + STEP_MILLIS;
    cluster.broker(leader).keepDownDuring(() -> cluster.runFor(downMillis));
    awaitRest();
    calls.await(
        "a subscription goes on when its leader returns",
        () -> subscriber.nextOffset() >= BACKLOG_RECORDS);
  }

  /**
   * A write and a subscription wait in a broker for a leader, while their topic is deleted and
   * created again. That broker gets the new partition, because any other would check the topic's
   * id.
   */
  private void recreateBetweenRetries(String topic) {
    int leader = createOnOneBroker(topic);
    int proxy = random.pick(brokersExcept(leader));
    cluster.broker(leader).keepDownDuring(() -> recreateOn(proxy, topic));
    awaitRest();
  }

  private void recreateOn(int proxy, String topic) {
    // A write that is forwarded before the proxy notices the crash is not retried.
    cluster.runFor(STEP_MILLIS);
    Subscriber subscriber = Subscriber.openPaused(caller, proxy, topic);
    subscriber.resume();
    var written = calls.send(proxy, ProducerServiceGrpc.getProduceMethod(), record(topic, 1));
    cluster.runFor(STEP_MILLIS);

    DeleteTopicRequest delete = DeleteTopicRequest.newBuilder().setTopic(topic).build();
    calls.await(
        "a topic can be deleted",
        () ->
            calls.once(TopicServiceGrpc.getDeleteTopicMethod(), delete).isPresent()
                || cluster.image().topic(topic) == null);
    calls.createTopic(topic, List.of(List.of(proxy)));
    calls.await("every call ends", () -> !written.isEmpty());
    calls.check(
        cluster.world().invariants().committedOffset(raftGroupOf(topic)) == 0,
        "G2",
        "a write stays with its topic",
        caller.where("Produce", proxy) + " wrote to the new topic");

    calls.write(record(topic, 1));
    calls.await(
        "a subscription ends with its topic",
        () -> subscriber.hasEnded() || subscriber.nextOffset() > 0);
    calls.check(
        subscriber.nextOffset() == 0,
        "G2",
        "a subscription stays with its topic",
        caller.where("Subscribe", proxy) + " read from the new topic");
  }

  /**
   * A trim takes all records while they are rolled. No later change of the list removes the file.
   */
  private void trimDuringRoll(String topic) {
    int leader = createOnOneBroker(topic);
    long raftGroupId = raftGroupOf(topic);
    var node = running(leader).node();
    AtomicBoolean hasBegun = new AtomicBoolean();
    Runnable trim =
        () -> {
          hasBegun.set(true);
          node.advanceLogStart(
              raftGroupId, Objects.requireNonNull(node.view(raftGroupId)).appliedIndex());
        };
    cluster.broker(leader).disk().segments().atNextFile(raftGroupId, trim);
    for (long left = cluster.world().options().segments().bytes();
        left > 0;
        left -= LARGE_RECORD_BYTES) {
      calls.write(record(topic, LARGE_RECORD_BYTES));
    }
    calls.await("a full segment is rolled", hasBegun::get);
    cluster.runFor(STEP_MILLIS);
    awaitRest("an overtaken roll leaves no file");
  }

  /** Returns the broker, once all brokers know the topic. */
  private int createOnOneBroker(String topic) {
    int broker = random.pick(cluster.deployed());
    create(Topic.newBuilder().setTopic(topic), List.of(broker));
    awaitRest();
    return broker;
  }

  /** Waits for the links that a fault has closed, because unreachable brokers get no new topic. */
  private void create(Topic.Builder topic, List<Integer> brokers) {
    calls.await(
        "all brokers reach each other",
        () -> cluster.deployed().stream().allMatch(this::reachesAll));
    calls.createTopic(topic, List.of(brokers));
  }

  private boolean reachesAll(int broker) {
    return brokersExcept(broker).stream().allMatch(running(broker)::isReachable);
  }

  private void awaitRest() {
    awaitRest("logs become equal at rest");
  }

  private void awaitRest(String rule) {
    Convergence rest = Convergence.atRest(cluster, cluster.deployed());
    boolean rests = cluster.runUntil(REST_MILLIS_MAX, () -> rest.missing() == null);
    calls.check(rests, "G11", rule, "not within " + REST_MILLIS_MAX + " ms: " + rest.missing());
  }

  private List<Integer> brokersExcept(int broker) {
    return cluster.deployed().stream().filter(id -> id != broker).toList();
  }

  private long raftGroupOf(String topic) {
    return Objects.requireNonNull(cluster.image().topic(topic)).partitions().get(0).raftGroupId();
  }

  /** The cluster must be at rest, and all brokers must have a replica. */
  private int leaderOf(String topic) {
    return Objects.requireNonNull(running(1).node().view(raftGroupOf(topic))).leaderId();
  }

  private RunningBroker running(int broker) {
    return Objects.requireNonNull(cluster.broker(broker).running());
  }

  private static ProduceRequest record(String topic, int valueBytes) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(topic).setPartition(0);
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    request.getBatchBuilder().getRecordsBuilder().addRecordsBuilder().setValue(value);
    return request.build();
  }
}
