// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.ForcedNote;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.ImageDiff.Change;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.LeaderTable.Leader;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.ClusterEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Compares two snapshots of the cluster and describes each difference as a one-line event. Changes
 * that were undone in between are missed. Operations are not, because the metadata keeps them for a
 * while. Pure.
 */
public final class ClusterEvents {
  private final ClusterSnapshot before;
  private final ClusterSnapshot after;
  private final MetadataImage old;
  private final MetadataImage now;
  private final List<ClusterEvent> events = new ArrayList<>();

  private ClusterEvents(ClusterSnapshot before, ClusterSnapshot after) {
    this.before = before;
    this.after = after;
    this.old = before.image();
    this.now = after.image();
  }

  /** Events without a time; brokers first, then what they led and held. */
  public static List<ClusterEvent> between(ClusterSnapshot before, ClusterSnapshot after) {
    ClusterEvents news = new ClusterEvents(before, after);
    news.links();
    if (news.old.revision() != news.now.revision()) {
      news.brokers();
      news.operations();
      news.topics();
      news.settings();
    }
    news.leaders();
    return news.events;
  }

  /** One line for each broker and running operation. */
  public static List<ClusterEvent> present(ClusterSnapshot snapshot) {
    ClusterEvents news = new ClusterEvents(snapshot, snapshot);
    for (BrokerImage broker : snapshot.image().brokers().values()) {
      boolean isUp = snapshot.connected().contains(broker.brokerId());
      String zone = broker.zone().isEmpty() ? "" : ", zone " + broker.zone();
      news.add(
          "BROKER_PRESENT",
          name(broker),
          "broker "
              + broker.brokerId()
              + " at "
              + broker.endpoint()
              + " is "
              + (isUp ? broker.stateName() : "unreachable")
              + zone);
    }
    for (OperationImage operation : snapshot.image().runningOperations()) {
      news.add("OPERATION_PRESENT", operation.name(), title(operation) + " is running");
    }
    return news.events;
  }

  private void links() {
    for (BrokerImage broker : now.brokers().values()) {
      int id = broker.brokerId();
      boolean isUp = after.connected().contains(id);
      if (old.brokers().containsKey(id) && isUp != before.connected().contains(id)) {
        String text = isUp ? " is connected again" : " cannot be reached";
        event(isUp ? "BROKER_UP" : "BROKER_DOWN", name(broker), "broker " + id + text, 0);
      }
    }
  }

  private void brokers() {
    for (BrokerImage broker : now.brokers().values()) {
      BrokerImage known = old.brokers().get(broker.brokerId());
      String who = "broker " + broker.brokerId();
      if (known == null) {
        add("BROKER_JOINED", name(broker), who + " at " + broker.endpoint() + " has joined");
      } else if (!known.incarnation().equals(broker.incarnation())) {
        add("BROKER_DISK_REPLACED", name(broker), who + " came back with another disk");
      } else if (known.state() != broker.state()) {
        add(
            "BROKER_" + broker.stateName().toUpperCase(Locale.ROOT),
            name(broker),
            who + " is " + broker.stateName() + "; it was " + known.stateName());
      }
    }
    for (BrokerImage broker : old.brokers().values()) {
      if (!now.brokers().containsKey(broker.brokerId())) {
        add("BROKER_REMOVED", name(broker), "broker " + broker.brokerId() + " was removed");
      }
    }
  }

  private void operations() {
    for (OperationImage operation : now.operations().values()) {
      OperationImage known = old.operations().get(operation.id());
      if (known == null && operation.id() > old.revision()) {
        String by = operation.requestedBy().isEmpty() ? "" : " by " + operation.requestedBy();
        add("OPERATION_BEGUN", operation.name(), title(operation) + " has begun" + by);
      }
      boolean wasRunning = known == null ? operation.id() > old.revision() : known.isRunning();
      if (wasRunning && !operation.isRunning()) {
        String how =
            switch (operation.state()) {
              case OPERATION_STATE_DONE -> "done";
              case OPERATION_STATE_CANCELLED -> "cancelled";
              case OPERATION_STATE_FAILED -> "failed";
              case OPERATION_STATE_RUNNING, OPERATION_STATE_UNSPECIFIED, UNRECOGNIZED -> "over";
            };
        String why = operation.message().equals(how) ? "" : ": " + operation.message();
        add("OPERATION_ENDED", operation.name(), title(operation) + " is " + how + why);
      }
    }
  }

