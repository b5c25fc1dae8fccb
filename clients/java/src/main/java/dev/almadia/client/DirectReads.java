// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.internal.v1.OpaqueFetchPartitionsResponse;
import dev.almadia.internal.v1.OpaqueFetchedPartition;
import dev.almadia.v1.ConsumeLease;
import dev.almadia.v1.FetchPartitionsRequest;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a member's busy partitions from their leaders, with one call at a time for each leader. It
 * lives as long as one Consume stream. Under the membership's lock.
 *
 * <p>Every partition begins on the stream, whose forwarded records name their leader. The partition
 * is taken over when the next call to that leader starts. From then on, records that the stream
 * still brings are dropped. A response counts only while the member has its lease.
 *
 * <p>Only plain reading happens here. A partition returns to the stream when its buffer is dropped,
 * because a seek follows every drop. That covers a pause, a seek, a failed handler and a
 * revocation. A failed or idle read drops the buffer too, so the stream deals with every error.
 * Only the broker can tell whether the group has missed tombstones, so offsets from which
 * compaction has removed some are read on the stream too.
 */
final class DirectReads {
  /** The brokers' limit for one call. Further partitions stay on the stream. */
  private static final int PARTITIONS_MAX = 1_000;

  private static final long CALL_BYTES_MAX = 2 << 20;
  private static final long READ_BYTES_MAX = 1 << 20;
  private static final int WAIT_MS = 500;

  /** The wait of a call that leaves out a full partition, which may have room again soon. */
  private static final int SHORT_WAIT_MS = 20;

  /** A partition without records for so long returns to the stream, where it costs no calls. */
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** After a failure at a leader, no further partition is taken there for so long. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Finds the leaders. */
  interface Leaders {
    /** The route to a broker that leads a partition; null if there is none yet. */
    @Nullable Route find(int brokerId, TopicPartition led);
  }

  /** Calls one broker. */
  interface Route {
    /** The answer comes later, under the lock. It is empty if the call has failed. */
    void fetch(
        FetchPartitionsRequest request, Consumer<Optional<OpaqueFetchPartitionsResponse>> answer);
  }

  /** The partitions of the member. */
  interface Member {
    /** The partition of this session; null if the consumer no longer owns it. */
    @Nullable OwnedPartition ofSession(long sessionId);

    /** Buffers records. */
    void records(OpaqueConsumeRecords records);

    /** Returns the credit of records that were dropped. */
    void returnCredit(OwnedPartition partition, long freeBytes);

    /** Drops a partition's buffered records, and lets the stream send them again. */
    void reread(OwnedPartition partition);
  }

  /** The partitions of one leader. */
  private static final class Lane {
    /** Those that were served last come last, so a full response starves none. */
    private final Set<DirectPartition> partitions = new LinkedHashSet<>();

    private Route route;
    private boolean isCalling;
    private @Nullable Long failedNanos;

    private Lane(Route route) {
      this.route = route;
    }
  }

  private final Member member;
  private final Leaders leaders;
  private final DirectReports reports;
  private final TimeoutClock clock;

  // The partitions here get half of the buffer, so that the stream's cannot starve, nor starve
  // them.
  private final long bufferBytes;
  private final long shareBytes;

  private final Map<Integer, Lane> lanes = new HashMap<>();
  private final Map<Long, DirectPartition> bySession = new HashMap<>();
  private long tickNanos = System.nanoTime();

  DirectReads(
      Member member,
      Leaders leaders,
      DirectReports reports,
      TimeoutClock clock,
      ConsumerOptions options) {
    this.member = member;
    this.leaders = leaders;
    this.reports = reports;
    this.clock = clock;
    this.bufferBytes = options.bufferBytes() / 2;
    this.shareBytes = Math.max(1, options.partitionBytes() / 2);
  }

  /** Looks at a message of the stream, and returns whether the member must still handle it. */
  boolean admits(OpaqueConsumeResponse message) {
    if (message.hasRecords()) {
      return admits(message.getRecords());
    }
    if (message.hasProgress()) {
      // Progress beyond the own position has passed records that were dropped.
      DirectPartition direct = takenOver(message.getProgress().getPartitionSessionId());
      return direct == null || message.getProgress().getNextOffset() <= direct.nextOffset();
    }
    if (message.hasDataLoss()) {
      return staysOnStream(message.getDataLoss().getPartitionSessionId());
    }
    return !message.hasPartitionError()
        || staysOnStream(message.getPartitionError().getPartitionSessionId());
  }

  private boolean admits(OpaqueConsumeRecords records) {
    long sessionId = records.getPartitionSessionId();
    OwnedPartition owned = member.ofSession(sessionId);
    if (owned == null) {
      return true;
    }
    if (!staysOnStream(sessionId)) {
      member.returnCredit(owned, records.getChargedBytes());
      return false;
    }
    int leaderId = records.getLeaderBrokerId();
    boolean mayMove =
        leaderId != 0
            && owned.isWanted()
            && records.getDeletesRemovedBefore() <= records.getNextOffset();
    Route route = mayMove ? leaders.find(leaderId, owned.source) : null;
    if (route != null) {
      Lane lane = lanes.computeIfAbsent(leaderId, id -> new Lane(route));
      lane.route = route;
      boolean isPaused =
          lane.failedNanos != null && clock.nanosSince(lane.failedNanos) < PAUSE_NANOS;
      if (!isPaused && lane.partitions.size() < PARTITIONS_MAX) {
        DirectPartition next = new DirectPartition(owned, records);
        lane.partitions.add(next);
        bySession.put(sessionId, next);
      }
    }
    return true;
  }

  private @Nullable DirectPartition takenOver(long sessionId) {
    DirectPartition direct = bySession.get(sessionId);
    return direct != null && direct.isTakenOver && direct.isCurrent() ? direct : null;
  }

