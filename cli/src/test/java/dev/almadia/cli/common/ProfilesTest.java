// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.testing.Cli;
import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Profiles and the order of their sources. No test here connects. */
class ProfilesTest {
  @TempDir Path home;
  private final Cli cli = new Cli();
  private Path file;

  @BeforeEach
  void createProfile() throws IOException {
    cli.environment.put("HOME", home.toString());
    file = home.resolve(".config/almadia/profiles/prod.yaml");
    Path token = Files.writeString(home.resolve("my #1: key"), "ofProfile");
    cli.plain("profile", "create", "prod", "--server", "[::1]:1", "--token-file", token.toString())
        .succeeds();
  }

  @Test
  void createsListsAndDeletes() throws IOException {
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(run("list").succeeds().out())
        .contains("prod", "[::1]:1", "my #1: key")
        .doesNotContain("ofProfile");
    run("create prod --server localhost:1").refuses(ExitCode.PRECONDITION, "--replace");
    run("create ../x --server localhost:1").refuses(ExitCode.USAGE, "not a profile's name");
    run("create x --server localhost:1 --certs " + home)
        .refuses(ExitCode.AUTH, "ca.crt' does not exist");
    run("create x --server localhost:1 --token-file alm_" + "s".repeat(40))
        .refuses(ExitCode.USAGE, "not the token itself");
    run("delete prd").refuses(ExitCode.NOT_FOUND, "did you mean 'prod'");
    run("delete prod").succeeds();
    assertThat(file).doesNotExist();
  }

  /** The descriptor belongs to a file that is deleted, like that of a shell's here-document. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void keepsACopyOfWhatADescriptorHolds() throws IOException {
    Path token = Files.writeString(home.resolve("brief"), "ofPipe").toRealPath();
    try (InputStream open = Files.newInputStream(token);
        Stream<Path> all = Files.list(Path.of("/dev/fd"))) {
      Path descriptor = all.filter(one -> isSame(one, token)).findAny().orElseThrow();
      Files.delete(token);
      run("create prod --replace --server localhost:1 --token-file " + descriptor).succeeds();
      assertThat(open).hasContent("ofPipe");
    }

    assertThat(resolve("prod", Map.of())).isEqualTo("localhost:1 ofPipe");
    run("delete prod").succeeds();
    assertThat(file.getParent()).isEmptyDirectory();
  }

  private static boolean isSame(Path descriptor, Path file) {
    try {
      return Files.isSameFile(descriptor, file);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @Test
  void optionsBeatVariablesWhichBeatOnlyTheProfileOfAVariable() throws IOException {
    cli.environment.putAll(Map.of("ALMADIA_PROFILE", "prod", "ALMADIA_CERTS", "ignored"));
    assertThat(resolve(null, Map.of())).isEqualTo("[::1]:1 ofProfile");
    cli.environment.put("ALMADIA_SERVER", "localhost:2");
    cli.environment.put(
        "ALMADIA_TOKEN_FILE", Files.writeString(home.resolve("t"), "ofVariable").toString());
    assertThat(resolve(null, Map.of())).isEqualTo("localhost:2 ofVariable");
    assertThat(resolve("prod", Map.of())).isEqualTo("[::1]:1 ofProfile");
    assertThat(resolve("prod", Map.of(ProfileKey.SERVER, "localhost:3")))
        .isEqualTo("localhost:3 ofProfile");
    Files.createFile(home.resolve("tls.crt"));
    assertThat(resolve("prod", Map.of(ProfileKey.CERTS, home.toString())))
        .isEqualTo("[::1]:1 none");
  }

  @Test
  void theProfileInUseGivesItsCredentialsToNoOtherServer() throws IOException {
    run("use prd").refuses(ExitCode.NOT_FOUND, "did you mean 'prod'");
    run("use prod").succeeds();
    assertThat(resolve(null, Map.of())).isEqualTo("[::1]:1 ofProfile");
    assertThat(resolve(null, Map.of(ProfileKey.SERVER, "localhost:3")))
        .isEqualTo("localhost:3 none");
    cli.environment.put("ALMADIA_SERVER", "localhost:2");
    assertThat(resolve(null, Map.of())).isEqualTo("localhost:2 none");
    assertThat(run("use prod").err()).contains("ALMADIA_SERVER overrides");
  }

  @Test
  void theChoiceOfAProfileEndsWithNoneOrWithItsDeletion() {
    for (String end : List.of("use --none", "delete prod")) {
      run("use prod").succeeds();
      assertThat(run("list").out()).endsWith("yes\n");
      run(end).succeeds();
      assertThat(file.resolveSibling("in-use")).doesNotExist();
    }
  }

  @Test
  void readsEditedFilesAndNamesTheLineOfAMistake() throws IOException {
    Files.writeString(
        file,
        "\uFEFF# prod\r\nServer: localhost:1 \r\ntoken_file: '~/my #1: key'\r\n",
        StandardCharsets.UTF_16LE);
    assertThat(resolve("prod", Map.of())).isEqualTo("localhost:1 ofProfile");
    for (String line :
        List.of("token: x", "tls: maybe", "SERVER: localhost:2", "ca:", "oidc: id.invalid")) {
      Files.writeString(file, "server: localhost:1\n" + line);
      run("list").refuses(ExitCode.USAGE, "prod.yaml:2: ");
    }
  }

  private Cli.Run run(String line) {
    return cli.plain(("profile " + line).split(" "));
  }

  private String resolve(String profile, Map<ProfileKey, String> given) throws IOException {
    Console console =
        new Console(
            InputStream.nullInputStream(),
            System.out,
            System.err,
            cli.environment,
            false,
            false,
            false);
    ClientOptions options = ConnectionSettings.resolve(console, profile, given, "localhost:9");
    return options.servers().get(0) + " " + options.token().orElse(() -> "none").token();
  }
}
