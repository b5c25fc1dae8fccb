// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetLatestResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Reads from one partition with single calls. Thread-safe. */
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

  /**
   * Reads the newest record of a key in a compacted topic. It sees every write that was
   * acknowledged before the call.
   *
   * @return empty if the key has no record, or was deleted
   * @throws AlmadiaException on failure, such as NOT_COMPACTED
   */
  public Optional<ReadRecord> latest(String topic, String key) {
    return latest(
        GetLatestRequest.newBuilder().setTopic(topic).setKey(ByteString.copyFromUtf8(key)).build());
  }

  /** As {@link #latest(String, String)}, for a key of any bytes or in a named partition. */
  public Optional<ReadRecord> latest(GetLatestRequest request) {
    return latest(request, lost -> {});
  }

  /**
   * As {@link #latest(GetLatestRequest)}.
   *
   * @param onLoss gets the number of newer records that were given up after damage, if there are
   *     any. One of them may have changed the key
   */
  public Optional<ReadRecord> latest(GetLatestRequest request, LongConsumer onLoss) {
    GetLatestResponse found =
        calls.read(ConsumerServiceGrpc.getGetLatestMethod(), request, timeout, timeout);
    if (found.getLostRecords() > 0) {
      onLoss.accept(found.getLostRecords());
    }
    return found.hasRecord()
        ? Optional.of(
            new ReadRecord(
                found.getPartition(),
                found.getOffset(),
                found.getAppendTimeMs(),
                found.getRecord(),
                found.getTransactionId()))
        : Optional.empty();
  }
}
