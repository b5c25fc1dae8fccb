// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerCheckTest {
  @TempDir Path folder;

  @Test
  void validSettingsPassWithoutTheDataDirectoryAndThePorts() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Cli.Run run = server("--check", "--listen=127.0.0.1:" + taken.getLocalPort()).succeeds();

      assertThat(run.err()).contains("are valid").doesNotContain("warning");
      assertThat(folder).isEmptyDirectory();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "election-timeout-ms=10, 2",
    "no-such-setting=1, 2",
    "certs=FOLDER, 1",
    "jwt-issuer=nowhere, 2"
  })
  void aWrongSettingFailsAsAtAStart(String setting, int exitCode) {
    String flag = "--set=" + setting.replace("FOLDER", folder.toString());

    Cli.Run check = server("--check", flag);

    check.refuses(exitCode, setting.substring(0, setting.indexOf('=')));
    assertThat(check).isEqualTo(server(flag));
  }

  @Test
  void aPortBeyondLoopbackNeedsSecurityOrTheSettingInsecure() {
    server("--check", "--http-listen=0.0.0.0:9402")
        .refuses(ExitCode.FAILED, "http-listen", "certs", "insecure");
    server("--check", "--http-listen=0.0.0.0:9402", "--insecure").succeeds();
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void twoListenersMayShareAPortOnlyAtDifferentAddresses() {
    server("--check", "--insecure", "--http-listen=0.0.0.0:9400")
        .refuses(ExitCode.FAILED, "http-listen", "9400");
    server("--check", "--http-listen=127.0.0.2:9400").succeeds();
  }

  @Test
  void filesThatDoNotStopAStartGiveWarnings() throws IOException {
    Path empty = Files.createFile(folder.resolve("empty"));

    Cli.Run run =
        server(
            "--check",
            "--set=jwt-issuer=issuer",
            "--set=jwt-audience=almadia",
            "--set=jwt-keys=" + empty,
            "--set=object-store=s3://bucket",
            "--set=object-endpoint=http://127.0.0.1:1",
            "--set=object-credentials=file:" + empty);

    assertThat(run.succeeds().err())
        .contains("warning: cannot load jwt-keys", "warning: cannot use object-credentials");
  }

  private Cli.Run server(String... more) {
    List<String> args = new ArrayList<>(List.of("server", "--broker-id=1"));
    args.addAll(List.of("--data=" + folder.resolve("data"), "--initial-brokers=1=127.0.0.1:9401"));
    args.addAll(List.of(more));
    return new Cli().plain(args.toArray(String[]::new));
  }
}