  private void topics() {
    List<Change<TopicImage>> changes = ImageDiff.between(old, now).topics();
    for (Change<TopicImage> change : changes) {
      TopicImage known = change.before();
      TopicImage topic = change.after();
      if (topic == null) {
        continue;
      }
      String resource = "topics/" + topic.name();
      if (known == null || known.topicId() != topic.topicId()) {
        String what =
            Quantities.count(topic.partitions().size(), "partition")
                + ", replication factor "
                + topic.replicationFactor();
        add("TOPIC_CREATED", resource, "topic '" + topic.name() + "' was created: " + what);
      } else if (known.changeRevision() != topic.changeRevision()) {
        changed(known, topic);
      }
    }
    for (Change<TopicImage> change : changes) {
      TopicImage topic = change.before();
      if (topic != null && change.after() == null) {
        add("TOPIC_DELETED", "topics/" + topic.name(), "topic '" + topic.name() + "' was deleted");
      }
    }
  }

  private void changed(TopicImage known, TopicImage topic) {
    if (known.revision() != topic.revision()) {
      String how =
          known.growthCount() == topic.growthCount()
              ? "was changed"
              : "grew from "
                  + known.partitions().size()
                  + " to "
                  + topic.partitions().size()
                  + " partitions";
      add("TOPIC_CHANGED", "topics/" + topic.name(), "topic '" + topic.name() + "' " + how);
    }
    for (PartitionImage was : known.partitions()) {
      PartitionImage partition = topic.partitions().get(was.partition());
      String resource = new PartitionOfTopic(topic, partition).resource();
      if (was.targetRevision() != partition.targetRevision()) {
        add(
            "REPLICAS_MOVING",
            resource,
            "replicas go from " + was.replicas() + " to " + partition.replicas());
      }
      boolean wasMoving = !was.isSettled() || was.targetRevision() != partition.targetRevision();
      if (wasMoving && partition.isSettled()) {
        add("REPLICAS_MOVED", resource, "replicas are on brokers " + partition.replicas());
      }
    }
  }

  private void settings() {
    List<Integer> voters = now.metadataGroup().voterBrokers();
    if (!voters.equals(old.metadataGroup().voterBrokers())) {
      add("METADATA_VOTERS_CHANGED", "metadata", "brokers " + voters + " are to vote on metadata");
    }
    if (old.leaderBalancing() != now.leaderBalancing()) {
      boolean isOn = now.leaderBalancing();
      add(
          isOn ? "BALANCING_RESUMED" : "BALANCING_PAUSED",
          "cluster",
          "leaders are " + (isOn ? "" : "not ") + "moved to their preferred brokers");
    }
    for (ForcedNote note : now.forced()) {
      if (note.index() > old.revision()) {
        PartitionOfTopic placed = now.partitionOf(note.raftGroupId());
        add("FORCED", placed == null ? "cluster" : placed.resource(), note.message());
      }
    }
  }

  private void leaders() {
    leader(MetadataImage.METADATA_GROUP, () -> "metadata");
    for (PartitionOfTopic placed : now.partitionsByRaftGroup().values()) {
      leader(placed.partition().raftGroupId(), placed::resource);
    }
  }

  private void leader(long raftGroupId, Supplier<String> name) {
    Leader was = before.leaders().get(raftGroupId);
    Leader is = after.leaders().get(raftGroupId);
    if (is == null || is.equals(was)) {
      return;
    }
    String resource = name.get();
    int from = was == null ? LeaderTable.NONE.brokerId() : was.brokerId();
    if (is.brokerId() == 0) {
      if (from != 0) {
        event("LEADER_LOST", resource, "broker " + from + " no longer leads, term " + is.term(), 0);
      }
      return;
    }
    String before = from == 0 || from == is.brokerId() ? "" : "; broker " + from + " led before";
    event(
        "LEADER_CHANGED",
        resource,
        "broker " + is.brokerId() + " leads, term " + is.term() + before,
        0);
  }

  private static String name(BrokerImage broker) {
    return "brokers/" + broker.brokerId();
  }

  private static String title(OperationImage operation) {
    return operation.kind().apiName() + " of " + operation.resource();
  }

  private void add(String type, String resource, String text) {
    event(type, resource, text, now.revision());
  }

  private void event(String type, String resource, String text, long revision) {
    events.add(
        ClusterEvent.newBuilder()
            .setType(type)
            .setResource(resource)
            .setText(text.replaceAll("\\p{Cntrl}+", " "))
            .setRevision(revision)
            .build());
  }
}
