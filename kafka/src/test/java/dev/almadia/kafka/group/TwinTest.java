// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.kafka.group.PublishedCoordinator.GROUP;
import static dev.almadia.kafka.group.PublishedCoordinator.context;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends the same random requests, silences and failovers to our coordinator and to Apache Kafka's.
 * Both must give equal responses at the same step, and describe the group alike. {@code
 * -Dtwin.seeds=N} searches longer.
 *
 * <p>Two differences are intended. Kafka never answers a waiting request that a repeated one
 * displaces; we fail it. Kafka does not store a generation before its assignment, so there is no
 * failover here while ours is ahead.
 */
class TwinTest {
  private static final int STEPS = 400;
  private static final int UUID_CHARS = 36;

  /** Each API with each error code that it returned. */
  private final Set<String> seen = new TreeSet<>();

  @Test
  @Tag("integration")
  void answersLikeKafkasCoordinator() {
    compareAnswers(Integer.getInteger("twin.seeds", 40));
    for (String api : List.of("join", "sync", "heartbeat", "commit", "leave")) {
      assertThat(seen)
          .contains(api + " NONE", api + " UNKNOWN_MEMBER_ID", api + " FENCED_INSTANCE_ID");
    }
    for (String api : List.of("sync", "heartbeat", "commit")) {
      assertThat(seen).contains(api + " ILLEGAL_GENERATION", api + " REBALANCE_IN_PROGRESS");
    }
    assertThat(seen)
        .contains(
            "join MEMBER_ID_REQUIRED",
            "join NOT_COORDINATOR",
            "join INCONSISTENT_GROUP_PROTOCOL",
            "sync INCONSISTENT_GROUP_PROTOCOL");
  }

  @Test
  void answersLikeKafkasCoordinatorForAFewSeeds() {
    compareAnswers(2);
  }

  private void compareAnswers(int seeds) {
    List<String> differences = new ArrayList<>();
    for (int seed = 1; seed <= seeds; seed++) {
      Run run = new Run(seed);
      try {
        run.play();
      } catch (AssertionError | ReflectiveOperationException | RuntimeException e) {
        differences.add("seed " + seed + ": " + e + "\nafter " + run.lastSteps());
      }
    }
    assertThat(differences.stream().limit(3)).isEmpty();
  }

  private record Call(
      String api,
      CompletableFuture<?> theirs,
      CompletableFuture<KafkaGroupResponse> ours,
      Function<KafkaGroupResponse, ?> convert) {}

  private static final class Client {
    String memberId = "";
    String instanceId;
    int generation = -1;
    List<String> protocols = List.of("a");
    String topic = "orders";
    boolean mustJoin = true;
    boolean mustSync;
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
  }

  private final class Run {
    private final Random random;
    private final PublishedCoordinator theirs = new PublishedCoordinator();
    private final OwnCoordinator ours = new OwnCoordinator();
    private final List<Client> clients = new ArrayList<>();
    private final List<Call> open = new ArrayList<>();
    private final List<Call> displaced = new ArrayList<>();
    private final List<Object> steps = new ArrayList<>();
    private long nowMs;

    Run(int seed) {
      random = new Random(seed);
      for (int count = 1 + seed % 5; count > 0; count--) {
        Client client = new Client();
        client.instanceId = oneIn(3) ? "instance-" + random.nextInt(3) : null;
        clients.add(client);
      }
    }

    String lastSteps() {
      return steps.stream()
          .skip(Math.max(0, steps.size() - 8))
          .map(String::valueOf)
          .collect(Collectors.joining("\n"));
    }

    private boolean oneIn(int cases) {
      return random.nextInt(cases) == 0;
    }

    void play() throws ReflectiveOperationException {
      commit(new Client());
      for (int step = 0; step < STEPS; step++) {
        act(clients.get(random.nextInt(clients.size())));
        compare();
        nowMs += 1 + random.nextInt(oneIn(25) ? oneIn(20) ? 400_000 : 12_000 : 300);
        steps.add("time " + nowMs);
        theirs.advanceTo(nowMs);
        ours.advanceTo(nowMs);
        compare();
      }
    }

    /** Mostly follows the protocol, so that groups become stable. */
    private void act(Client client) {
      if (oneIn(4)) {
        surprise(client);
      } else if (!client.last.isDone()) {
        steps.add("a client waits");
      } else if (client.mustJoin) {
        join(client);
      } else if (client.mustSync) {
        sync(client);
      } else if (oneIn(3)) {
        commit(client);
      } else {
        heartbeat(client);
      }
    }

