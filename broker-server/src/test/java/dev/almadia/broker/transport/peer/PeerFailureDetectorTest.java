// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import io.grpc.BindableService;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerFailureDetectorTest {
  private static final int SILENT_TURNS = 15;

  private final List<Integer> fellSilent = new ArrayList<>();
  private final PeerFailureDetector signs =
      new PeerFailureDetector(
          SILENT_TURNS,
          (broker, isSilent) -> {
            if (isSilent) {
              fellSilent.add(broker);
            }
          });
  private final Wires wires = new Wires();

  /** Links that are up, and remember to whom something was sent. */
  private static final class Wires implements PeerNetwork {
    private final List<Integer> sentTo = new ArrayList<>();

    @Override
    public boolean send(int toBroker, Lane lane, PeerBatch batch) {
      return sentTo.add(toBroker);
    }

    @Override
    public boolean isConnected(int brokerId) {
      return true;
    }

    @Override
    public void connectTo(Collection<Integer> brokerIds) {}

    @Override
    public void recheck() {}

    @Override
    public List<BindableService> services() {
      return List.of();
    }

    @Override
    public void close() {}
  }

  /** So many turns in which only these are heard. */
  private void turns(int count, List<Integer> others, List<Integer> heard) {
    for (int i = 0; i < count; i++) {
      heard.forEach(signs::heard);
      signs.turn(others, wires);
    }
  }

  @Test
  void aBrokerIsSilentAfterEnoughTurnsAndNotWhenItIsHeardAgain() {
    turns(SILENT_TURNS - 1, List.of(2, 3), List.of(3));
    assertThat(signs.isSilent(2)).isFalse();
    turns(5, List.of(2, 3), List.of(3));
    assertThat(signs.isSilent(2)).isTrue();
    assertThat(signs.isSilent(3)).isFalse();
    assertThat(fellSilent).containsExactly(2);

    turns(1, List.of(2, 3), List.of(2, 3));
    assertThat(signs.isSilent(2)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "1, 0, false",
    "2, 1, false",
    "3, 1, false",
    "3, 2, true",
    "4, 2, false",
    "4, 3, true",
    "5, 2, false",
    "5, 3, true"
  })
  void aBrokerIsCutOffIfTheSilentOnesMayBeAMajority(int brokers, int silent, boolean isCutOff) {
    List<Integer> others = IntStream.range(1, brokers).boxed().toList();
    turns(2 * SILENT_TURNS, others, others.subList(silent, others.size()));

    assertThat(signs.isCutOff()).isEqualTo(isCutOff);
  }

  /** The others must hear this one also if Raft has nothing to say to them. */
  @Test
  void whoSaysNothingElseGivesSigns() {
    turns(SILENT_TURNS, List.of(2), List.of());
    assertThat(wires.sentTo).hasSizeGreaterThanOrEqualTo(SILENT_TURNS / 3).containsOnly(2);

    wires.sentTo.clear();
    for (int i = 0; i < 9; i++) {
      boolean unused = signs.through(wires).send(2, Lane.DATA, new PeerBatch(List.of(), List.of()));
      turns(1, List.of(2), List.of());
    }
    assertThat(wires.sentTo).hasSize(9);
  }

  @Test
  void whoLeavesTheClusterIsForgotten() {
    turns(2 * SILENT_TURNS, List.of(2, 3), List.of());
    turns(1, List.of(), List.of());

    assertThat(signs.isSilent(2)).isFalse();
    assertThat(signs.isCutOff()).isFalse();
  }
}