  /** Unless the partition is taken over, the stream has moved it, so its position here is void. */
  private boolean staysOnStream(long sessionId) {
    if (takenOver(sessionId) != null) {
      return false;
    }
    DirectPartition outdated = bySession.get(sessionId);
    if (outdated != null) {
      forget(outdated);
    }
    return true;
  }

  private void forget(DirectPartition direct) {
    bySession.remove(direct.sessionId(), direct);
    Lane lane = lanes.get(direct.leaderId);
    if (lane != null) {
      lane.partitions.remove(direct);
    }
  }

  private void returnToStream(DirectPartition direct) {
    forget(direct);
    if (direct.isTakenOver && direct.isCurrent()) {
      member.reread(direct.owned);
    }
  }

  /** Takes the broker's answer to a report. */
  void leased(ConsumeLease lease) {
    reports.leased(lease);
    if (lease.getDurationMs() == 0) {
      List.copyOf(bySession.values()).forEach(this::returnToStream);
    }
  }

  /** Renews the lease, reports the positions, and returns idle partitions. Call it often. */
  void tick() {
    // A busy member reports with its other messages, so a report is then never due.
    boolean isDue = reports.isDue(clock);
    if (bySession.isEmpty()
        || (!isDue && clock.nanosSince(tickNanos) < DirectReports.INTERVAL_NANOS)) {
      return;
    }
    tickNanos = System.nanoTime();
    boolean hasRoom = isEnough(roomBytes());
    for (DirectPartition direct : List.copyOf(bySession.values())) {
      boolean isIdle =
          hasRoom
              && direct.owned.bufferedBytes() == 0
              && clock.nanosSince(direct.recordsNanos()) > IDLE_NANOS;
      if (isIdle || !direct.isCurrent()) {
        returnToStream(direct);
      } else if (direct.isTakenOver) {
        direct.setFull(!hasRoom || !isEnough(roomBytes(direct)), reports);
      }
    }
    if (isDue) {
      reports.send();
    }
  }

  /** Starts the calls that are possible. Call it after every change. */
  void pump() {
    for (Lane lane : lanes.values()) {
      if (!lane.isCalling && !lane.partitions.isEmpty() && reports.hasLease(clock)) {
        call(lane);
      }
    }
  }

  private long roomBytes() {
    long bytes = bufferBytes;
    for (DirectPartition direct : bySession.values()) {
      bytes -= direct.isTakenOver ? direct.owned.bufferedBytes() : 0;
    }
    return bytes;
  }

  private long roomBytes(DirectPartition direct) {
    return shareBytes - direct.owned.bufferedBytes();
  }

  /** Smaller reads would cut batches, and cost more calls. */
  private boolean isEnough(long roomBytes) {
    return roomBytes > shareBytes / 4;
  }

  private void call(Lane lane) {
    long roomBytes = roomBytes();
    if (!isEnough(roomBytes)) {
      return;
    }
    long callBytes = Math.min(CALL_BYTES_MAX, Math.max(1, roomBytes / lanes.size()));
    FetchPartitionsRequest.Builder request =
        FetchPartitionsRequest.newBuilder().setMaxBytes(callBytes).setMaxWaitMs(WAIT_MS);
    List<DirectPartition> asked = new ArrayList<>();
    boolean takesOver = false;
    for (DirectPartition direct : List.copyOf(lane.partitions)) {
      if (!direct.isCurrent()) {
        forget(direct);
      } else if (!isEnough(roomBytes(direct))) {
        request.setMaxWaitMs(direct.isTakenOver ? SHORT_WAIT_MS : request.getMaxWaitMs());
      } else {
        if (!direct.isTakenOver) {
          direct.isTakenOver = true;
          direct.report(reports);
          takesOver = true;
        }
        asked.add(direct);
        long readBytes = Math.min(Math.min(READ_BYTES_MAX, callBytes), roomBytes(direct));
        request.addPartitions(direct.fetch().setMaxBytes(readBytes));
      }
    }
    if (takesOver) {
      reports.flush();
    }
    if (!asked.isEmpty()) {
      lane.isCalling = true;
      lane.route.fetch(
          request.addAllAcceptCodecs(Batches.ACCEPTED).build(),
          answer -> answered(lane, asked, answer));
    }
  }

  private void answered(
      Lane lane, List<DirectPartition> asked, Optional<OpaqueFetchPartitionsResponse> answer) {
    lane.isCalling = false;
    if (answer.isEmpty()) {
      List.copyOf(lane.partitions).forEach(direct -> failed(lane, direct));
      return;
    }
    if (!reports.hasLease(clock)) {
      return;
    }
    for (OpaqueFetchedPartition result : answer.get().getPartitionsList()) {
      DirectPartition direct = asked.get(result.getIndex());
      if (direct.isCurrent()) {
        take(lane, direct, result);
      }
    }
  }

  private void take(Lane lane, DirectPartition direct, OpaqueFetchedPartition result) {
    if (!result.hasResponse()) {
      failed(lane, direct);
      return;
    }
    if (result.getResponse().getDeletesRemovedBefore() > direct.nextOffset()) {
      returnToStream(direct);
      return;
    }
    try {
      OpaqueConsumeRecords records = direct.advance(result.getResponse(), reports);
      lane.partitions.remove(direct);
      lane.partitions.add(direct);
      // Offsets without records reach the member with the stream's next progress.
      if (records.getChargedRecords() > 0) {
        member.records(records);
      }
    } catch (IOException e) {
      failed(lane, direct);
    }
  }

  private void failed(Lane lane, DirectPartition direct) {
    lane.failedNanos = System.nanoTime();
    returnToStream(direct);
  }
}
