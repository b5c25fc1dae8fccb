// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.primitives.Ints;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ReadSegmentRequest;
import dev.almadia.internal.v1.ReadSegmentResponse;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.log.StateName;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.StatePieces;
import java.util.concurrent.CompletableFuture;

/** Both ends of ReadSegment, which carries a large checkpoint in pieces. Any thread. */
public final class StateTransfers {
  /** The size of a piece. A checkpoint above it is large. */
  public static final int PIECE_BYTES = 1 << 20;

  private static final long CALL_MS = 10_000;

  private StateTransfers() {}

  /** How this broker's Raft groups send and fetch large checkpoints. */
  public static StatePieces pieces(BrokerContext broker, Forwarder forwarder, int pieceBytes) {
    return new StatePieces(
        (brokerId, raftGroupId, name, position) ->
            forwarder
                .unary(
                    Forwarder.Destination.of(brokerId),
                    BrokerServiceGrpc.getReadSegmentMethod(),
                    request(raftGroupId, name, position),
                    Forwarder.Effect.READ,
                    broker.deadlineAfter(CALL_MS))
                .thenApply(response -> response.getPiece().asReadOnlyByteBuffer()),
        pieceBytes);
  }

  private static ReadSegmentRequest request(long raftGroupId, StateName name, int position) {
    return ReadSegmentRequest.newBuilder()
        .setGroupId(raftGroupId)
        .setPosition(position)
        .setCheckpointIndex(name.id().index())
        .setCheckpointTerm(name.id().term())
        .setCheckpointBytes(name.bytes())
        .setCheckpointCrc32C(name.crc32c())
        .build();
  }

  static CompletableFuture<ReadSegmentResponse> serve(RaftGroups raft, ReadSegmentRequest request) {
    EntryId id = new EntryId(request.getCheckpointTerm(), request.getCheckpointIndex());
    StateName name = new StateName(id, request.getCheckpointBytes(), request.getCheckpointCrc32C());
    return raft.readState(request.getGroupId(), name, Ints.saturatedCast(request.getPosition()))
        .thenApply(piece ->
            ReadSegmentResponse.newBuilder()
                .setPiece(UnsafeByteOperations.unsafeWrap(piece))
                .build());
  }
}
