// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.net.SimNetwork;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the state that remains when one of several overlapping faults ends. */
@Tag("integration")
class OverlapTest {
  private static final long LATER = Long.MAX_VALUE / 2;

  private final SimCluster cluster = Clusters.resting(new SimRandom(1), 3);
  private final SimBroker broker = cluster.broker(1);
  private final SimNetwork network = cluster.world().network();
  private final FaultInjector injector =
      new FaultInjector(cluster, new FaultShape(3, 1, List.of(3)));

  private ActiveFault active() {
    return injector.open(new SimRandom(2), LATER);
  }

  @Test
  void aBrokerIsDownUntilNoFaultKeepsItDown() {
    ActiveFault one = active();
    ActiveFault other = active();
    one.kill(1);
    other.losePower(1);
    injector.release(one);
    injector.supervise();
    assertThat(broker.isUp()).isFalse();
    injector.release(other);
    assertThat(broker.isUp()).isTrue();
  }

  @Test
  void aBrokerIsPausedUntilNoFaultPausesIt() {
    ActiveFault one = active();
    ActiveFault other = active();
    one.pause(1);
    other.pause(1);
    injector.release(other);
    assertThat(broker.isRunning()).isFalse();
    injector.release(one);
    assertThat(broker.isRunning()).isTrue();
  }

  @Test
  void aPausedBrokerCanBeKilledAndIsPausedWhenItComesBack() {
    ActiveFault pauses = active();
    ActiveFault kills = active();
    pauses.pause(1);
    kills.kill(1);
    assertThat(broker.isUp()).isFalse();
    injector.release(kills);
    assertThat(broker.isUp()).isTrue();
    assertThat(broker.isRunning()).isFalse();
    injector.release(pauses);
    assertThat(broker.isRunning()).isTrue();
  }

  @Test
  void aPausedBrokerStopsWhenItGoesOn() {
    ActiveFault pauses = active();
    ActiveFault stops = active();
    pauses.pause(1);
    stops.stop(1);
    cluster.runFor(20_000);
    assertThat(broker.isUp()).isTrue();
    injector.release(pauses);
    assertThat(cluster.runUntil(20_000, () -> !broker.isUp())).isTrue();
    injector.release(stops);
    assertThat(broker.isUp()).isTrue();
  }

  @Test
  void aBrokerThatEndedByItselfIsStartedAgain() {
    broker.kill(false);
    injector.supervise();
    assertThat(broker.isUp()).isTrue();
  }

  @Test
  void aBrokerWhoseSyncFailedIsDownUntilTheFaultEnds() {
    ActiveFault fails = active();
    fails.failSync(1);
    ActiveFault restarts = active();
    restarts.kill(2);
    boolean ended = cluster.runUntil(20_000, () -> !broker.isUp());
    assertThat(ended).isTrue();
    injector.supervise();
    assertThat(broker.isUp()).isFalse();
    injector.release(fails);
    assertThat(broker.isUp()).isTrue();
  }

  @Test
  void aWayIsCutUntilNoFaultCutsIt() {
    ActiveFault deaf = active();
    ActiveFault isolated = active();
    deaf.shapeNetwork((from, to) -> to != 1);
    isolated.shapeNetwork((from, to) -> from != 2 && to != 2);
    assertThat(network.isOpen(3, 1)).isFalse();
    assertThat(network.isOpen(1, 3)).isTrue();
    injector.release(isolated);
    assertThat(network.isOpen(2, 1)).isFalse();
    assertThat(network.isOpen(1, 2)).isTrue();
    injector.release(deaf);
    assertThat(network.isOpen(2, 1)).isTrue();
  }

  @Test
  void ofTroubleOnOneWayTheWorstCounts() {
    LinkImpairment both =
        LinkImpairment.loss(0.1).and(LinkImpairment.loss(0.3)).and(LinkImpairment.CUT);
    assertThat(both.loss()).isEqualTo(0.3);
    assertThat(both.cut()).isTrue();
    assertThat(LinkImpairment.NONE.and(both)).isEqualTo(both);
  }

  @Test
  void theStateOfWaysDoesNotDependOnTheOrderOfBegins() {
    ActiveFault one = active();
    ActiveFault other = active();
    other.troubleBoth(1, 2, LinkImpairment.CUT);
    one.troubleAll(LinkImpairment.loss(0.2));
    one.troubleBoth(1, 2, LinkImpairment.NONE);
    assertThat(network.isOpen(1, 2)).isFalse();
    injector.release(one);
    assertThat(network.isOpen(1, 2)).isFalse();
    injector.release(other);
    assertThat(network.isOpen(1, 2)).isTrue();
  }

  @Test
  void aFullDiskStaysFullWhenAnotherFaultOfItEnds() {
    ActiveFault full = active();
    ActiveFault fails = active();
    full.fillDisk(1, 1_000);
    fails.failWrite(1);
    injector.release(fails);
    assertThat(broker.disk().freeBytes()).isLessThanOrEqualTo(1_000);
    injector.release(full);
    assertThat(broker.disk().freeBytes()).isGreaterThan(1_000);
  }

  @Test
  void aFaultThatHasEndedDoesNothingMore() {
    ActiveFault ended = active();
    ended.later(10, () -> ended.kill(1));
    injector.release(ended);
    cluster.runFor(100);
    ended.kill(1);
    ended.pause(1);
    ended.trouble(1, 2, LinkImpairment.CUT);
    assertThat(broker.isRunning()).isTrue();
    assertThat(network.isOpen(1, 2)).isTrue();
  }

  @Test
  void onlyVictimsAreHarmed() {
    ActiveFault harms = active();
    assertThatThrownBy(() -> harms.flipBit(1)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> harms.loseDisk(2)).isInstanceOf(IllegalArgumentException.class);
    harms.loseDisk(3);
    assertThat(injector.writtenOff()).containsExactly(3);
  }
}
