// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.link.GroupMessage;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerLinks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects a shard's outgoing messages during a turn and sends one frame per peer and lane at its
 * end. Shard thread only.
 *
 * <p>Messages that the link refuses are lost. Leadership announcements, at most one per group, stay
 * until the link accepts them or the peer disconnects. The shard repeats them on reconnection and
 * every few seconds.
 */
final class Outboxes {
  /** A frame of votes or beats stays far below what transports refuse. */
  private static final int CONTROL_MESSAGES_MAX = 8192;

  /** Frames of about this size are the cheapest per byte; a larger one delays what follows. */
  private static final long DATA_BYTES_MAX = 1024 * 1024;

  /** A message of this size delays later ones at both sender and receiver. */
  private static final long LARGE_BYTES = 256 * 1024;

  /** For one peer. */
  private static final class Outbox {
    final List<GroupMessage> control = new ArrayList<>();
    final List<GroupMessage> data = new ArrayList<>();
    final Map<Long, GroupMessage> held = new LinkedHashMap<>();
    final Map<Long, Leadership> leaderships = new LinkedHashMap<>();
    boolean connected;
  }

  private final PeerLinks links;
  private final Map<Integer, Outbox> boxes = new TreeMap<>();
  private long droppedMessages;
  private long sentFrames;

  Outboxes(PeerLinks links) {
    this.links = links;
  }

  void add(long groupId, Message message) {
    Outbox box = box(ReplicaId.broker(message.to()));
    if (!box.held.isEmpty() && isAnswer(box.held.get(groupId))) {
      // It says less than this one, and would come after it.
      box.held.remove(groupId);
    }
    (ShardMailbox.isData(message) ? box.data : box.control).add(new GroupMessage(groupId, message));
  }

  private static boolean isAnswer(@Nullable GroupMessage held) {
    return held != null && held.message().kind() == Message.Kind.HEARTBEAT_RESPONSE;
  }

  /**
   * Holds a non-urgent heartbeat or heartbeat response until the shard's common heartbeat tick.
   * Each Raft group times its heartbeats from its own election, so sending them at once would cost
   * a frame per tick. Held heartbeats cost one frame per interval and are just as regular. A newer
   * one replaces the one held for its Raft group.
   *
   * @param to the receiver; the message itself is usually an old, reused object and is not read
   */
  void hold(long groupId, int to, Message message) {
    Outbox box = box(ReplicaId.broker(to));
    GroupMessage before = box.held.put(groupId, new GroupMessage(groupId, message));
    if (before != null && before.message().to() != to) {
      // Two lives of the group on one broker, one of them on its way out.
      box.control.add(before);
    }
  }

  /** The group stops here: it no longer claims to be there. */
  void forget(long groupId) {
    boxes.values().forEach(box -> box.held.remove(groupId));
  }

  /** The common beat: what was held leaves with this turn. */
  void releaseBeats() {
    for (Outbox box : boxes.values()) {
      box.control.addAll(box.held.values());
      box.held.clear();
    }
  }

  /** Tells all peers that are there. */
  void announce(Leadership leadership) {
    for (Outbox box : boxes.values()) {
      if (box.connected) {
        box.leaderships.put(leadership.groupId(), leadership);
      }
    }
  }

  /** Tells one peer, which just came. */
  void connected(int brokerId, List<Leadership> ownLeaderships) {
    Outbox box = box(brokerId);
    box.connected = true;
    box.leaderships.clear();
    for (Leadership leadership : ownLeaderships) {
      box.leaderships.put(leadership.groupId(), leadership);
    }
  }

  void disconnected(int brokerId) {
    Outbox box = box(brokerId);
    box.connected = false;
    box.leaderships.clear();
  }

  private Outbox box(int brokerId) {
    return boxes.computeIfAbsent(brokerId, id -> new Outbox());
  }

  /** Sends everything; returns the number of frames that the links took. */
  int flush() {
    long before = sentFrames;
    boxes.forEach((brokerId, box) -> {
      if (!box.control.isEmpty() || !box.leaderships.isEmpty()) {
        flushControl(brokerId, box);
      }
      if (!box.data.isEmpty()) {
        flushData(brokerId, box.data);
      }
    });
    return (int) (sentFrames - before);
  }

  private void flushControl(int brokerId, Outbox box) {
    for (int from = 0; from < box.control.size(); from += CONTROL_MESSAGES_MAX) {
      int to = Math.min(from + CONTROL_MESSAGES_MAX, box.control.size());
      boolean isLast = to == box.control.size();
      boolean withNews = isLast && box.leaderships.size() <= CONTROL_MESSAGES_MAX;
      PeerBatch batch =
          new PeerBatch(
              List.copyOf(box.control.subList(from, to)),
              withNews ? List.copyOf(box.leaderships.values()) : List.of());
      if (send(brokerId, Lane.CONTROL, batch) && withNews) {
        box.leaderships.clear();
      }
    }
    box.control.clear();
    flushLeaderships(brokerId, box);
  }

  private void flushLeaderships(int brokerId, Outbox box) {
    while (!box.leaderships.isEmpty()) {
      List<Leadership> page =
          box.leaderships.values().stream().limit(CONTROL_MESSAGES_MAX).toList();
      if (!send(brokerId, Lane.CONTROL, new PeerBatch(List.of(), page))) {
        return;
      }
      page.forEach(leadership -> box.leaderships.remove(leadership.groupId()));
    }
  }

  /**
   * Groups with a large message leave last: the order of groups is free, that of a group's messages
   * is not.
   */
  private static List<GroupMessage> smallFirst(List<GroupMessage> data) {
    Set<Long> large = new HashSet<>();
    for (GroupMessage message : data) {
      if (ShardMailbox.costBytes(message.message()) >= LARGE_BYTES) {
        large.add(message.groupId());
      }
    }
    if (large.isEmpty()) {
      return data;
    }
    List<GroupMessage> ordered = new ArrayList<>(data.size());
    data.stream().filter(message -> !large.contains(message.groupId())).forEach(ordered::add);
    data.stream().filter(message -> large.contains(message.groupId())).forEach(ordered::add);
    return ordered;
  }

  private void flushData(int brokerId, List<GroupMessage> gathered) {
    List<GroupMessage> data = smallFirst(gathered);
    int from = 0;
    long bytes = 0;
    for (int at = 0; at < data.size(); at++) {
      long cost = ShardMailbox.costBytes(data.get(at).message());
      if (at > from && bytes + cost > DATA_BYTES_MAX) {
        sendData(brokerId, data.subList(from, at));
        from = at;
        bytes = 0;
      }
      bytes += cost;
    }
    sendData(brokerId, data.subList(from, data.size()));
    gathered.clear();
  }

  private void sendData(int brokerId, List<GroupMessage> part) {
    boolean sent = send(brokerId, Lane.DATA, new PeerBatch(List.copyOf(part), List.of()));
    assert sent || droppedMessages > 0;
  }

  private boolean send(int brokerId, Lane lane, PeerBatch batch) {
    boolean sent = links.send(brokerId, lane, batch);
    if (sent) {
      sentFrames++;
    } else {
      droppedMessages += batch.messages().size();
    }
    return sent;
  }

  long droppedMessages() {
    return droppedMessages;
  }

  long sentFrames() {
    return sentFrames;
  }
}
