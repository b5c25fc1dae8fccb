// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.client.AlmadiaException;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The option {@code --if-exists}. Filled in by picocli. */
final class IfExistsOption {
  @Option(names = "--if-exists", description = "Succeed also if the topic does not exist")
  private boolean isGiven;

  /**
   * Runs an action on a topic. If the option excuses a missing topic, it says so and returns
   * nothing.
   */
  <T> Optional<T> attempt(String topic, Console console, Supplier<T> action) {
    try {
      return Optional.of(action.get());
    } catch (AlmadiaException e) {
      if (!isGiven || !e.reason().equals("TOPIC_NOT_FOUND")) {
        throw e;
      }
      console.say("topic '" + Errors.oneLine(topic) + "' does not exist; skipped");
      return Optional.empty();
    }
  }
}
