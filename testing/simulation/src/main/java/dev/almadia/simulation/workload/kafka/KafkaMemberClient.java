// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaJoin;
import dev.almadia.internal.v1.KafkaLeave;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.internal.v1.KafkaProtocol;
import dev.almadia.internal.v1.KafkaSync;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.simulation.cluster.SimKafkaGroups;
import dev.almadia.simulation.net.SimNetwork;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.WorkloadClient;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a Kafka group. It joins, syncs, sends heartbeats, commits arbitrary offsets and
 * fetches them, one request at a time. Unless it is steady, it also leaves, restarts, falls silent,
 * and commits under an identity that it had earlier.
 */
final class KafkaMemberClient implements WorkloadClient {
  private static final int TIMEOUT_MILLIS = 6_000;
  private static final int STEADY_TIMEOUT_MILLIS = 1_800_000;
  private static final long CALL_MILLIS = 2_000;
  private static final long PAUSE_MILLIS_MAX = 600;

  /** A commit that takes longer may have met a failover. */
  private static final long SLOW_COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int OFFSET_MAX = 1_000;

  /** How a member behaves. */
  enum Style {
    DYNAMIC,
    STATIC,
    /** A static member that never leaves or times out. So no coordinator may forget it. */
    STEADY
  }

  private final Caller caller;
  private final SimNetwork network;
  private final KafkaLedger ledger;
  private final Style style;
  private final SortedMap<Integer, ManagedChannel> channels = new TreeMap<>();

  /** Its earlier ids that the next successful join replaces. */
  private final List<String> formerIds = new ArrayList<>();

  private String memberId = "";
  private int generation = -1;

  /** Its identity before the last successful join, and after it. */
  private @Nullable KafkaGroupRequest previous;

  private @Nullable KafkaGroupRequest present;
  private int names;
  private boolean isWaiting;

  /** Not empty once it has to settle. */
  private List<Integer> healthy = List.of();

  private boolean isSettled;

  KafkaMemberClient(Caller caller, SimNetwork network, KafkaLedger ledger, Style style) {
    this.caller = caller;
    this.network = network;
    this.ledger = ledger;
    this.style = style;
  }

  @Override
  public void start() {
    later(this::join);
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
    isSettled = false;
  }

  /** Whether it has an assignment, and its last heartbeat succeeded. */
  boolean isSettled() {
    return isSettled;
  }

  boolean hasJoined() {
    return present != null;
  }

  private String newName() {
    return "client-" + caller.client() + "-" + ++names;
  }

  private KafkaIdentity identity(String id) {
    KafkaIdentity.Builder identity = KafkaIdentity.newBuilder().setMemberId(id);
    return (style == Style.DYNAMIC
            ? identity
            : identity.setInstanceId("instance-" + caller.client()))
        .build();
  }

  private KafkaGroupRequest.Builder request() {
    return KafkaGroupRequest.newBuilder()
        .setGroup(ledger.group())
        .setSender(identity(memberId))
        .setGeneration(generation);
  }

  private void join() {
    int timeoutMillis = style == Style.STEADY ? STEADY_TIMEOUT_MILLIS : TIMEOUT_MILLIS;
    KafkaMemberRecord.Builder member =
        KafkaMemberRecord.newBuilder()
            .setIdentity(identity(memberId.isEmpty() ? newName() : memberId))
            .setSessionTimeoutMs(timeoutMillis)
            .setRebalanceTimeoutMs(timeoutMillis)
            .addProtocols(KafkaProtocol.newBuilder().setName("range"));
    send(
        request()
            .setJoin(
                KafkaJoin.newBuilder()
                    .setProtocolType(KafkaGroup.CONSUMER)
                    .setMember(member)
                    .setCanRejoinWithId(true))
            .build(),
        this::joined);
  }

  private void joined(KafkaGroupResponse response) {
    GroupCode error = GroupCode.of(response.getError());
    if (error == GroupCode.MEMBER_ID_REQUIRED) {
      memberId = response.getMemberId();
      join();
    } else if (error == GroupCode.NONE) {
      memberId = response.getMemberId();
      generation = response.getGroup().getGeneration();
      previous = present;
      present = request().build();
      ledger.joined(generation, formerIds);
      formerIds.clear();
      later(() -> sync(response.getGroup().getMembersList()));
    } else {
      rejoin(error);
    }
  }

  private void sync(List<KafkaMemberRecord> members) {
    KafkaAssignment plan =
        KafkaAssignment.newBuilder().setData(ByteString.copyFromUtf8(newName())).build();
    KafkaSync.Builder sync = KafkaSync.newBuilder();
    members.forEach(member -> sync.putAssignments(member.getIdentity().getMemberId(), plan));
    send(
        request().setSync(sync).build(),
        response -> {
          if (response.getError() == 0) {
            assigned(response);
            later(this::fetchOffsets);
          } else {
            rejoin(GroupCode.of(response.getError()));
          }
        });
  }

  /**
   * Repeats a sync as if its response was lost. Only this shows the assignment that a new
   * coordinator has.
   */
  private void syncAgain() {
    send(
        request().setSync(KafkaSync.getDefaultInstance()).build(),
        response -> {
          if (response.getError() == 0) {
            assigned(response);
          }
          later(this::work);
        });
  }

  private void assigned(KafkaGroupResponse response) {
    ledger.assigned(generation, response.getAssignment().getData().toStringUtf8());
  }

