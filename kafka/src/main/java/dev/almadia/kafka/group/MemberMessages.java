// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaJoin;
import dev.almadia.internal.v1.KafkaLeave;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.KafkaProtocol;
import dev.almadia.internal.v1.KafkaSync;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Converts JoinGroup, SyncGroup, Heartbeat and LeaveGroup of all versions to the coordinator's
 * messages and back. Stateless.
 */
final class MemberMessages {
  /** The id of a topic that did not exist when a classic leader assigned it. */
  static final long MISSING_TOPIC_ID = -1;

  private static final int JOIN_REQUIRES_ID = 4;
  private static final int JOIN_HAS_NULL_PROTOCOL = 7;
  private static final int JOIN_SKIPS_ASSIGNMENT = 9;
  private static final int SYNC_NAMES_PROTOCOL = 5;
  private static final int LEAVE_HAS_MEMBERS = 3;

  /** With a UUID, a member id stays within the 200 characters of the gRPC API. */
  private static final int ID_PREFIX_CHARS_MAX = 160;

  private MemberMessages() {}

  /**
   * The client that joins.
   *
   * @param unique ends its member id if it has none yet
   */
  record Client(String id, String host, UUID unique) {}

  /** A request of a member, without its API. */
  static KafkaGroupRequest.Builder from(
      String group, int generation, String memberId, @Nullable String instanceId) {
    return KafkaGroupRequest.newBuilder()
        .setGroup(group)
        .setGeneration(generation)
        .setSender(identity(memberId, instanceId));
  }

  private static KafkaIdentity identity(String memberId, @Nullable String instanceId) {
    KafkaIdentity.Builder identity = KafkaIdentity.newBuilder().setMemberId(memberId);
    return (instanceId == null ? identity : identity.setInstanceId(instanceId)).build();
  }

  static @Nullable String instanceIdOf(KafkaIdentity identity) {
    return identity.hasInstanceId() ? identity.getInstanceId() : null;
  }

  /** The metadata of the selected protocol. */
  static byte[] metadataOf(KafkaMemberRecord member) {
    return member.getProtocols(0).getMetadata().toByteArray();
  }

  static KafkaGroupRequest join(JoinGroupRequestData request, int version, Client client) {
    String memberId =
        request.memberId().isEmpty() ? newMemberId(request, client) : request.memberId();
    KafkaMemberRecord.Builder member =
        KafkaMemberRecord.newBuilder()
            .setIdentity(identity(memberId, request.groupInstanceId()))
            .setClientId(client.id())
            .setClientHost(client.host())
            .setSessionTimeoutMs(request.sessionTimeoutMs())
            .setRebalanceTimeoutMs(
                version == 0 ? request.sessionTimeoutMs() : request.rebalanceTimeoutMs());
    var bytes = new ConsumerBytes();
    boolean isConsumer = request.protocolType().equals(KafkaGroup.CONSUMER);
    for (var protocol : request.protocols()) {
      member.addProtocols(
          KafkaProtocol.newBuilder()
              .setName(protocol.name())
              .setMetadata(ByteString.copyFrom(protocol.metadata()))
              .addAllTopics(isConsumer ? bytes.topicsOf(protocol.metadata()) : List.of()));
    }
    return from(request.groupId(), -1, request.memberId(), request.groupInstanceId())
        .setJoin(
            KafkaJoin.newBuilder()
                .setProtocolType(request.protocolType())
                .setMember(member)
                .addAllOwned(
                    isConsumer && member.getProtocolsCount() > 0
                        ? new ConsumerBytes()
                            .ownedOf(member.getProtocols(0).getMetadata().toByteArray())
                        : List.of())
                .setCanRejoinWithId(version >= JOIN_REQUIRES_ID)
                .setCanSkipAssignment(version >= JOIN_SKIPS_ASSIGNMENT))
        .build();
  }

  /** The id is printable ASCII, so that operators can type it. */
  private static String newMemberId(JoinGroupRequestData request, Client client) {
    String name = Objects.requireNonNullElse(request.groupInstanceId(), client.id());
    return name.substring(0, Math.min(name.length(), ID_PREFIX_CHARS_MAX))
            .replaceAll("\\P{Print}", "_")
        + "-"
        + client.unique();
  }

