// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.VirtualBroker.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metrics.Defects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CleanupTest {
  @Test
  void aRefusalDoesNotHideTheDefectOfItsCleanup() {
    Defects defects = new Defects((where, cause) -> {});
    CompletableFuture<String> step = new CompletableFuture<>();
    var cleaned =
        step.whenComplete(
            Cleanup.of((answer, thrown) -> {
              throw new IllegalStateException("planted");
            }));

    defects.run(() -> step.completeExceptionally(new BrokerException(Retryable.metadataBehind())));

    assertThat(errorOf(cleaned)).isEqualTo(Retryable.metadataBehind());
    assertThat(defects.count()).isOne();
  }
}
