// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.FetchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reads from one partition with single {@code Fetch} calls. Thread-safe. */
public final class Reader {
  private static final int WAIT_MS_MAX = 30_000;

  private final UnaryCalls calls;
  private final Duration timeout;

  Reader(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /**
   * The result of a fetch.
   *
   * @param records the records in order. With a filter this may be empty although more records
   *     follow
   * @param nextOffset the offset for the next fetch
   * @param highWatermark end of the readable records (exclusive)
   * @param logStartOffset first retained offset
   * @param servedBy id of the broker whose replica was read
   * @param stalenessMs upper bound of the response's staleness, in milliseconds; 0 from a leader
   */
  public record Fetched(
      List<ReadRecord> records,
      long nextOffset,
      long highWatermark,
      long logStartOffset,
      int servedBy,
      int stalenessMs) {}

  /**
   * Fetches once, and decompresses batches regardless of the request's {@code accept_codecs}.
   * Blocks for at most {@code max_wait_ms} plus the client's timeout.
   *
   * @throws AlmadiaException on failure
   */
  public Fetched fetch(FetchRequest request) {
    Duration waiting = Duration.ofMillis(Math.min(WAIT_MS_MAX, request.getMaxWaitMs()));
    Duration deadline = timeout.plus(waiting);
    OpaqueFetchResponse answer =
        calls.read(
            OpaqueMethods.FETCH,
            request.toBuilder().clearAcceptCodecs().addAllAcceptCodecs(Batches.ACCEPTED).build(),
            deadline,
            deadline);
    long fromOffset = request.getPosition().hasOffset() ? request.getPosition().getOffset() : 0;
    List<ReadRecord> records = new ArrayList<>();
    for (ByteString batch : answer.getBatchesList()) {
      Batches.unpack(request.getPartition(), batch, fromOffset, Stretch.NO_END, records);
    }
    return new Fetched(
        List.copyOf(records),
        answer.getNextOffset(),
        answer.getHighWatermark(),
        answer.getLogStartOffset(),
        answer.getServedBy(),
        answer.getStalenessMs());
  }
}
