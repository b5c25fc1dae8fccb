// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.log.StateName;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Lets large states travel in pieces.
 *
 * @param source fetches pieces from other brokers
 * @param isAllowed whether all brokers can fetch pieces; asked on the shards' threads
 * @param pieceBytes the size of a piece. A state above it is large
 * @param messageBytesMax the largest state that fits into a message. While pieces are not allowed,
 *     a larger one is not sent at all
 */
public record StatePieces(
    Source source, BooleanSupplier isAllowed, int pieceBytes, int messageBytesMax) {
  /** Every state travels with its reset. */
  public static final StatePieces NEVER =
      new StatePieces(
          (brokerId, groupId, name, position) ->
              CompletableFuture.completedFuture(ByteBuffer.allocate(0)),
          () -> false,
          Integer.MAX_VALUE,
          Integer.MAX_VALUE);

  /** Calls {@link RaftGroups#readState} on another broker. */
  @FunctionalInterface
  public interface Source {
    /** Does not block. The result completes within seconds, on any thread. */
    CompletableFuture<ByteBuffer> read(int brokerId, long groupId, StateName name, int position);
  }
}