  /** Retries until it succeeds, because the next commit would hide a lost one. */
  private void fetchOffsets() {
    long sentNanos = caller.world().nowNanos();
    var request = ReadGroupsRequest.newBuilder().addGroups(ledger.group()).build();
    this.<ReadGroupsResponse>call(
        CALL_MILLIS,
        (stub, out) -> stub.readGroups(request, out),
        response -> {
          ledger.fetched(response.getGroups(0), sentNanos);
          work();
        },
        () -> later(this::fetchOffsets));
  }

  private void rejoin(GroupCode error) {
    isSettled = false;
    if (error == GroupCode.UNKNOWN_MEMBER_ID || error == GroupCode.FENCED_INSTANCE_ID) {
      memberId = "";
    }
    later(this::join);
  }

  private void work() {
    KnownTopic topic = caller.world().topics().pick(caller.random());
    boolean isRestless = style != Style.STEADY && healthy.isEmpty();
    if (isRestless && caller.random().chance(0.08)) {
      disturb();
    } else if (caller.random().chance(0.1)) {
      syncAgain();
    } else if (topic != null && caller.random().chance(0.6)) {
      commit(
          isRestless && previous != null && caller.random().chance(0.2)
              ? previous.toBuilder()
              : request(),
          topic);
    } else {
      send(
          request().setHeartbeat(true).build(),
          response -> {
            GroupCode error = GroupCode.of(response.getError());
            isSettled = error == GroupCode.NONE;
            if (isSettled || error == GroupCode.NOT_COORDINATOR) {
              later(this::work);
            } else {
              rejoin(error);
            }
          });
    }
  }

  private void disturb() {
    switch (caller.random().below(6)) {
      case 0 ->
          caller.process().afterMillis(caller.random().between(1, 2 * TIMEOUT_MILLIS), this::work);
      case 1, 2 -> {
        if (style == Style.STATIC) {
          formerIds.add(memberId);
        }
        rejoin(GroupCode.UNKNOWN_MEMBER_ID);
      }
      case 3 -> rejoin(GroupCode.NONE);
      default ->
          send(
              request().setLeave(KafkaLeave.newBuilder().addMembers(identity(memberId))).build(),
              left -> rejoin(GroupCode.UNKNOWN_MEMBER_ID));
    }
  }

  private void commit(KafkaGroupRequest.Builder sender, KnownTopic topic) {
    KafkaOffset.Builder offset =
        KafkaOffset.newBuilder()
            .setTopicId(topic.topicId())
            .setTopic(topic.name())
            .setOffset(caller.random().below(OFFSET_MAX))
            .setNote(ledger.nextNote());
    KafkaGroupRequest request =
        sender.setCommit(KafkaOffsets.newBuilder().addOffsets(offset)).build();
    KafkaLedger.Commit commit = ledger.sent(request);
    long sentNanos = caller.world().nowNanos();
    send(
        request,
        response -> {
          GroupCode error = GroupCode.of(response.getError());
          ledger.answered(commit, error);
          boolean isForgotten =
              error == GroupCode.UNKNOWN_MEMBER_ID || error == GroupCode.GROUP_ID_NOT_FOUND;
          ledger.check(
              style != Style.STEADY || !isForgotten,
              "a Kafka member survives a failover",
              commit + " got " + error);
          if (error == GroupCode.NONE) {
            caller.world().counts().add("kafka commit", "applied");
          }
          boolean wasSlow = caller.world().nowNanos() - sentNanos > SLOW_COMMIT_NANOS;
          later(error == GroupCode.NONE && wasSlow ? this::fetchOffsets : this::work);
        });
  }

  private void later(Runnable step) {
    caller.process().afterMillis(caller.random().between(1L, PAUSE_MILLIS_MAX), step);
  }

  /** A failed call becomes NOT_COORDINATOR, as on the real port. */
  private void send(KafkaGroupRequest request, Consumer<KafkaGroupResponse> answered) {
    call(
        CALL_MILLIS + (request.hasJoin() || request.hasSync() ? TIMEOUT_MILLIS : 0),
        (stub, out) -> stub.kafkaGroup(request, out),
        answered,
        () -> answered.accept(GroupCode.NOT_COORDINATOR.response()));
  }

  private <R> void call(
      long millis,
      BiConsumer<CoordinatorServiceGrpc.CoordinatorServiceStub, StreamObserver<R>> invoke,
      Consumer<R> answered,
      Runnable failed) {
    if (caller.world().isStopping()) {
      return;
    }
    int broker = caller.broker();
    while (!healthy.isEmpty() && !healthy.contains(broker)) {
      caller.failed(broker);
      broker = caller.broker();
    }
    ManagedChannel channel =
        channels.computeIfAbsent(
            broker, id -> SimKafkaGroups.connect(network, caller.process(), id));
    channel.resetConnectBackoff();

    isWaiting = true;
    invoke.accept(
        CoordinatorServiceGrpc.newStub(channel).withDeadline(caller.deadlineAfter(millis)),
        new Answer<>(broker, answered, failed));
  }

  private final class Answer<R> implements StreamObserver<R> {
    private final int broker;
    private final Consumer<R> answered;
    private final Runnable failed;
    private @Nullable R response;

    Answer(int broker, Consumer<R> answered, Runnable failed) {
      this.broker = broker;
      this.answered = answered;
      this.failed = failed;
    }

    @Override
    public void onNext(R received) {
      response = received;
    }

    @Override
    public void onError(Throwable error) {
      caller
          .world()
          .responseChecks()
          .check(caller.where("KafkaGroup", broker), CallError.ofCall(error, true), true);
      caller.failed(broker);
      onCompleted();
    }

    @Override
    public void onCompleted() {
      isWaiting = false;
      if (response == null) {
        failed.run();
      } else {
        answered.accept(response);
      }
    }
  }
}
