// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The arguments of {@code almadia chaos}. A run has time limits, so the gate makes it. */
class ChaosCommandTest {
  private static Cli.Run run(String... args) {
    return new Cli().plain(args);
  }

  @Test
  void whatThereIsNotIsOneLineWithWhatWasMeant() {
    run("chaos", "run", "smok").refuses(ExitCode.USAGE, "no plan 'smok'; did you mean 'smoke'?");
    run("chaos", "run", "--faults", "freez").refuses(ExitCode.USAGE, "did you mean 'freeze'?");
    run("chaos", "run", "--brokers", "0").refuses(ExitCode.USAGE, "brokers must be from 1 to 9");
  }

  @Test
  void aClusterRefusesBadOptionsBeforeItStarts() {
    run("chaos", "cluster", "--brokers", "8").refuses(ExitCode.USAGE, "from 1 to 7");
    run("chaos", "cluster", "--set", "kafka-listen=off").refuses(ExitCode.USAGE, "leave out --set");
    run("chaos", "cluster", "--set", "zonee=a").refuses(ExitCode.USAGE, "did you mean 'zone'?");
    run("chaos", "exec", "--faults", "heal", "--", "true")
        .refuses(ExitCode.USAGE, "no fault 'heal'");
  }

  @Test
  void execWithholdsTheCredentialsOfAnotherCluster() {
    Map<String, String> environment = new HashMap<>(Map.of("ALMADIA", "kept"));
    for (String name : List.of("SERVER", "PROFILE", "CLIENT_CERTS", "CLIENT_CA", "TOKEN_FILE")) {
      environment.put("ALMADIA_" + name, "production");
    }

    UserProgram.pointAt(environment, "a:1", "a:2");

    assertThat(environment)
        .isEqualTo(
            Map.of("ALMADIA", "kept", "ALMADIA_SERVER", "a:1", "KAFKA_BOOTSTRAP_SERVERS", "a:2"));
  }

  @Test
  void execFindsAMissingProgramBeforeBrokersStart() {
    run("chaos", "exec", "--", "./no-such-program", "--help").refuses(127, "no such program");
  }

  @Test
  @Tag("integration")
  void execPassesArgumentsAndExitCodeOnAndSaysThatNoFaultCame(@TempDir Path folder) {
    Path seen = folder.resolve("seen");
    String script = "echo \"$* $ALMADIA_SERVER $KAFKA_BOOTSTRAP_SERVERS\" >\"$0\"; exit 42";
    String untouched = "--seed 1 @pom.xml -- --topic t -h";
    List<String> args =
        new ArrayList<>(
            List.of("chaos", "exec", "--brokers=1", "--", "sh", "-c", script, seen.toString()));
    args.addAll(List.of(untouched.split(" ")));

    Cli.Run run = run(args.toArray(String[]::new));

    assertThat(run.exitCode()).as(run.err()).isEqualTo(42);
    assertThat(run.err()).contains("ended before any fault");
    assertThat(seen).content().matches(untouched + "( 127.0.0.1:\\d+){2}\n");
    assertThat(Path.of(run.err().split("the logs are in ")[1].split("\n")[0])).doesNotExist();
  }

  @Test
  void refusesProcessorsOutOfRange() {
    run("chaos", "run", "--processors", "-1").refuses(ExitCode.USAGE, "from 0 to 128");
    run("chaos", "run", "--processors", "129").refuses(ExitCode.USAGE, "from 0 to 128");
  }

  @Test
  void brokersGetTheCollectorThatTheLauncherChoosesForTheirProcessors() {
    assertThat(BrokerCommandLine.get(16))
        .contains("-XX:ActiveProcessorCount=16", "-XX:+UseParallelGC")
        .doesNotContain("-XX:+UseSerialGC");
    assertThat(BrokerCommandLine.get(2)).contains("-XX:ActiveProcessorCount=2", "-XX:+UseSerialGC");
  }

  @Test
  void brokersSeeThisMachinesProcessorsByDefault() {
    assertThat(BrokerCommandLine.get(0)).noneMatch(word -> word.contains("ActiveProcessorCount"));
  }
}
