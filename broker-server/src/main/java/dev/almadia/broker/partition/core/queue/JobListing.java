// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.ListLaneJobs;
import dev.almadia.v1.JobState;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.OpenJob;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/** Describes the rows of a queue in one partition. One thread at a time. */
public record JobListing(QueueLeader queue, QueueFacts facts) {
  /** The most of a page, which is full of long errors at 250 jobs. */
  public static final int PAGE_BYTES = 1 << 20;

  /** The lane takes no step while it lists, so one call looks at so many rows at most. */
  private static final int ROWS_MAX = 10_000;

  public CallLaneResponse.Builder page(ListLaneJobs call) {
    ListJobsRequest wanted = call.getRequest();
    CallLaneResponse.Builder page = CallLaneResponse.newBuilder();
    long bytes = 0;
    int looked = 0;
    for (QueueRow row = queue.firstFrom(call.getFromOffset());
        row != null;
        row = queue.firstFrom(row.offset() + 1)) {
      if (page.getJobsCount() >= wanted.getPageSize()
          || bytes >= PAGE_BYTES
          || ++looked > ROWS_MAX) {
        return page.setNextJobOffset(row.offset());
      }
      if ((!wanted.getOnlyFailed() || hasFailed(row))
          && (wanted.getStateValue() == 0 || wanted.getState() == stateOf(row))) {
        OpenJob job = describe(row);
        bytes += job.getSerializedSize();
        page.addJobs(job);
      }
    }
    return page;
  }

  private static boolean hasFailed(QueueRow row) {
    return row.isDead() || row.isKept() || row.deliveries() > (row.isLeased() ? 1 : 0);
  }

  private JobState stateOf(QueueRow row) {
    if (row.isKept()) {
      return JobState.JOB_STATE_DEAD;
    }
    return row.isParked() ? queue.parking.stateOf(row, facts.wallMs()) : queue.rows.stateOf(row);
  }

  OpenJob describe(QueueRow row) {
    JobNotes.Note note = queue.notes.of(row.offset());
    JobState state = stateOf(row);
    OpenJob.Builder job =
        OpenJob.newBuilder()
            .setPartition(facts.partition())
            .setOffset(row.offset())
            .setState(state)
            .setDeliveryCount(row.deliveries())
            .setLastError(note.error());
    switch (state) {
      case JOB_STATE_LEASED ->
          job.setHolder(Objects.requireNonNullElse(note.worker(), ""))
              .setLeaseTimeMs(note.leaseTimeMs())
              .setNextAttemptMs(facts.wallMs() + queue.rows.leaseEndMs(row) - facts.monotonicMs());
      case JOB_STATE_IN_TRANSACTION -> job.setHolder(row.holder());
      case JOB_STATE_DELAYED -> job.setNextAttemptMs(row.timeMs());
      case JOB_STATE_DEAD -> job.setDeathTimeMs(row.timeMs());
      default -> {}
    }
    return job.build();
  }

  /** As QueueInfo.ready. */
  public long ready() {
    return facts.config().getPaused() ? 0 : queue.rows.readyCount() + (long) queue.openable(facts);
  }

  /**
   * The lowest unfinished offsets that may be due. A record is not due while it waits for its time
   * without having failed. One behind a key waits for a record that counts itself.
   */
  public List<Long> firstDue(int most) {
    List<Long> offsets = new ArrayList<>();
    for (Iterator<QueueRow> rest = queue.rows.from(facts.logStartOffset());
        rest.hasNext() && offsets.size() < most; ) {
      QueueRow row = rest.next();
      boolean waitsForTime = row.deliveries() == 0 && row.timeMs() > facts.wallMs();
      if (!waitsForTime && queue.rows.stateOf(row) != JobState.JOB_STATE_BEHIND_KEY) {
        offsets.add(row.offset());
      }
    }
    // Parking takes the longest back-offs, so the oldest failed record is probably there.
    QueueRow failed = queue.parking.rows.firstFailed();
    if (failed != null && failed.offset() >= facts.logStartOffset()) {
      offsets.add(failed.offset());
      offsets.sort(null);
    }
    for (long offset = Math.max(queue.nextOffset, facts.logStartOffset());
        offset < facts.endOffset() && offsets.size() < most;
        offset++) {
      offsets.add(offset);
    }
    return offsets.subList(0, Math.min(most, offsets.size()));
  }
}
