// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.v1.GoingAway;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GoAwayNotifierTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aStopThatBeginsDuringATurnIsNotTakenForADrain(int readsBeforeStop) {
    var notifier = new GoAwayNotifier(stoppingAfter(readsBeforeStop));

    assertThat(Stream.generate(notifier::turn).limit(5).filter(Objects::nonNull))
        .extracting(GoingAway::getReason)
        .containsExactly("the broker is stopping");
  }

  private static BrokerContext stoppingAfter(int reads) {
    var readsLeft = new AtomicInteger(reads);
    return (BrokerContext)
        Proxy.newProxyInstance(
            BrokerContext.class.getClassLoader(),
            new Class<?>[] {BrokerContext.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "isShuttingDown", "isLeaving" -> readsLeft.getAndDecrement() <= 0;
                  case "image" -> MetadataImage.EMPTY;
                  case "nanoTime" -> 0L;
                  case "brokerId" -> 1;
                  default -> null;
                });
  }
}
