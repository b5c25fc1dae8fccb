// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.QueueReceipt;
import dev.almadia.broker.partition.core.transaction.Receipt;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.Permission;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.List;
import java.util.function.Function;

/** Verifies one request message against its rule. It never asks whether a name exists. */
final class RuleCheck {
  /** Replaces the topic of a receipt or handle in an error, if the caller may not see it. */
  private static final String HIDDEN_TOPIC = "(the topic of a receipt or handle)";

  private final BrokerContext broker;
  private final AccessControl access;
  private final Caller caller;
  private final String method;
  private boolean isAnythingNamed;

  private RuleCheck(BrokerContext broker, Caller caller, String method) {
    this.method = method;
    this.broker = broker;
    this.access = broker.access();
    this.caller = caller;
  }

  static Decision<Ok> verify(
      BrokerContext broker, Caller caller, AccessRule rule, Message request, String method) {
    // Kafka has one operation for adding partitions, and another for changing settings.
    boolean grows =
        request instanceof UpdateTopicRequest update && TopicCommands.changesPartitions(update);
    RuleCheck check = new RuleCheck(broker, caller, grows ? Actions.GROW_TOPIC : method);
    Decision<Ok> verdict = firstRefusal(rule.clauses(), clause -> check.verify(clause, request));
    return !verdict.isRefused()
            && request instanceof UpdateQueueGroupRequest queues
            && queues.getRemoveTopicsCount() > 0
        ? new RuleCheck(broker, caller, Actions.DELETE_QUEUES)
            .verifyName(List.of(Permission.PERMISSION_GROUP_MANAGE), queues.getGroup())
        : verdict;
  }

  private Decision<Ok> verify(AccessRule.Clause clause, Message request) {
    List<Permission> needs = clause.needs();
    return switch (clause.kind()) {
      case ANY_PRINCIPAL, BY_SERVICE, FREE -> Decision.ok();
      case ALWAYS -> verifyAny(needs);
      case IF_NOTHING_NAMED -> isAnythingNamed ? Decision.ok() : verifyAny(needs);
      case NAME, OPTIONAL_NAME, NAME_OR_PATTERN ->
          firstRefusal(
              clause.field().valuesIn(request),
              name ->
                  isExempt(clause, (String) name)
                      ? Decision.ok()
                      : verifyName(needs, (String) name));
      case HANDLE ->
          firstRefusal(clause.field().valuesIn(request), bytes -> verifyHandle((ByteString) bytes));
      case RECEIPTS ->
          firstRefusal(
              clause.field().valuesIn(request), bytes -> verifyReceipt(needs, (ByteString) bytes));
    };
  }

  /** A transient producer has a random name, so the right on its topic is enough. */
  private static boolean isExempt(AccessRule.Clause clause, String name) {
    return (clause.kind() == AccessRule.Kind.OPTIONAL_NAME && name.isEmpty())
        || (clause.kind() == AccessRule.Kind.NAME_OR_PATTERN && NamePattern.isPattern(name))
        || (name.startsWith(ProducerClaim.TRANSIENT)
            && clause.needs().contains(Permission.PERMISSION_PRODUCER_USE));
  }

  private Decision<Ok> verifyAny(List<Permission> needs) {
    return needs.stream().anyMatch(need -> access.holdsAny(caller, need, method))
        ? Decision.ok()
        : refuse(needs.get(0), "", "");
  }

  private Decision<Ok> verifyName(List<Permission> needs, String name) {
    return verifyName(needs, name, name);
  }

  private Decision<Ok> verifyName(List<Permission> needs, String name, String shown) {
    isAnythingNamed = true;
    for (Permission need : needs) {
      if (access.holdsFor(caller, need, name, method)) {
        return Decision.ok();
      }
    }
    return refuse(needs.get(0), name, shown);
  }

  private Decision<Ok> refuse(Permission need, String name, String shown) {
    return Decision.refuse(
        access.refusal(caller, Actions.of(need, caller.callOf(method)), name, shown));
  }

  /** The service refuses bytes that are no handle. */
  private Decision<Ok> verifyHandle(ByteString bytes) {
    Decision<TransactionHandle> decoded = bytes.isEmpty() ? null : Handles.decode(bytes);
    if (decoded == null || decoded.isRefused()) {
      return Decision.ok();
    }
    TransactionHandle handle = decoded.value();
    return verifyIfSet(Permission.PERMISSION_GROUP_USE, handle.getGroup())
        .then(ok -> verifyIfSet(Permission.PERMISSION_PRODUCER_USE, handle.getProducerId()))
        .then(ok -> verifyLog(handle))
        .then(ok -> Handles.checkSecret(handle));
  }

  /** Anybody can make up a handle, so it needs the right that its BeginTransaction needs. */
  private Decision<Ok> verifyLog(TransactionHandle handle) {
    List<Permission> write = List.of(Permission.PERMISSION_TOPIC_WRITE);
    long log = TransactionId.of(handle.getId()).log();
    if (!MetadataImage.isCoordinator(log)) {
      return verifyPartition(write, log);
    }
    return handle.getGroup().isEmpty() && handle.getProducerId().isEmpty()
        ? verifyAny(write)
        : Decision.ok();
  }

  private Decision<Ok> verifyIfSet(Permission need, String name) {
    return name.isEmpty() ? Decision.ok() : verifyName(List.of(need), name);
  }

  /** The service refuses bytes that are no receipt, and the receipts of deleted topics. */
  private Decision<Ok> verifyReceipt(List<Permission> needs, ByteString bytes) {
    Decision<Long> written = Receipt.decode(bytes).map(Receipt::partition);
    Decision<Long> partition =
        written.isRefused() ? QueueReceipt.decode(bytes).map(QueueReceipt::partition) : written;
    return partition.isRefused() ? Decision.ok() : verifyPartition(needs, partition.value());
  }

  private Decision<Ok> verifyPartition(List<Permission> needs, long raftGroupId) {
    MetadataImage image = broker.image();
    if (image.isDeleted(raftGroupId)) {
      return Decision.ok();
    }
    MetadataImage.PartitionOfTopic partition = image.partitionOf(raftGroupId);
    if (partition == null) {
      return Decision.refuse(TransactionErrors.unknownLog());
    }
    String topic = partition.topic().name();
    return verifyName(
        needs, topic, access.visibleTo(caller).seesTopic(topic) ? topic : HIDDEN_TOPIC);
  }

  private static <T> Decision<Ok> firstRefusal(List<T> items, Function<T, Decision<Ok>> verify) {
    for (T item : items) {
      Decision<Ok> verdict = verify.apply(item);
      if (verdict.isRefused()) {
        return verdict;
      }
    }
    return Decision.ok();
  }
}
