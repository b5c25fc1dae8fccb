// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeRequestsTest {
  private final LargeRequests requests = new LargeRequests(100);
  private final List<String> resumed = new ArrayList<>();
  private final Runnable first = () -> resumed.add("first");
  private final Runnable second = () -> resumed.add("second");
  private final Runnable third = () -> resumed.add("third");

  @Test
  void oneRequestAboveTheBudgetPassesAloneAndNobodyOvertakes() {
    assertThat(requests.tryTake(60, first)).isTrue();
    assertThat(requests.tryTake(150, second)).isFalse();
    assertThat(requests.tryTake(10, third)).isFalse();

    requests.release(60, first);

    assertThat(resumed).containsExactly("second");
    assertThat(requests.tryTake(150, second)).isTrue();
    assertThat(requests.tryTake(10, third)).isFalse();
  }

  @Test
  void aConnectionThatClosesWhileItWaitsMakesWay() {
    assertThat(requests.tryTake(60, first)).isTrue();
    assertThat(requests.tryTake(60, second)).isFalse();
    assertThat(requests.tryTake(10, third)).isFalse();

    requests.release(0, second);

    assertThat(resumed).containsExactly("third");
    assertThat(requests.tryTake(10, third)).isTrue();
  }
}
