// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.internal.v1.KafkaListenerAddress;
import dev.almadia.v1.BrokerState;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListenerAddressesTest {
  private static final ListenerAddresses INSIDE = new ListenerAddresses("inside", true, true);
  private static final ListenerAddresses OUTSIDE = new ListenerAddresses("outside", false, true);

  /** Each listener's address is its name with port 1. */
  private static BrokerImage broker(String first, String... names) {
    List<KafkaListenerAddress> listeners =
        Stream.of(names)
            .map(name -> KafkaListenerAddress.newBuilder().setName(name).setEndpoint(name + ":1"))
            .map(KafkaListenerAddress.Builder::build)
            .toList();
    return new BrokerImage(
        2,
        "i",
        "",
        "",
        "",
        first,
        listeners,
        "",
        "",
        BrokerState.BROKER_STATE_ACTIVE,
        5,
        false,
        "");
  }

  @Test
  void namedListenersMatchByNameInAnyOrder() {
    BrokerImage other = broker("outside:1", "outside", "inside");

    assertThat(INSIDE.of(other)).isEqualTo("inside:1");
    assertThat(OUTSIDE.of(other)).isEqualTo("outside:1");
    assertThat(INSIDE.of(broker("mesh:1", "mesh"))).isEmpty();
  }

  @Test
  void aListenerWithoutANameMatchesOnlyTheFirstOne() {
    var unnamed = new ListenerAddresses("default", true, false);

    assertThat(unnamed.of(broker("inside:1", "inside", "default"))).isEqualTo("inside:1");
    assertThat(INSIDE.of(broker("only:1"))).isEqualTo("only:1");
    assertThat(OUTSIDE.of(broker("only:1"))).isEmpty();
  }
}