    private void surprise(Client client) {
      switch (random.nextInt(9)) {
        case 0 -> join(client);
        case 1 -> sync(client);
        case 2 -> heartbeat(client);
        case 3 -> commit(oneIn(3) ? new Client() : client);
        case 4 -> leave(client);
        case 5 -> {
          client.memberId = "";
          client.mustJoin = true;
        }
        case 6 -> client.generation -= oneIn(2) ? 1 : 0;
        case 7 -> {
          List<String> names = new ArrayList<>(List.of("a", "b", "c"));
          Collections.shuffle(names, random);
          client.protocols = names.subList(0, oneIn(2) ? 3 : random.nextInt(3));
          client.topic = oneIn(4) ? "refunds" : "orders";
        }
        default -> failOver();
      }
    }

    private void failOver() {
      if (ours.stored().getGeneration() > 0
          && ours.stored().getState() != KafkaGroupState.KAFKA_GROUP_STATE_SYNCING) {
        steps.add("failover");
        theirs.failOver();
        ours.failOver();
      }
    }

    private void join(Client client) {
      int version = random.nextInt(client.instanceId == null ? 1 : 5, 10);
      var request =
          new JoinGroupRequestData()
              .setGroupId(GROUP)
              .setMemberId(client.memberId)
              .setGroupInstanceId(client.instanceId)
              .setProtocolType(oneIn(50) ? "connect" : "consumer")
              .setSessionTimeoutMs(2 * random.nextInt(3_000, 8_000))
              .setRebalanceTimeoutMs(1 + 2 * random.nextInt(oneIn(30) ? 300_000 : 6_000));
      client.protocols.forEach(name ->
          request
              .protocols()
              .add(
                  new JoinGroupRequestProtocol()
                      .setName(name)
                      .setMetadata(ConsumerBytes.subscription(List.of(client.topic, name)))));
      steps.add(request);
      var response = new CompletableFuture<JoinGroupResponseData>();
      theirs.commit(theirs.shard().classicGroupJoin(context(version), request, response, false));
      var sender =
          new MemberMessages.Client(
              PublishedCoordinator.CLIENT_ID,
              InetAddress.getLoopbackAddress().toString(),
              drawnId(response));
      var answer = ours.send(MemberMessages.join(request, version, sender));
      // Kafka's request layer adapts the protocol name to the version.
      open.add(
          new Call(
              "join",
              response.thenApply(data -> new JoinGroupResponse(data, (short) version).data()),
              answer,
              joined -> MemberMessages.joined(joined, version)));
      client.last =
          answer.thenAccept(joined -> {
            client.memberId = joined.getMemberId();
            client.mustSync = joined.hasGroup();
            client.generation = joined.hasGroup() ? joined.getGroup().getGeneration() : -1;
            react(client, joined);
          });
    }

    /** The random part of the member id that Kafka has just made, if it made one. */
    private UUID drawnId(CompletableFuture<JoinGroupResponseData> response) {
      List<String> known = memberIds();
      return Stream.concat(
              theirs.describe().members().stream().map(DescribedGroupMember::memberId),
              Stream.of(response.getNow(new JoinGroupResponseData()).memberId()))
          .filter(id -> !id.isEmpty() && !known.contains(id))
          .map(id -> UUID.fromString(id.substring(id.length() - UUID_CHARS)))
          .findFirst()
          .orElse(new UUID(0, 0));
    }

    private List<String> memberIds() {
      return ours.current().getMembersList().stream()
          .map(member -> member.getIdentity().getMemberId())
          .toList();
    }

    private void react(Client client, KafkaGroupResponse response) {
      GroupCode error = GroupCode.of(response.getError());
      client.mustJoin = error != GroupCode.NONE;
      if (error == GroupCode.UNKNOWN_MEMBER_ID || error == GroupCode.FENCED_INSTANCE_ID) {
        client.memberId = "";
      }
    }

    private void sync(Client client) {
      int version = random.nextInt(4, 6);
      var request =
          new SyncGroupRequestData()
              .setGroupId(GROUP)
              .setMemberId(client.memberId)
              .setGroupInstanceId(client.instanceId)
              .setGenerationId(client.generation);
      if (version == 5) {
        request
            .setProtocolType("consumer")
            .setProtocolName(oneIn(10) ? "b" : ours.current().getProtocol());
      }
      memberIds().stream()
          .filter(id -> !oneIn(10))
          .forEach(id ->
              request
                  .assignments()
                  .add(
                      new SyncGroupRequestAssignment()
                          .setMemberId(id)
                          .setAssignment(new byte[] {(byte) random.nextInt()})));
      steps.add(request);
      var response = new CompletableFuture<SyncGroupResponseData>();
      theirs.commit(theirs.shard().classicGroupSync(context(version), request, response));
      var answer = ours.send(MemberMessages.sync(request, version, topic -> true));
      open.add(new Call("sync", response, answer, MemberMessages::synced));
      client.mustSync = false;
      client.last = answer.thenAccept(synced -> react(client, synced));
    }

