// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.AccessControl.Origin;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.StoredCaller;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueServiceGrpc;
import java.util.List;

/**
 * Checks the rights on what a queue group names, and a request does not. Any thread.
 *
 * <p>A group's <em>writer</em> is the last caller that connected its topics to its dead-letter
 * topic. Each dead letter needs the writer's present rights, but not its credentials.
 */
record QueueRights(BrokerContext broker) {

  private static final Origin DEAD_LETTER = new Origin(null, "queue/WriteDeadLetter");

  /** The broker with a client's identity, for a change that the Kafka port has allowed. */
  static Caller brokerFor(Caller client) {
    return client.kind() == Caller.Kind.ANONYMOUS
        ? Caller.SYSTEM
        : withKind(Caller.Kind.SYSTEM, client);
  }

  /** The client behind a change; anonymous if there is none. */
  Caller clientOf(Caller caller) {
    if (caller.principal().equals(Caller.SYSTEM.principal())) {
      return Caller.ANONYMOUS;
    }
    // Rights are the same for all kinds of credentials.
    return caller.kind() == Caller.Kind.SYSTEM ? withKind(Caller.Kind.JWT, caller) : caller;
  }

  private static Caller withKind(Caller.Kind kind, Caller caller) {
    return new Caller(
        kind,
        caller.principal(),
        caller.groups(),
        "",
        Caller.NEVER,
        caller.subject(),
        caller.host(),
        "");
  }

  /** Makes the caller the group's writer, or throws if it lacks a right. */
  void takeOver(StoredQueueGroup.Builder group, Caller caller, Origin origin) {
    String target = group.getConfig().getDeadLetterTopic();
    List<String> topics = group.getQueuesList().stream().map(StoredQueue::getTopic).toList();
    if (!target.isEmpty()) {
      check(caller, PERMISSION_TOPIC_WRITE, target, origin).require();
      topics.forEach(topic -> check(caller, PERMISSION_TOPIC_READ, topic, origin).require());
    }
    Caller client = clientOf(caller);
    if (target.isEmpty() || client.kind() == Caller.Kind.ANONYMOUS) {
      group.clearDeadLetterWriter();
    } else if (caller.kind() != Caller.Kind.SYSTEM
        || topics.stream()
            .allMatch(topic -> broker.access().allows(client, PERMISSION_TOPIC_READ, topic))) {
      // A share consumer that reads only some topics would stop the dead letters of the others.
      group.setDeadLetterWriter(
          StoredCaller.newBuilder()
              .setPrincipal(client.principal())
              .setListedAdmin(broker.access().isListedAdmin(client))
              .addAllGroupPrincipals(client.groups())
              .setSubject(client.subject())
              .setHost(client.host()));
    }
  }

  /** Checks that the writer may copy the queue's records to the dead-letter topic. */
  Decision<Ok> checkDeadLetter(QueueImage queue) {
    if (!queue.group().hasDeadLetterWriter()) {
      return Decision.ok();
    }
    StoredCaller stored = queue.group().getDeadLetterWriter();
    Caller writer =
        new Caller(
            Caller.Kind.JWT,
            stored.getPrincipal(),
            stored.getGroupPrincipalsList(),
            "",
            Caller.NEVER,
            stored.getSubject(),
            stored.getHost(),
            "");
    AccessControl access = broker.access();
    return access
        .check(writer, PERMISSION_TOPIC_WRITE, queue.config().getDeadLetterTopic(), DEAD_LETTER)
        .then(ok -> access.check(writer, PERMISSION_TOPIC_READ, queue.topic().name(), DEAD_LETTER));
  }

  /** Throws unless the caller may still redrive a group's letters, and read these topics. */
  void requireRedrive(CallContext call, LetterStore.Log log, List<String> topics) {
    AccessControl access = broker.access();
    Caller caller = call.caller();
    Origin origin = call.origin(QueueServiceGrpc.getRedriveDeadLettersMethod());
    CallRights.check(call.context()).require();
    topics.forEach(topic -> check(caller, PERMISSION_TOPIC_READ, topic, origin).require());
    // The queue group's own marks need no grant. A deny still wins.
    String marks = log.reader();
    if (!marks.equals(RedriveGroups.readerOf(log.group()))
        || broker
            .image()
            .access()
            .aclsFor(caller)
            .denies(Actions.of(PERMISSION_GROUP_USE), marks)) {
      access.check(caller, PERMISSION_GROUP_USE, marks, origin).require();
    }
  }

  /** Checks that the caller of a redrive may still produce copies to a topic. */
  Decision<Ok> checkRepublish(CallContext call, String topic) {
    Origin origin = call.origin(QueueServiceGrpc.getRedriveDeadLettersMethod());
    return CallRights.check(call.context())
        .then(ok -> check(call.caller(), PERMISSION_TOPIC_WRITE, topic, origin));
  }

  Decision<Ok> check(Caller caller, Permission permission, String topic, Origin origin) {
    String shown = broker.access().visibleTo(caller).seesTopic(topic) ? topic : TopicNames.HIDDEN;
    return broker.access().check(caller, permission, topic, shown, origin);
  }

  /** Whether the caller may give all of a topic's open records and queues to one principal. */
  boolean manages(Caller caller, String topic) {
    return broker.access().allows(caller, Permission.PERMISSION_TOPIC_MANAGE, topic);
  }
}
