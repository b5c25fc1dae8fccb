// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.ConsumerHeartbeat;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaLeave;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.KafkaSync;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.WorkloadClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a group in which both of Kafka's protocols meet. It restarts, also with the other
 * protocol, and commits for the partitions that it believes to own. A classic one rebalances
 * eagerly.
 */
final class ConsumerClient implements WorkloadClient {
  static final String GROUP = "Kafka: both protocols";
  private static final int SESSION_MILLIS = 6_000;
  private static final long PAUSE_MILLIS_MAX = 500;

  /**
   * A member learned that it owns a partition, from a request that it sent at one time and was
   * answered at another.
   */
  record Grant(String memberId, int partition, long askedNanos, long toldNanos) {}

  private final Caller caller;
  private final SimRandom random;
  private final KnownTopic topic;
  private final List<Grant> grants;
  private final SortedMap<Integer, Grant> owned = new TreeMap<>();
  private final List<Runnable> lateCommits = new ArrayList<>();
  private boolean isClassic;
  private boolean isStatic;

  /** A classic member has not been offered its id yet. */
  private boolean isFresh;

  private String memberId = "";
  private int lives;
  private int epoch;

  /** The next heartbeat has all fields, or at least the owned partitions. */
  private boolean sendsAll;

  private boolean sendsOwned;
  private boolean isWaiting;
  private boolean isCurrent;
  private List<Integer> healthy = List.of();

  ConsumerClient(Caller caller, KnownTopic topic, List<Grant> grants) {
    this.caller = caller;
    this.random = caller.random();
    this.topic = topic;
    this.grants = grants;
  }

  @Override
  public void start() {
    var config =
        ConsumerGroupConfig.newBuilder()
            .setSessionTimeoutMs(SESSION_MILLIS)
            .setHeartbeatIntervalMs(1_000);
    send(
        KafkaGroupRequest.newBuilder().setGroup(GROUP).setConfigure(config),
        response -> later(response.getError() == 0 ? this::restart : this::start));
  }

  @Override
  public void stop() {}

  @Override
  public boolean isIdle() {
    return !isWaiting;
  }

  /** From now on it asks only these brokers and causes no rebalance. */
  void settle(List<Integer> brokers) {
    healthy = brokers;
    isCurrent = false;
  }

  /** Its partitions; null unless its last heartbeat succeeded. */
  @Nullable Set<Integer> partitions() {
    return isCurrent ? owned.keySet() : null;
  }

  private void restart() {
    isClassic = random.chance(0.5);
    isStatic = !isClassic && random.chance(0.4);
    memberId = "consumer-" + caller.client() + "-" + ++lives;
    isFresh = true;
    join();
  }

  private KafkaGroupRequest.Builder request() {
    KafkaIdentity.Builder identity = KafkaIdentity.newBuilder().setMemberId(memberId);
    return KafkaGroupRequest.newBuilder()
        .setGroup(GROUP)
        .setGeneration(epoch)
        .setSender(isStatic ? identity.setInstanceId("instance-" + caller.client()) : identity);
  }

  private void join() {
    owned.clear();
    isCurrent = false;
    epoch = 0;
    sendsAll = true;
    if (!isClassic) {
      heartbeat();
      return;
    }
    KafkaGroupRequest.Builder request = request();
    request
        .getJoinBuilder()
        .setProtocolType(KafkaGroup.CONSUMER)
        .setCanRejoinWithId(true)
        .getMemberBuilder()
        .setIdentity(request.getSender())
        .setSessionTimeoutMs(SESSION_MILLIS)
        .setRebalanceTimeoutMs(SESSION_MILLIS)
        .addProtocolsBuilder()
        .setName("range")
        .addTopics(topic.name());
    send(
        isFresh ? request.clearSender() : request,
        response -> {
          isFresh =
              response.getError() == GroupCode.UNKNOWN_MEMBER_ID.number()
                  || (isFresh && response.getError() != GroupCode.MEMBER_ID_REQUIRED.number());
          epoch = response.getGroup().getGeneration();
          later(
              response.getError() == 0
                  ? () -> sync(response.getGroup().getMembersList())
                  : isFresh ? this::restart : this::join);
        });
  }

  /** Only a leader got the members. */
  private void sync(List<KafkaMemberRecord> members) {
    KafkaSync.Builder sync = KafkaSync.newBuilder();
    for (int place = 0; place < members.size(); place++) {
      KafkaPartitions.Builder share = KafkaPartitions.newBuilder().setTopic(topic.name());
      for (int partition = place; partition < topic.partitions(); partition += members.size()) {
        share.addPartitions(partition);
      }
      sync.putAssignments(
          members.get(place).getIdentity().getMemberId(),
          KafkaAssignment.newBuilder().addTopics(share).build());
    }
    long askedNanos = caller.world().nowNanos();
    send(
        request().setSync(sync),
        response -> {
          take(response.getAssignment(), askedNanos);
          later(response.getError() == 0 ? this::work : this::join);
        });
  }

