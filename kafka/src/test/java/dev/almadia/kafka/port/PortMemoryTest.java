// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import org.junit.jupiter.api.Test;

class PortMemoryTest {
  @Test
  void aShareThatOtherPortsHaveFilledLetsAnOrdinaryRequestFinish() {
    FairShares requests = new FairShares(32 << 20);
    PortMemory memory = new PortMemory(requests);
    requests.add("ads", requests.room("ads") + (1 << 20));

    assertThat(memory.isFull("ads")).isTrue();
    assertThat(memory.isOverdrawn("ads")).isFalse();

    requests.add("ads", 2 << 20);
    assertThat(memory.isOverdrawn("ads")).isTrue();
  }
}
