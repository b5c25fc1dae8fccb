// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.record.RecordSetScanner.Scan;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.ForwardedScan;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import org.jspecify.annotations.Nullable;

/**
 * Carries the scan of a compressed batch from the forwarding broker to the leader, so that the
 * batch is inflated once. A leader without a usable scan checks the batch in full. Any thread.
 */
final class ForwardedScans {
  /** Most record ids in a scan, 19 bytes each. Bounds the message and the event loop's work. */
  private static final int IDS_MAX = 32_768;

  private ForwardedScans() {}

  /** Encodes the scan of a checked batch. Leaves the record ids out if there are too many. */
  static ForwardedScan of(ProducedBatch batch) {
    ForwardedScan.Builder scan =
        ForwardedScan.newBuilder()
            .setFeatureLevel(FeatureLevels.NEWEST)
            .setHighestTimestampMs(batch.highestTimestampMs())
            .setSomeWithoutTimestamp(batch.someWithoutTimestamp());
    RecordIds ids = batch.ids();
    if (ids.isRead() && ids.size() <= IDS_MAX) {
      scan.setIdsRead(true);
      for (int id = 0; id < ids.size(); id++) {
        scan.addIdPositions(ids.position(id)).addIdDigests(ids.high(id)).addIdDigests(ids.low(id));
      }
    }
    return scan.build();
  }

  /** Returns the request's scan, or null if this broker has to inflate the batch itself. */
  static Scan.@Nullable Sound trusted(
      OpaqueProduceRequest request, CallContext call, int clusterLevel) {
    ForwardedScan scan = request.getScan();
    int count = request.getBatch().getRecordCount();
    boolean isFromBroker = call.hop() == Hop.FORWARDED && call.isChecksummed();
    boolean isComplete =
        request.hasScan() && request.hasPartition() && request.getBatch().hasCrc32C() && count > 0;
    if (!isFromBroker || !isComplete || scan.getFeatureLevel() < clusterLevel) {
      return null;
    }
    RecordIds ids = idsOf(scan, count);
    return ids == null
        ? null
        : new Scan.Sound(
            count, scan.getHighestTimestampMs(), scan.getSomeWithoutTimestamp(), ids, false);
  }

  /** Returns null if the ids are missing or do not fit a batch of this many records. */
  private static @Nullable RecordIds idsOf(ForwardedScan scan, int recordCount) {
    int size = scan.getIdPositionsCount();
    if (!scan.getIdsRead() || size > IDS_MAX || scan.getIdDigestsCount() != 2 * size) {
      return null;
    }
    int[] positions = new int[size];
    long[] digests = new long[2 * size];
    for (int id = 0; id < size; id++) {
      positions[id] = scan.getIdPositions(id);
      if (positions[id] <= (id == 0 ? -1 : positions[id - 1]) || positions[id] >= recordCount) {
        return null;
      }
      digests[2 * id] = scan.getIdDigests(2 * id);
      digests[2 * id + 1] = scan.getIdDigests(2 * id + 1);
    }
    return RecordIds.of(positions, digests);
  }
}
