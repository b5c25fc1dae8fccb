// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import com.google.protobuf.Message;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AccessAdmin;
import dev.almadia.client.AlmadiaClient;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;

/** The global options, the call and the output that the commands of this package share. */
final class AccessCall {
  /** A change waits until every reachable broker has applied it. */
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(15);

  private final Console console;

  @Mixin private GlobalOptions global;

  AccessCall(Console console) {
    this.console = console;
  }

  <R> R make(Function<AccessAdmin, R> request) {
    return withClient(client -> request.apply(client.access()));
  }

  <R> R withClient(Function<AlmadiaClient, R> request) {
    try (AlmadiaClient client = global.connect(global.timeoutOr(TIMEOUT_DEFAULT))) {
      return request.apply(client);
    }
  }

  Console console() {
    return console;
  }

  Output output() {
    return new Output(console, global);
  }

  /** Prints a change's response, or one line for people, and warns of brokers that lack it. */
  void printChange(Message response, String line, List<Integer> unconfirmed) {
    output().tree(Json.of(response), () -> line + "\n");
    for (int brokerId : unconfirmed) {
      console.say(
          "almadia: broker "
              + brokerId
              + " has not confirmed the change; it uses the old state until it has caught up");
    }
  }

  /** The word for a role, permission or mode, such as {@code topic-read}. */
  static String word(Enum<?> value) {
    return value
        .name()
        .replaceFirst("^(ACCESS_ROLE|PERMISSION|SECURITY_MODE)_", "")
        .toLowerCase(Locale.ROOT)
        .replace('_', '-');
  }

  /** The role or permission with this word. */
  static <E extends Enum<E>> E parse(E[] values, String kind, String typed) {
    List<E> known =
        Stream.of(values)
            .filter(value -> !word(value).matches("unspecified|unrecognized"))
            .toList();
    return known.stream()
        .filter(value -> word(value).equalsIgnoreCase(typed.replace('_', '-')))
        .findFirst()
        .orElseThrow(() ->
            CliException.usage(
                "'"
                    + typed
                    + "' is not a "
                    + kind
                    + "; use one of "
                    + known.stream().map(AccessCall::word).collect(Collectors.joining(", "))));
  }

  /** A table cell for a name that a caller chose, which may be empty or long. */
  static String cell(String text) {
    return text.isEmpty() ? "-" : Errors.oneLine(text);
  }

  static String time(long epochMs) {
    return Units.instant(epochMs - epochMs % 1_000);
  }
}
