// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.log.StateName;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * Lets large states travel in pieces.
 *
 * @param source fetches pieces from other brokers
 * @param pieceBytes the size of a piece. A state above it is large
 */
public record StatePieces(Source source, int pieceBytes) {
  /** Every state travels with its reset. */
  public static final StatePieces NEVER =
      new StatePieces(
          (brokerId, groupId, name, position) ->
              CompletableFuture.completedFuture(ByteBuffer.allocate(0)),
          Integer.MAX_VALUE);

  /** Calls {@link RaftGroups#readState} on another broker. */
  @FunctionalInterface
  public interface Source {
    /** Does not block. The result completes within seconds, on any thread. */
    CompletableFuture<ByteBuffer> read(int brokerId, long groupId, StateName name, int position);
  }
}
