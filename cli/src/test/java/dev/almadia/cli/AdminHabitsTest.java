// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.v1.Group;
import dev.almadia.v1.Topic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What administrators type: set-up scripts, requests for help, and the tab key. */
class AdminHabitsTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void createTopics() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    for (String name : List.of("old-1", "old-2", "orders")) {
      cluster.topics.put(name, Topic.newBuilder().setTopic(name).setPartitions(2).build());
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Cli.Run type(String line) {
    return cli.plain(line.replace("ADDRESS", cluster.address()).split(" ", -1));
  }

  private List<String> complete(String line) {
    Cli.Run run = type("__complete " + line).succeeds();
    assertThat(run.err()).isEmpty();
    return run.out().lines().toList();
  }

  @Test
  void ifNotExistsExcusesOnlyAnExistingTopic() {
    cli.run("topics create orders").refuses(ExitCode.PRECONDITION, "exists");
    assertThat(cli.run("topics create orders -p 9 --if-not-exists").succeeds().out())
        .containsPattern("orders +2");
    cli.run("topics create new -p 0 --if-not-exists").refuses(ExitCode.USAGE, "partitions");
  }

  @Test
  void ifExistsSkipsAMissingTopic() {
    cli.run("topics alter gone --label a=b --if-exists").succeeds();
    cli.run("topics describe gone --if-exists").succeeds();
    cli.run("topics delete old-1 gone old-2 old-1 --if-exists -y").succeeds();
    assertThat(cluster.topics).containsOnlyKeys("orders");
  }

  @Test
  void noTopicIsDeletedUnlessAllExistAndAreConfirmed() {
    cli.run("topics delete old-1 gone -y").refuses(ExitCode.NOT_FOUND, "gone");
    cli.run("topics delete old-1 old-2").refuses(ExitCode.USAGE, "needs --yes");
    cli.run("topics delete old-1 old-2 --dry-run").succeeds();
    cli.inIsTerminal = true;
    cli.input = "old-1\nno\n";
    assertThat(cli.run("topics delete old-1 old-2").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(cluster.topics).hasSize(3);
  }

  @Test
  void commonOptionsMayStandBeforeAClientCommand() {
    assertThat(type("--server ADDRESS -v topics -o jsonl list").succeeds().out()).hasLineCount(3);
    type("--server ADDRESS topics lst").refuses(ExitCode.USAGE, "did you mean 'list'");
    type("--certs folder server --check").refuses(ExitCode.USAGE, "options go after the command");
  }

  @Test
  void nothingBehindTwoHyphensIsRewritten() {
    Console console = Console.ofProcess();
    CommandLine root = RootCommand.tree(new CommandFactory(console), "queues", List.of());
    String tail = " -- help --topic t --brokers b -y --";
    List<String> typed = List.of(("--brokers h queues work help t" + tail).split(" "));
    String[] ordered = new CommandWords(console, typed).ordered(root).toArray(String[]::new);
    assertThat(String.join(" ", KafkaHabits.rewrite(root, ordered)))
        .isEqualTo("queues work --server h help t" + tail);
  }

  @Test
  void helpShowsOwnOptionsBeforeCommonOnes() {
    String help = type("help topics create").succeeds().out();
    assertThat(help)
        .isEqualTo(type("topics create --help").out())
        .containsSubsequence("Options:", "--partitions", "--history", "Common options:", "--ca");
    assertThat(help).containsOnlyOnce("--ca");
    type("help topics craete").refuses(ExitCode.USAGE, "did you mean 'create'");
  }

  @Test
  void helpGroupsTheCommands() {
    assertThat(type("help").succeeds().out())
        .containsSubsequence(
            "Run brokers:", "Operate a cluster:", "  repair ", "Other commands:\n  explain");
  }

  @Test
  void completionOffersWhatTheArgumentTakes() {
    assertThat(complete("--server ADDRESS topics delete orders ol"))
        .containsExactly("words", "old-1", "old-2");
    assertThat(complete("groups seek --server ADDRESS --topic=or"))
        .containsExactly("words", "--topic=orders");
    assertThat(complete("topics alter t --config max"))
        .containsExactly("words", "max.batch.bytes=");
    assertThat(complete("topics alter t --set tiering=o"))
        .containsExactly("words", "tiering=off", "tiering=on");
    assertThat(complete("apply -f ")).containsExactly("files");
  }

  @Test
  void completionLeavesOutNamesThatAreOptionsOrControlTheTerminal() {
    for (String name : List.of("a b", "--yes", "two\nlines", "\033[2J")) {
      cluster.groups.groups.put(name, Group.newBuilder().setGroup(name).build());
    }
    assertThat(complete("groups lag --server ADDRESS ")).containsExactly("words", "a b");
  }

  @Test
  void completionIsSilentIfItCannotAsk(@TempDir Path folder) {
    assertThat(complete("get --server ADDRESS --ca " + folder.resolve("none") + " "))
        .containsExactly("words");
  }

  @Test
  @Tag("integration")
  void bashQuotesNamesAndKeepsAddressesWhole(@TempDir Path folder) throws Exception {
    String tab =
        """
        almadia() { [[ $5 == h:1 ]] && printf '%s\\n' words 'a:$(echo b)'; }
        COMP_WORDBREAKS=':=' COMP_LINE='almadia groups lag --server h:1 a:'
        COMP_POINT=${#COMP_LINE}
        _complete_almadia
        printf %s "${COMPREPLY[@]}"
        """;
    Path script = Files.writeString(folder.resolve("tab"), type("completion bash").out() + tab);
    Process bash = new ProcessBuilder("bash", script.toString()).start();
    assertThat(bash.getInputStream()).hasContent("\\$\\(echo\\ b\\)");
  }
}
