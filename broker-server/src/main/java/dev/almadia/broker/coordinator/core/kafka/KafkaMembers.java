// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaMemberRecord;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The members of a {@link KafkaGroup}, their leader, and their common protocols. Shard thread only.
 */
final class KafkaMembers {
  /** The map has the oldest member first. */
  private final Map<String, KafkaMember> byId = new LinkedHashMap<>();

  private final Map<String, KafkaMember> byInstanceId = new HashMap<>();

  /** Empty if there are no members. */
  private String leaderId;

  KafkaMembers(KafkaGroupRecord stored) {
    leaderId = stored.getLeaderId();
    stored.getMembersList().forEach(record -> add(new KafkaMember(record)));
  }

  Collection<KafkaMember> all() {
    return Collections.unmodifiableCollection(byId.values());
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  String leaderId() {
    return leaderId;
  }

  boolean isLeader(KafkaMember member) {
    return member.id().equals(leaderId);
  }

  /** Finds a member by the instance id if that is given, and otherwise by the member id. */
  @Nullable KafkaMember find(KafkaIdentity identity) {
    return identity.hasInstanceId()
        ? byInstanceId.get(identity.getInstanceId())
        : byId.get(identity.getMemberId());
  }

  /** The member of an identity that passed {@link #check}. */
  KafkaMember get(KafkaIdentity identity) {
    return Objects.requireNonNull(find(identity));
  }

  /** Checks that the identity is that of a current member. */
  GroupCode check(KafkaIdentity identity) {
    KafkaMember member = find(identity);
    if (member == null) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    return member.id().equals(identity.getMemberId())
        ? GroupCode.NONE
        : GroupCode.FENCED_INSTANCE_ID;
  }

  void add(KafkaMember member) {
    byId.put(member.id(), member);
    if (member.isStatic()) {
      byInstanceId.put(member.record().getIdentity().getInstanceId(), member);
    }
    if (leaderId.isEmpty()) {
      leaderId = member.id();
    }
  }

  /** Removes a member, and answers its waiting requests with the error. */
  void remove(KafkaMember member, GroupCode error) {
    member.dismiss(error);
    byId.remove(member.id());
    byInstanceId.remove(member.record().getIdentity().getInstanceId(), member);
    if (isLeader(member)) {
      leaderId = byId.keySet().stream().findFirst().orElse("");
    }
  }

  /** Removes the matching members. Returns whether there were any. */
  boolean removeIf(Predicate<KafkaMember> isGone, GroupCode error) {
    List<KafkaMember> gone = all().stream().filter(isGone).toList();
    gone.forEach(member -> remove(member, error));
    return !gone.isEmpty();
  }

  /** Fences a static member. Its successor inherits the assignment and the leadership. */
  KafkaMember replace(KafkaMember former, KafkaIdentity identity) {
    KafkaMember successor =
        new KafkaMember(former.record().toBuilder().setIdentity(identity).build());
    if (isLeader(former)) {
      leaderId = successor.id();
    }
    remove(former, GroupCode.FENCED_INSTANCE_ID);
    add(successor);
    return successor;
  }

  /** Makes sure that the leader is a member that has joined. Returns false if none has. */
  boolean electJoinedLeader() {
    List<String> joined =
        all().stream().filter(KafkaMember::hasJoined).map(KafkaMember::id).toList();
    if (!joined.isEmpty() && !joined.contains(leaderId)) {
      leaderId = joined.get(0);
    }
    return !joined.isEmpty();
  }

  /** Returns the member's protocols that all other members support too. */
  Set<String> commonProtocols(KafkaMemberRecord record) {
    Set<String> common = new HashSet<>();
    record.getProtocolsList().forEach(protocol -> common.add(protocol.getName()));
    all().forEach(member -> common.retainAll(new HashSet<>(member.protocolNames())));
    return common;
  }

  /** The common protocol that most members prefer. The name breaks a tie. Needs a member. */
  String electProtocol() {
    Set<String> common = commonProtocols(all().iterator().next().record());
    Map<String, Integer> votes = new TreeMap<>();
    for (KafkaMember member : all()) {
      votes.merge(
          member.protocolNames().stream().filter(common::contains).findFirst().orElseThrow(),
          1,
          Integer::sum);
    }
    return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** The longest rebalance timeout of any member. */
  int rebalanceTimeoutMs() {
    return all().stream()
        .mapToInt(member -> member.record().getRebalanceTimeoutMs())
        .reduce(0, Math::max);
  }

  long bytes() {
    return all().stream().mapToLong(member -> member.record().getSerializedSize()).sum();
  }
}
