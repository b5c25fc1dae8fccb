// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DigestReplicaRequest;
import dev.almadia.internal.v1.DigestReplicaResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;

/** Hashes the logs of local replicas. Any thread; reads run on the read pool. */
public final class ReplicaDigests {
  private final BrokerContext context;
  private final LogStore store;
  private final LocalPartitions partitions;

  public ReplicaDigests(LocalPartitions partitions) {
    this.context = partitions.broker;
    this.store = partitions.parts.store();
    this.partitions = partitions;
  }

  /** Hashes a range of the committed log. */
  public CompletableFuture<DigestReplicaResponse> digestLocally(DigestReplicaRequest request) {
    return context.readPool().supply(() -> digest(request));
  }

  /** On the read pool: reads the whole range. */
  private DigestReplicaResponse digest(DigestReplicaRequest request) {
    long raftGroupId = request.getGroupId();
    long from = request.getFromIndex();
    long to = request.getToIndex();
    GroupView view = context.raft().view(raftGroupId);
    if (view == null || from < view.firstIndex() || to > view.commitIndex() || to < from) {
      throw notInLog(from, to);
    }

    try {
      // Retention may cut the start of the log while the rest is hashed.
      long firstOffset =
          from == view.firstIndex()
              ? BatchLookup.unrolledOffset(view, partitions.get(raftGroupId).segments().list())
              : store.header(raftGroupId, from - 1).nextOffset();
      byte[] hash = store.digest(raftGroupId, from, to);
      return DigestReplicaResponse.newBuilder()
          .setDigest(HexFormat.of().formatHex(hash))
          .setEntries(to - from + 1)
          .setFirstOffset(firstOffset)
          .setNextOffset(store.header(raftGroupId, to).nextOffset())
          .build();
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.NOT_FOUND) {
        // The log was cut meanwhile.
        throw notInLog(from, to);
      }
      context.raft().report(raftGroupId, e);
      if (e.reason() == StoreException.Reason.INACCESSIBLE) {
        throw StoreFailures.inaccessible(e, context.brokerId());
      }
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_DATA_CORRUPTION,
              "Broker "
                  + context.brokerId()
                  + " cannot read group "
                  + raftGroupId
                  + ": "
                  + e.getMessage(),
              "broker_id",
              context.brokerId(),
              "group_id",
              raftGroupId));
    }
  }

  private static BrokerException notInLog(long from, long to) {
    return new BrokerException(
        Errors.invalid(
            "from_index", from + " to " + to, "must lie in the committed log of the replica"));
  }
}
