// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaHabitsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "consume --brokers h --topic t --max-messages=3 | consume t --server h --count 3",
        "topic create -p 6 --topic=t | topic create t -p 6",
        "get --topic t k | get t k",
        "produce t -k --topic | produce t -k --topic",
        "consume -g g -- --topic | consume -g g -- --topic",
        "consume --group g --topic a --topic b | consume a b --group g",
        "groups describe --group g | groups describe g",
        "groups reset-offsets --topic t --to-earliest --group g | groups reset-offsets g --to start --dry-run t",
        "groups reset-offsets g --shift-by -5 --execute | groups reset-offsets g --shift -5 --yes",
        "groups seek g --to-latest | groups seek g --to end",
        "certs init --brokers 1=h | certs init --brokers 1=h",
        "access grant p reader --topic t --group g | access grant p reader --topic t --group g"
      })
  @Tag("integration")
  void onlyFreeNamesAreRewritten(String typed, String meant) {
    assertThat(KafkaHabits.rewrite(Main.commandLine(Console.ofProcess()), typed.split(" ", -1)))
        .containsExactly(meant.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "topics create | TOPIC is missing; see: almadia topics create --help",
        "get | TOPIC and KEY are missing",
        "topics create a b | one argument too many: 'b'",
        "produce a --from-csv t.csv | 't.csv'; --from-csv takes no value; give a file with --file",
        "produce a --whole=a.png | neither true nor false; give a file with --file FILE",
        "produce a t.txt | too many: 't.txt'; give a file with --file FILE",
        "produce a --encode orders-value | 'orders-value'; --encode takes no value",
        "get a k --decode json | 'json'; --decode takes no value; see:",
        "topics create a -p x | --partitions: 'x' is not a whole number",
        "topics create a -p -r 1 | --partitions needs a value before '-r'",
        "consume a --count | --count needs a value",
        "consume a -p 1,x | --partition: 'x' is not a whole number",
        "consume a -o xml | --output: 'xml' is not one of table, json, jsonl, yaml",
        "consume a --from-beginning -O end | leave out --offset",
        "consume a -g g --offset start | leave out --offset and --partition. --from says",
        "consume a --untl-end | there is no option '--untl-end'",
        "topics list --server a --server b | --server is given twice",
        "topics list --server 9400 | is not a host:port",
        "topics alter a --config x | --config: 'x' is not KEY=VALUE",
        "bench consume | --topic=TOPIC is missing",
        "server | almadia server --dev",
        "health | see: almadia --help; did you mean 'cluster health'?",
        "topicz list | there is no command 'topicz'; see: almadia --help; did you mean 'topics'?"
      })
  void aWrongCommandLineGetsOnePlainLine(String typed, String said) {
    Cli.Run run = new Cli().plain(typed.split(" ", -1));

    run.refuses(ExitCode.USAGE, said);
    assertThat(run.err()).doesNotContain("?;", "index", "Invalid value", "Missing required");
  }
}
