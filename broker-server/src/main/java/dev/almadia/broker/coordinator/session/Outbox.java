// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.raft.core.Invariant;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Queues a session's control messages until the transport takes them. Records are sent only while
 * this queue is empty. So for a client that does not read, it holds only messages about partitions
 * that the client knows and responses to its requests. One thread at a time.
 */
final class Outbox {
  private record Waiting(long sessionId, OpaqueConsumeResponse message) {}

  private final ServerCallStreamObserver<OpaqueConsumeResponse> out;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long waitingBytes;
  private boolean ended;

  Outbox(ServerCallStreamObserver<OpaqueConsumeResponse> out) {
    this.out = out;
  }

  /** Sends or queues a message about the whole session. */
  void send(OpaqueConsumeResponse message) {
    send(0, message);
  }

  /** Sends or queues a message about one partition. */
  void send(long sessionId, OpaqueConsumeResponse message) {
    if (ended) {
      return;
    }
    waiting.add(new Waiting(sessionId, message));
    waitingBytes += message.getSerializedSize();
    flush();
  }

  /** Copies a message to the transport. The caller has just found the outbox open. */
  void sendNow(OpaqueConsumeResponse message) {
    Invariant.check(waiting.isEmpty(), "records overtake {} messages", waiting.size());
    Answers.quietly(() -> out.onNext(message));
  }

  /** Sends queued messages while the transport is ready. */
  void flush() {
    while (!waiting.isEmpty() && out.isReady()) {
      push();
    }
  }

  private void push() {
    OpaqueConsumeResponse message = waiting.remove().message();
    waitingBytes -= message.getSerializedSize();
    Answers.quietly(() -> out.onNext(message));
  }

  /** Whether a message would be sent at once. */
  boolean isOpen() {
    return !ended && waiting.isEmpty() && out.isReady();
  }

  long waitingBytes() {
    return waitingBytes;
  }

  /** Whether the partition's {@code assigned} message is still queued. */
  boolean isAssignmentQueued(long sessionId) {
    return waiting.stream()
        .anyMatch(one -> one.sessionId() == sessionId && one.message().hasAssigned());
  }

  /** Drops all queued messages about a partition. */
  void discard(long sessionId) {
    waiting.removeIf(one -> one.sessionId() == sessionId);
    waitingBytes = waiting.stream().mapToLong(one -> one.message().getSerializedSize()).sum();
  }

  /** Hands the few queued messages to the transport, ready or not, and ends the stream. */
  void complete() {
    while (!waiting.isEmpty()) {
      push();
    }
    ended = true;
    Answers.quietly(out::onCompleted);
  }

  /** Ends the stream with a status. Queued messages are lost, as on a broken stream. */
  void fail(Throwable status) {
    close();
    Answers.quietly(() -> out.onError(status));
  }

  /** Drops queued and future messages. */
  void close() {
    ended = true;
    waiting.clear();
    waitingBytes = 0;
  }
}