  private void take(KafkaAssignment assignment, long askedNanos) {
    List<Integer> given =
        assignment.getTopicsList().stream()
            .flatMap(one -> one.getPartitionsList().stream())
            .toList();
    sendsOwned = !owned.keySet().equals(new TreeSet<>(given));
    owned.keySet().retainAll(given);
    for (int partition : given) {
      grants.add(new Grant(memberId, partition, askedNanos, caller.world().nowNanos()));
      owned.putIfAbsent(partition, grants.get(grants.size() - 1));
    }
  }

  private void heartbeat() {
    KafkaGroupRequest.Builder request = request();
    if (isClassic) {
      request.setHeartbeat(true);
    } else {
      ConsumerHeartbeat.Builder heartbeat = request.getConsumerHeartbeatBuilder();
      if (sendsAll) {
        // A member that is stuck must not be saved by this timeout.
        heartbeat
            .setRebalanceTimeoutMs(1_800_000)
            .setHasTopics(true)
            .addTopics(topic.name())
            .setAssignor(lives % 3 == 0 ? ConsumerConfigs.RANGE : "");
      }
      if (sendsAll || sendsOwned) {
        heartbeat
            .getOwnedBuilder()
            .addTopicsBuilder()
            .setTopicId(topic.topicId())
            .addAllPartitions(owned.keySet());
      }
    }
    long askedNanos = caller.world().nowNanos();
    send(
        request,
        response -> {
          GroupCode error = GroupCode.of(response.getError());
          isCurrent = error == GroupCode.NONE;
          sendsAll = !isCurrent;
          sendsOwned = false;
          if (isCurrent && !isClassic) {
            epoch = response.getGroup().getGeneration();
            caller
                .world()
                .counts()
                .add("consumer heartbeat", response.hasAssignment() ? "assigned" : "idle");
          }
          if (response.hasAssignment()) {
            take(response.getAssignment(), askedNanos);
          }
          later(
              isCurrent || (error == GroupCode.NOT_COORDINATOR && epoch > 0)
                  ? this::work
                  : this::join);
        });
  }

  private void work() {
    if (healthy.isEmpty() && random.chance(0.06)) {
      disturb();
    } else if (!owned.isEmpty() && random.chance(0.4)) {
      Grant grant = random.pick(List.copyOf(owned.values()));
      KafkaGroupRequest.Builder request = request();
      request
          .getCommitBuilder()
          .addOffsetsBuilder()
          .setTopicId(topic.topicId())
          .setTopic(topic.name())
          .setPartition(grant.partition());
      lateCommits.add(() -> commit(request, grant));
      commit(request, grant);
    } else if (!lateCommits.isEmpty() && random.chance(0.15)) {
      lateCommits.remove(random.below(lateCommits.size())).run();
    } else {
      heartbeat();
    }
  }

  private void commit(KafkaGroupRequest.Builder request, Grant own) {
    // Like Kafka, the coordinator does not ask whether a member in its current epoch has let a
    // partition go.
    boolean mayPass =
        !own.equals(owned.get(own.partition()))
            && own.memberId().equals(memberId)
            && (request.getGeneration() == epoch || isClassic);
    Grant successor =
        mayPass
            ? null
            : grants.stream()
                .filter(other ->
                    other.partition() == own.partition()
                        && !other.memberId().equals(own.memberId())
                        && other.askedNanos() > own.toldNanos())
                .findFirst()
                .orElse(null);
    send(
        request,
        response -> {
          if (response.getError() == 0 && successor != null) {
            caller
                .world()
                .responseChecks()
                .broken(
                    "G8",
                    "a Kafka member commits only for its own partitions",
                    own + " committed in epoch " + request.getGeneration() + " after " + successor);
          }
          later(this::work);
        });
  }

  private void disturb() {
    switch (random.below(4)) {
      case 0 -> caller.process().afterMillis(random.between(1, 2L * SESSION_MILLIS), this::work);
      case 1 -> later(this::restart);
      default -> {
        KafkaGroupRequest.Builder leave = request();
        send(
            isClassic
                ? leave.setLeave(KafkaLeave.newBuilder().addMembers(leave.getSender()))
                : leave
                    .setGeneration(isStatic ? -2 : -1)
                    .setConsumerHeartbeat(ConsumerHeartbeat.getDefaultInstance()),
            left -> later(this::restart));
      }
    }
  }

  private void later(Runnable step) {
    caller.process().afterMillis(random.between(1L, PAUSE_MILLIS_MAX), step);
  }

  /** A failed call becomes NOT_COORDINATOR, as on the real port. */
  private void send(KafkaGroupRequest.Builder request, Consumer<KafkaGroupResponse> answered) {
    isWaiting = !caller.world().isStopping();
    Consumer<KafkaGroupResponse> ended =
        response -> {
          isWaiting = false;
          answered.accept(response);
        };
    if (isWaiting) {
      long millis = 2_000L + (request.hasJoin() || request.hasSync() ? SESSION_MILLIS : 0);
      caller.call(
          CoordinatorServiceGrpc.getKafkaGroupMethod(),
          request.build(),
          new Caller.Ask(
              "KafkaGroup",
              healthy.isEmpty() ? caller.broker() : random.pick(healthy),
              millis,
              false),
          ended,
          problem -> ended.accept(GroupCode.NOT_COORDINATOR.response()));
    }
  }
}
