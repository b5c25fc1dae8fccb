// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegexesTest {
  @Test
  void aRegexMatchesWholeNames() {
    assertThat(
            Stream.of("orders", "orders-12", "my-orders")
                .filter(Regexes.compile("orders(-[0-9]{1,3})?").value()))
        .containsExactly("orders", "orders-12");
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "(a)\\1", "((a{1000}){1000}){1000}", "(a{200}){200}"})
  void whatIsNoRe2OrUnrollsTooFarIsRefused(String regex) {
    assertThat(Regexes.compile(regex).isRefused()).isTrue();
  }

  @Test
  void aRegexThatExhaustsTheStackIsRefused() {
    assertThat(onSmallStack(() -> Regexes.compile("(?:^^^^^^^^^){1000}").isRefused())).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"(()()){1000}", "o(()()){1000}"})
  void aStoredRegexThatExhaustsTheStackDoesNotMatch(String regex) {
    assertThat(onSmallStack(() -> Regexes.ofStored(regex).test("orders"))).isFalse();
  }

  /** Compiled code has smaller frames, and may get by with the usual stack. */
  private static boolean onSmallStack(Supplier<Boolean> step) {
    return CompletableFuture.supplyAsync(
            step, task -> new Thread(null, task, "small-stack", 256 << 10).start())
        .join();
  }
}
