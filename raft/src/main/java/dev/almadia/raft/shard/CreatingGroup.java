// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.LogMark;
import dev.almadia.raft.core.Message;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A new Raft group whose creation is not durable yet. It sends nothing, because a crash would erase
 * its promises. Messages to it wait in a bounded queue. Shard thread only.
 */
final class CreatingGroup implements RoundOwner {
  /** A few elections' worth. */
  private static final int MESSAGES_MAX = 64;

  private final RaftShard shard;
  private final ShardMailbox mailbox;
  private final GroupSpec spec;
  private final ArrayDeque<Message> waiting = new ArrayDeque<>();
  private boolean synced;
  private boolean closed;

  CreatingGroup(RaftShard shard, ShardMailbox mailbox, GroupSpec spec) {
    this.shard = shard;
    this.mailbox = mailbox;
    this.spec = spec;
    this.synced = spec.synced();
  }

  GroupSpec spec() {
    return spec;
  }

  boolean synced() {
    return synced;
  }

  void setSynced(boolean synced) {
    this.synced = synced;
  }

  void receive(Message message) {
    if (waiting.size() < MESSAGES_MAX) {
      waiting.addLast(message);
    } else {
      mailbox.release(message);
    }
  }

  /** The queued messages; the caller must release them. */
  ArrayDeque<Message> waiting() {
    return waiting;
  }

  void close() {
    closed = true;
    waiting.forEach(mailbox::release);
    waiting.clear();
  }

  @Override
  public long groupId() {
    return spec.groupId();
  }

  @Override
  public long commitIndex() {
    return 0;
  }

  @Override
  public void persisted(@Nullable LogMark mark, List<Message> released) {
    if (!closed) {
      shard.activate(this);
    }
  }
}
