// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.log.StateName;
import dev.almadia.raft.testing.MemoryCluster;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test machine's state has 16 bytes, so pieces of 5 bytes make it large. */
class LargeStateTest {
  private static final long GROUP = 7;

  private final MemoryCluster cluster = MemoryCluster.ofThree(1);
  private final List<Integer> positions = new ArrayList<>();
  private UnaryOperator<ByteBuffer> onTheWay = piece -> piece;

  @BeforeEach
  void aReplicaIsAwayWhileTheOthersTrim() {
    for (int id = 1; id <= 3; id++) {
      cluster.broker(id).statePieces(new StatePieces(this::read, 5));
      cluster.killProcess(id);
      cluster.restart(id);
    }
    cluster.create(GROUP);
    cluster.awaitLeaders();
    cluster.proposeAll(GROUP, 1);
    cluster.run(100);
    cluster.killProcess(3);
    cluster.proposeAll(GROUP, 80);
    cluster.runUntil(
        "the trim",
        3_000,
        () -> {
          leader().advanceLogStart(GROUP, 60);
          return leader().view(GROUP).firstIndex() == 61;
        });
  }

  private RaftNode leader() {
    return cluster.leader(GROUP).node();
  }

  private CompletableFuture<ByteBuffer> read(
      int brokerId, long groupId, StateName name, int position) {
    positions.add(position);
    return cluster
        .broker(brokerId)
        .node()
        .readState(groupId, name, position)
        .thenApply(piece -> onTheWay.apply(piece));
  }

  /** The machine fails the test if its state differs from the others' at any index. */
  private void awaitCatchUp() {
    cluster.proposeAll(GROUP, 1);
    cluster.runUntil(
        "the catch-up",
        30_000,
        () -> cluster.broker(3).machine(GROUP).index() == leader().view(GROUP).commitIndex());
  }

  @Test
  void aLargeStateArrivesInPieces() {
    cluster.restart(3);

    awaitCatchUp();

    assertThat(positions).containsExactly(0, 5, 10, 15);
  }

  @Test
  void aFailedCallResumesAtItsPiece() {
    onTheWay =
        piece -> {
          if (positions.size() == 3) {
            throw new IllegalStateException("the link broke");
          }
          return piece;
        };
    cluster.restart(3);

    awaitCatchUp();

    assertThat(positions).containsExactly(0, 5, 10, 10, 15);
  }

  @Test
  void aStateWithAWrongChecksumIsFetchedAgain() {
    onTheWay = piece -> positions.size() == 3 ? ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5}) : piece;
    cluster.restart(3);

    awaitCatchUp();

    assertThat(positions).containsExactly(0, 5, 10, 15, 0, 5, 10, 15);
  }
}