  static JoinGroupResponseData joined(KafkaGroupResponse response, int version) {
    var data =
        new JoinGroupResponseData()
            .setErrorCode((short) response.getError())
            .setMemberId(response.getMemberId());
    if (!response.hasGroup()) {
      return data.setProtocolName(version >= JOIN_HAS_NULL_PROTOCOL ? null : "");
    }
    KafkaGroupRecord group = response.getGroup();
    for (KafkaMemberRecord member : group.getMembersList()) {
      data.members()
          .add(
              new JoinGroupResponseMember()
                  .setMemberId(member.getIdentity().getMemberId())
                  .setGroupInstanceId(instanceIdOf(member.getIdentity()))
                  .setMetadata(metadataOf(member)));
    }
    return data.setGenerationId(group.getGeneration())
        .setProtocolType(group.getProtocolType())
        .setProtocolName(group.getProtocol())
        .setLeader(group.getLeaderId())
        .setSkipAssignment(response.getSkipAssignment());
  }

  /** Marks each assigned topic that does not exist with {@link #MISSING_TOPIC_ID}. */
  static KafkaGroupRequest sync(
      SyncGroupRequestData request, int version, Predicate<String> exists) {
    KafkaSync.Builder sync = KafkaSync.newBuilder();
    if (version >= SYNC_NAMES_PROTOCOL) {
      if (request.protocolType() == null || request.protocolName() == null) {
        throw Errors.INCONSISTENT_GROUP_PROTOCOL.exception();
      }
      sync.setProtocolType(request.protocolType()).setProtocol(request.protocolName());
    }
    var bytes = new ConsumerBytes();
    for (var one : request.assignments()) {
      var assignment = KafkaAssignment.newBuilder().setData(ByteString.copyFrom(one.assignment()));
      for (KafkaPartitions topic : bytes.partitionsOf(one.assignment())) {
        assignment.addTopics(
            exists.test(topic.getTopic())
                ? topic
                : topic.toBuilder().setTopicId(MISSING_TOPIC_ID).build());
      }
      sync.putAssignments(one.memberId(), assignment.build());
    }
    return from(
            request.groupId(),
            request.generationId(),
            request.memberId(),
            request.groupInstanceId())
        .setSync(sync)
        .build();
  }

  static SyncGroupResponseData synced(KafkaGroupResponse response) {
    var data =
        new SyncGroupResponseData()
            .setErrorCode((short) response.getError())
            .setAssignment(
                response.getGroup().getIsConsumer()
                    ? ConsumerBytes.dataOf(response.getAssignment())
                    : response.getAssignment().getData().toByteArray());
    return response.hasGroup()
        ? data.setProtocolType(response.getGroup().getProtocolType())
            .setProtocolName(response.getGroup().getProtocol())
        : data;
  }

  static KafkaGroupRequest heartbeat(HeartbeatRequestData request) {
    return from(
            request.groupId(),
            request.generationId(),
            request.memberId(),
            request.groupInstanceId())
        .setHeartbeat(true)
        .build();
  }

  static KafkaGroupRequest leave(LeaveGroupRequestData request, int version) {
    KafkaLeave.Builder leave = KafkaLeave.newBuilder();
    if (version < LEAVE_HAS_MEMBERS) {
      leave.addMembers(identity(request.memberId(), null));
    }
    request
        .members()
        .forEach(member -> leave.addMembers(identity(member.memberId(), member.groupInstanceId())));
    return KafkaGroupRequest.newBuilder().setGroup(request.groupId()).setLeave(leave).build();
  }

  static LeaveGroupResponseData left(
      LeaveGroupRequestData request, KafkaGroupResponse response, int version) {
    var data = new LeaveGroupResponseData();
    if (response.getError() != 0 || version < LEAVE_HAS_MEMBERS) {
      return data.setErrorCode(errorAt(response, 0));
    }
    for (var member : request.members()) {
      data.members()
          .add(
              new MemberResponse()
                  .setMemberId(member.memberId())
                  .setGroupInstanceId(member.groupInstanceId())
                  .setErrorCode(errorAt(response, data.members().size())));
    }
    return data;
  }

  /** The error of one member or offset of the request. */
  static short errorAt(KafkaGroupResponse response, int item) {
    return (short) (response.getError() != 0 ? response.getError() : response.getItemErrors(item));
  }
}
