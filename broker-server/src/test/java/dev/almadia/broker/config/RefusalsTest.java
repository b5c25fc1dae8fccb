// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RefusalsTest {
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Refusals refusals = new Refusals();

  @Test
  void theFirstRefusalIsLoggedAtOnceAndLaterOnesOnceAMinute() {
    refusals.note("groups", "No room");
    assertThat(refusals.takeWarnings(7)).containsExactly("A limit was reached once. No room");

    refusals.note("groups", "No room");
    refusals.note("groups", "Still none");
    assertThat(refusals.takeWarnings(MINUTE_NANOS)).isEmpty();
    assertThat(refusals.takeWarnings(7 + MINUTE_NANOS))
        .containsExactly("A limit was reached 2 times. Still none");
  }

  @Test
  void aRefusalIsForgottenAfterFiveMinutes() {
    refusals.note("groups", "No room");
    refusals.takeWarnings(0);

    refusals.takeWarnings(5 * MINUTE_NANOS - 1);
    assertThat(refusals.has("groups")).isTrue();
    assertThat(refusals.has("jobs")).isFalse();
    refusals.takeWarnings(5 * MINUTE_NANOS);
    assertThat(refusals.has("groups")).isFalse();
  }
}
