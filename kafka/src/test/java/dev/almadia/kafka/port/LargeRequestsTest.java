// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeRequestsTest {
  private final FairShares shares = new FairShares(100);
  private final LargeRequests requests = new LargeRequests(shares);
  private final List<String> resumed = new ArrayList<>();
  private final Runnable first = () -> resumed.add("first");
  private final Runnable second = () -> resumed.add("second");
  private final Runnable third = () -> resumed.add("third");

  @Test
  void oneRequestAtATimeExceedsItsRoomAndSmallerOnesPassBesideIt() {
    assertThat(requests.tryTake("ann", 150, first)).isTrue();
    assertThat(requests.tryTake("ann", 150, second)).isFalse();
    assertThat(requests.tryTake("bob", 10, third)).isTrue();
    resumed.clear();
    requests.release("ann", first);
    assertThat(resumed).containsExactly("second");
    assertThat(shares.used()).isEqualTo(10);
  }

  @Test
  void principalsTakeTurnsAlsoWhileAnotherPortHoldsTheMemory() {
    shares.add("eve", 100);
    assertThat(requests.tryTake("ann", 60, first)).isTrue();
    assertThat(requests.tryTake("ann", 60, second)).isFalse();
    requests.release("ann", first);
    assertThat(requests.tryTake("ann", 60, first)).isFalse();
    assertThat(requests.tryTake("bob", 60, third)).isFalse();
    assertThat(requests.tryTake("ann", 60, second)).isTrue();
    requests.release("ann", second);
    assertThat(requests.tryTake("ann", 60, first)).isFalse();
    assertThat(requests.tryTake("bob", 60, third)).isTrue();
  }

  @Test
  void aConnectionThatClosesWhileItWaitsMakesWay() {
    assertThat(requests.tryTake("", 60, first)).isTrue();
    assertThat(requests.tryTake("", 60, second)).isFalse();
    assertThat(requests.tryTake("", 60, third)).isFalse();
    requests.release("", first);
    requests.release("", second);
    assertThat(resumed).containsExactly("second", "third");
    assertThat(requests.tryTake("", 60, third)).isTrue();
  }
}
