// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.access.AccessCall.time;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.input.LineReader;
import dev.almadia.cli.oidc.PrivateFiles;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AccessAdmin;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.CreateApiKeyResponse;
import dev.almadia.v1.DeleteApiKeyResponse;
import dev.almadia.v1.ListApiKeysResponse;
import dev.almadia.v1.SetPasswordResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code keys} commands. */
@Command(
    name = "keys",
    description = "Create, list and delete API keys, and set passwords.",
    footer = {
      "  almadia keys create reports --file reports.token",
      "  almadia access grant key:reports reader --topic orders",
      "  almadia consume orders --ca ca.crt --token-file reports.token",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      KeysCommand.Create.class,
      KeysCommand.ListKeys.class,
      KeysCommand.Delete.class,
      KeysCommand.Password.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class KeysCommand {
  private static final long DAYS_MAX = 36_500;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "create",
      description = {
        "Create an API key and print its token. The token cannot be shown again.",
        "To rotate a key, create a second one of the same name, and later delete the first."
      },
      footer = {
        "  almadia keys create reports --file reports.token",
        "  almadia keys create ci --valid 90d",
        ""
      })
  static final class Create implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(paramLabel = "NAME", description = "The key's name; its principal is key:NAME")
    private String name;

    @Option(
        names = "--valid",
        paramLabel = "TIME",
        converter = Units.TimeConverter.class,
        description = "Time until the key expires, such as 90d (default: never)")
    private @Nullable Duration valid;

    @Option(
        names = "--file",
        paramLabel = "FILE",
        description = "Write the token to this file, with mode 0600, instead of printing it")
    private @Nullable Path file;

    @Option(names = "--replace", description = "Replace the file if it exists")
    private boolean replace;

    @Override
    public void run() {
      if (valid != null && (valid.isZero() || valid.toDays() > DAYS_MAX)) {
        throw CliException.usage("--valid must be from 1ms to " + DAYS_MAX + "d");
      }
      if (file != null) {
        checkWritable(file);
      }
      List<String> inherited = call.make(this::rolesWithoutKey);
      CreateApiKeyResponse done =
          call.make(access -> access.createKey(bare(name), valid == null ? Duration.ZERO : valid));
      if (!inherited.isEmpty()) {
        call.console()
            .say(
                ("almadia: warning: key:"
                        + bare(name)
                        + " already has roles, which the new key gets: ")
                    + (String.join(", ", inherited)
                        + "; see: almadia access list key:"
                        + bare(name)));
      }
      String created =
          "created key:" + done.getKey().getName() + " with id " + done.getKey().getId();
      if (file == null) {
        call.printChange(done, done.getToken(), done.getUnconfirmedBrokerIdsList());
        call.console().say(created + "; its token is shown only this once");
        return;
      }
      try {
        PrivateFiles.write(file, done.getToken() + "\n");
      } catch (IOException e) {
        throw new CliException(
            ExitCode.PARTLY_DONE,
            created + ", but cannot write '" + file + "': " + Errors.why(e) + "; delete the key");
      }
      call.printChange(
          done.toBuilder().clearToken().build(),
          created + "; its token is in " + file,
          done.getUnconfirmedBrokerIdsList());
    }

    /** The roles of a name that has no key. A second key is a rotation, which wants them. */
    private List<String> rolesWithoutKey(AccessAdmin access) {
      if (bare(name).isEmpty()
          || access.keys().stream().anyMatch(key -> key.getName().equals(bare(name)))) {
        return List.of();
      }
      return access.bindings("key:" + bare(name)).stream()
          .map(binding -> AccessCall.word(binding.getRole()))
          .toList();
    }

    private void checkWritable(Path target) {
      Path directory = target.toAbsolutePath().getParent();
      boolean exists = Files.exists(target, LinkOption.NOFOLLOW_LINKS);
      if (directory == null
          || !Files.isDirectory(directory)
          || !Files.isWritable(directory)
          || (exists && !Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS))) {
        throw CliException.usage(
            "--file: '" + target + "' is not a regular file in a writable directory");
      }
      if (exists && !replace) {
        throw new CliException(
            ExitCode.PRECONDITION, "'" + target + "' exists; add --replace to replace it");
      }
    }
  }

  @Command(
      name = "list",
      description = "List the API keys, without their secrets.",
      footer = {"  almadia keys list", ""})
  static final class ListKeys implements Runnable {
    @Mixin private AccessCall call;

    @Override
    public void run() {
      List<ApiKey> keys = call.make(AccessAdmin::keys);
      Table table = new Table("NAME", "ID", "CREATED", "EXPIRES");
      for (ApiKey key : keys) {
        table.row(
            key.getName(), key.getId(), time(key.getCreateTimeMs()), time(key.getExpireTimeMs()));
      }
      List<String> users = call.make(AccessAdmin::passwordNames);
      users.forEach(user -> table.row(AccessCall.cell(user), "(password)", "-", "never"));
      call.output()
          .list(
              ListApiKeysResponse.newBuilder().addAllKeys(keys).addAllPasswordNames(users).build(),
              keys,
              table);
    }
  }

  @Command(
      name = "delete",
      description = "Delete API keys. Their streams end; the name keeps its roles.",
      footer = {"  almadia keys delete reports --yes", ""})
  static final class Delete implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(paramLabel = "NAME", description = "The key's name; its principal is key:NAME")
    private String name;

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "Only this key (default: all keys of the name)")
    private @Nullable String id;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public void run() {
      if ("".equals(id)) {
        throw CliException.usage("--id is empty; leave it out to delete all keys of the name");
      }
      if (!yes) {
        Confirmation.ask(
            call.console(),
            "Clients that use the key will be refused.",
            name,
            "deleting key " + name + " needs --yes");
      }
      DeleteApiKeyResponse done =
          call.make(access -> access.deleteKey(bare(name), id == null ? "" : id));
      if (done.getKeysCount() == 0) {
        throw new CliException(ExitCode.NOT_FOUND, "there is no such key; see: almadia keys list");
      }
      call.printChange(
          done,
          "deleted " + Units.count(done.getKeysCount(), "key") + " of " + name,
          done.getUnconfirmedBrokerIdsList());
    }
  }

  @Command(
      name = "password",
      description = {
        "Set a user's password for SCRAM, SASL/PLAIN and HTTP Basic. It is read from the first line of standard input.",
        "Connections that used the old one end."
      },
      footer = {
        "  almadia keys password alice < alice.password",
        "  almadia keys password alice --remove",
        ""
      })
  static final class Password implements Runnable {
    private static final int BYTES_MAX = 1_024;

    @Mixin private AccessCall call;

    @Parameters(paramLabel = "NAME", description = "The user; its principal is key:NAME")
    private String name;

    @Option(names = "--remove", description = "Remove the password")
    private boolean remove;

    @Override
    public void run() {
      String password = remove ? "" : read();
      SetPasswordResponse done =
          call.make(access ->
              remove
                  ? access.removePassword(bare(name))
                  : access.setPassword(bare(name), password));
      if (!done.getChanged()) {
        throw new CliException(
            ExitCode.NOT_FOUND, "this user has no password; see: almadia keys list");
      }
      call.printChange(
          done,
          (remove ? "removed" : "set") + " the password of key:" + bare(name),
          done.getUnconfirmedBrokerIdsList());
    }

    private String firstLine() throws IOException {
      byte[] line = new LineReader(new TextReader(call.console().in()).asUtf8()).next();
      return line == null ? "" : new String(line, StandardCharsets.UTF_8);
    }

    // Standard input is a terminal, so the JDK's console is real wherever there is one.
    private String read() {
      String line;
      var terminal = call.console().inIsTerminal() ? System.console() : null;
      try {
        line =
            terminal != null
                ? new String(
                    Objects.requireNonNullElse(terminal.readPassword("Password: "), new char[0]))
                : firstLine();
      } catch (IOException e) {
        throw CliException.usage("cannot read the password: " + Errors.why(e));
      }
      if (line.isEmpty()
          || line.getBytes(StandardCharsets.UTF_8).length > BYTES_MAX
          || line.indexOf('\uFFFD') >= 0) {
        throw CliException.usage(
            "standard input must have a password of 1 to " + BYTES_MAX + " bytes in UTF-8");
      }
      return line;
    }
  }

  private static String bare(String name) {
    return name.replaceFirst("^key:", "");
  }
}
