// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.read.ReadTurns.Permit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReadTurnsTest {
  private static final Permit TURN = new Permit(1 << 20, true);
  private static final Permit SHARE = new Permit(128 << 10, false);

  private long bufferBytes = 8 << 20;
  private int partitionCount = 64;
  private boolean mayRead = true;
  private final ReadTurns turns =
      new ReadTurns(() -> bufferBytes, () -> partitionCount, () -> mayRead);
  private final List<Partition> partitions =
      IntStream.range(0, 5).mapToObj(Partition::new).toList();

  /** The partitions in the order in which their reads began. */
  private final List<Integer> begun = new ArrayList<>();

  @Test
  void partitionsShareTheBufferWithinTheLimitsOfOneRead() {
    assertThat(share(128 << 20, 1)).isEqualTo(1 << 20);
    assertThat(share(128 << 20, 64)).isEqualTo(128 << 10);
    assertThat(share(2 << 20, 64)).isEqualTo(32 << 10);
    assertThat(share(2 << 20, 1000)).isEqualTo(16 << 10);
  }

  private @Nullable Long share(long buffer, int count) {
    bufferBytes = buffer;
    partitionCount = count;
    Permit permit = turns.begin(partitions.get(0), false);
    return permit == null ? null : permit.bytesMax();
  }

  @Test
  void partitionsWithLargeSharesNeedNoTurns() {
    partitionCount = 16;
    partitions.forEach(Partition::retry);
    assertThat(partitions).extracting(Partition::permit).containsOnly(new Permit(512 << 10, false));
  }

  @Test
  void partitionsWithABacklogTakeTurnsInOrder() {
    partitions.forEach(Partition::retry);
    assertThat(begun).containsExactly(0, 1);

    for (int i = 0; i < 6; i++) {
      Partition oldest = partitions.get(begun.get(i));
      assertThat(oldest.permit).isEqualTo(TURN);
      oldest.isReading = false;
      oldest.retry();
      turns.resume();
    }
    assertThat(begun).containsExactly(0, 1, 2, 3, 4, 0, 1, 2);
  }

  @Test
  void aPartitionWithoutABacklogNeverWaits() {
    partitions.subList(0, 4).forEach(Partition::retry);
    assertThat(turns.begin(partitions.get(4), false)).isEqualTo(SHARE);
  }

  @Test
  void aClientThatDoesNotReadStopsTheTurns() {
    partitions.forEach(Partition::retry);
    for (Partition partition : partitions.subList(0, 2)) {
      partition.isReading = false;
      partition.isBuffering = true;
    }
    IntStream.range(0, 100).forEach(unused -> turns.tick());
    assertThat(begun).containsExactly(0, 1);

    partitions.get(1).isBuffering = false;
    turns.resume();
    assertThat(begun).containsExactly(0, 1, 2);
  }

  @Test
  void aSlowReadHoldsNobodyUp() {
    partitions.forEach(Partition::retry);
    turns.tick();
    turns.tick();
    assertThat(begun).containsExactly(0, 1);

    turns.tick();
    assertThat(partitions)
        .extracting(Partition::permit)
        .containsExactly(TURN, TURN, SHARE, SHARE, SHARE);
  }

  @Test
  void partitionsKeepTheirPlacesWhileTheStreamMayNotRead() {
    partitions.forEach(Partition::retry);
    mayRead = false;
    partitions.get(0).isReading = false;
    turns.resume();
    assertThat(begun).containsExactly(0, 1);

    mayRead = true;
    partitions.get(0).retry();
    turns.resume();
    assertThat(begun).containsExactly(0, 1, 2);
  }

  @Test
  void aTurnPassesOverPartitionsThatLeftOrDoNotRead() {
    partitions.forEach(Partition::retry);
    assertThat(turns.leave(partitions.get(2))).isTrue();
    partitions.get(3).isPaused = true;
    partitions.get(0).isReading = false;
    turns.resume();
    assertThat(begun).containsExactly(0, 1, 4);
  }

  /** A partition whose backlog never ends. */
  private final class Partition implements ReadTurns.Reader {
    private final int number;
    private @Nullable Permit permit;
    private boolean isReading;
    private boolean isBuffering;
    private boolean isPaused;

    private Partition(int number) {
      this.number = number;
    }

    @Nullable Permit permit() {
      return permit;
    }

    @Override
    public boolean isReading() {
      return isReading;
    }

    @Override
    public boolean isBuffering() {
      return isBuffering;
    }

    @Override
    public void retry() {
      permit = isPaused ? null : turns.begin(this, true);
      if (permit != null) {
        isReading = true;
        begun.add(number);
      }
    }
  }
}
