// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code produce --from-csv}, as users meet it. */
class ProduceTableTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    cli.run("topics create t").succeeds();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Cli.Run run(String input, String... args) {
    cli.input = input;
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--server", cluster.address()));
    return cli.plain(all.toArray(String[]::new));
  }

  @Test
  void aTableBecomesRecords() {
    String table = "Orders of December;;\n\nid;customer;amount\n7;Olga Müller;3,50\n";
    Cli.Run json = run(table, "produce", "t", "--from-csv", "--key-column", "id");
    Cli.Run headers =
        run(table, "produce", "t", "--from-csv", "--key-column=id", "--value-column=amount");

    assertThat(json.succeeds().err())
        .contains("the header is line 3", "';'", "id, customer, amount", "1 record acknowledged");
    headers.succeeds();
    assertThat(run("", "consume", "t", "-O", "start", "--until-end", "-f", "%k|%v|%h\\n").out())
        .isEqualTo(
            "7|{\"customer\":\"Olga Müller\",\"amount\":\"3,50\"}|\n7|3,50|customer=Olga Müller\n");
  }

  @Test
  void aWrongLineOfATableSaysHowManyRecordsAreIn() {
    String rows = "id,name\n" + "1,a\n".repeat(20_000);
    Cli.Run late = run(rows + "2,b,c\n", "produce", "t", "--from-csv");
    Cli.Run early = run("id,name\n1,a\n2,b,c\n", "produce", "t", "--from-csv");

    assertThat(late.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(late.err())
        .contains("line 20002 is not a valid record: it has 3 columns", "20,000 records before it");
    early.refuses(ExitCode.FAILED, "line 3 is not a valid record", "nothing was sent");
  }

  @Test
  void optionsThatDoNotFitTogetherAreRefused() {
    run("", "produce", "t", "--from-csv", "--from-json").refuses(ExitCode.USAGE, "either");
    run("", "produce", "t", "--key-column", "a").refuses(ExitCode.USAGE, "need --from-csv");
    run("", "produce", "t", "--from-csv", "--key-separator", ",")
        .refuses(ExitCode.USAGE, "has --key-column");
    run("", "produce", "t", "--from-csv", "--column-separator", ", ")
        .refuses(ExitCode.USAGE, "one character");
  }
}