    private void heartbeat(Client client) {
      var request =
          new HeartbeatRequestData()
              .setGroupId(GROUP)
              .setMemberId(client.memberId)
              .setGroupInstanceId(client.instanceId)
              .setGenerationId(client.generation);
      steps.add(request);
      react(
          client,
          compareError(
              "heartbeat",
              MemberMessages.heartbeat(request),
              () ->
                  theirs
                      .commit(theirs.shard().classicGroupHeartbeat(context(4), request))
                      .errorCode()));
    }

    private void commit(Client client) {
      int offset = random.nextInt(100);
      var request =
          new OffsetCommitRequestData()
              .setGroupId(GROUP)
              .setMemberId(client.memberId)
              .setGroupInstanceId(client.instanceId)
              .setGenerationIdOrMemberEpoch(client.generation)
              .setTopics(
                  List.of(
                      new OffsetCommitRequestTopic()
                          .setName("orders")
                          .setPartitions(
                              List.of(
                                  new OffsetCommitRequestPartition().setCommittedOffset(offset)))));
      steps.add(request);
      compareError(
          "commit",
          MemberMessages.from(GROUP, client.generation, client.memberId, client.instanceId)
              .setCommit(
                  KafkaOffsets.newBuilder()
                      .addOffsets(KafkaOffset.newBuilder().setTopic("orders").setOffset(offset)))
              .build(),
          () ->
              theirs
                  .commit(theirs.shard().commitOffset(context(9), request))
                  .topics()
                  .get(0)
                  .partitions()
                  .get(0)
                  .errorCode());
    }

    private KafkaGroupResponse compareError(
        String api, KafkaGroupRequest request, Supplier<Short> published) {
      short expected;
      try {
        expected = published.get();
      } catch (ApiException e) {
        expected = Errors.forException(e).code();
      }
      var answer = ours.send(request);
      open.add(
          new Call(
              api,
              CompletableFuture.completedFuture(expected),
              answer,
              response -> (short) response.getError()));
      return answer.getNow(null);
    }

    private void leave(Client client) {
      var request = new LeaveGroupRequestData().setGroupId(GROUP);
      for (Client one : oneIn(5) ? clients : List.of(client)) {
        request
            .members()
            .add(
                new MemberIdentity()
                    .setMemberId(oneIn(5) ? "" : one.memberId)
                    .setGroupInstanceId(oneIn(5) ? null : one.instanceId));
      }
      steps.add(request);
      var response = theirs.commit(theirs.shard().classicGroupLeave(context(5), request));
      response.members().forEach(member -> seen.add("leave " + Errors.forCode(member.errorCode())));
      open.add(
          new Call(
              "leave",
              CompletableFuture.completedFuture(response),
              ours.send(MemberMessages.leave(request, 5)),
              left -> MemberMessages.left(request, left, 5)));
    }

    private void compare() throws ReflectiveOperationException {
      theirs.orderMembers(memberIds());
      assertThat(GroupQueries.ofGeneration(ours.current()).setGroupId(GROUP))
          .isEqualTo(theirs.describe());
      assertThat(ours.offset()).isEqualTo(theirs.offset());
      for (Call call : open) {
        KafkaGroupResponse answer = call.ours().getNow(null);
        if (call.theirs().isDone()) {
          Object converted = answer == null ? "no response" : call.convert().apply(answer);
          assertThat(converted).isEqualTo(call.theirs().join());
          seen.add(call.api() + " " + GroupCode.of(answer.getError()));
        } else if (answer != null) {
          assertThat(GroupCode.of(answer.getError()))
              .isIn(GroupCode.REBALANCE_IN_PROGRESS, GroupCode.UNKNOWN_MEMBER_ID);
          displaced.add(call);
        }
      }
      open.removeIf(call -> call.ours().isDone());
      assertThat(displaced).noneMatch(call -> call.theirs().isDone());
    }
  }

  @Test
  void codesAreKafkas() {
    for (GroupCode code : GroupCode.values()) {
      assertThat(code.number()).isEqualTo(Errors.valueOf(code.name()).code());
    }
  }
}
