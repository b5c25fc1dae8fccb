// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.profile;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConnectionSettings;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.CredentialOptions;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.common.ProfileKey;
import dev.almadia.cli.common.Profiles;
import dev.almadia.cli.text.Table;
import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code profile} commands. */
@Command(
    name = "profile",
    aliases = "profiles",
    description = "Save the brokers and credentials of a cluster under a name.",
    footer = {
      "  almadia profile create prod --server broker1:9400 --certs certs/admin",
      "  almadia topics list --profile prod",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      ProfileCommand.Create.class,
      ProfileCommand.ListProfiles.class,
      UseCommand.class,
      ProfileCommand.Delete.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class ProfileCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "create",
      description = {
        "Create a profile in ~/.config/almadia/profiles.",
        "It stores the paths of credential files. Credentials from a pipe, such as /dev/stdin, are copied to a private file beside the profile."
      },
      footer = {
        "  almadia profile create prod --server broker1:9400 --certs certs/admin",
        "  almadia profile create ci --server broker1:9400 --ca ca.crt --token-file ci.token",
        "  almadia profile create me --server broker1:9400 --tls --oidc https://id.example.com",
        ""
      })
  static final class Create extends ConsoleCommand {
    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "Show this help")
    private boolean help;

    @Parameters(paramLabel = "NAME", description = "The profile's name")
    private String name;

    @Option(
        names = "--server",
        required = true,
        paramLabel = "HOST:PORT[,...]",
        description = "The cluster's brokers")
    private String server;

    @Mixin private CredentialOptions credentials;

    @Option(
        names = "--oidc",
        paramLabel = "ISSUER",
        description = "URL of the OpenID Connect issuer for 'almadia login'")
    private String oidc = "";

    @Option(
        names = "--client-id",
        paramLabel = "ID",
        description =
            "The public client at the issuer (default " + Profiles.CLIENT_ID_DEFAULT + ")")
    private String clientId = "";

    @Option(
        names = "--scope",
        paramLabel = "SCOPES",
        description = "Scopes to request (default '" + LoginCommand.SCOPE_DEFAULT + "')")
    private String scope = "";

    @Option(
        names = "--audience",
        paramLabel = "NAME",
        description = "The brokers' jwt-audience; it is requested, and chooses the token")
    private String audience = "";

    @Option(
        names = "--oidc-ca",
        paramLabel = "FILE",
        description = "CA of the issuer's certificate, if it is a private one")
    private String oidcCa = "";

    @Option(names = "--replace", description = "Replace the profile if it exists")
    private boolean replace;

    @Override
    public Integer call() throws IOException {
      Profiles profiles = new Profiles(console);
      if (!replace && Files.exists(profiles.file(name))) {
        throw new CliException(
            ExitCode.PRECONDITION, "profile '" + name + "' exists; add --replace to replace it");
      }
      if (oidc.isEmpty() && !(clientId + scope + audience + oidcCa).isEmpty()) {
        throw CliException.usage("--client-id, --scope, --audience and --oidc-ca need --oidc");
      }
      Map<ProfileKey, String> settings = credentials.settings();
      settings.put(ProfileKey.OIDC, oidc);
      settings.put(ProfileKey.OIDC_CA, oidcCa);
      settings.put(ProfileKey.CLIENT_ID, clientId);
      settings.put(ProfileKey.SCOPE, scope);
      settings.put(ProfileKey.AUDIENCE, audience);
      settings.values().removeIf(String::isEmpty);
      settings.put(ProfileKey.SERVER, server);
      // Creating a client checks the files, and that a token would be encrypted. It calls nobody.
      ClientOptions options = ConnectionSettings.toClientOptions(settings);
      ConnectionSettings.connect(oidc.isEmpty() ? options : options.withToken(() -> "")).close();
      settings.replaceAll(
          (key, value) -> key.isPath() ? Path.of(value).toAbsolutePath().toString() : value);
      profiles.write(name, settings);
      boolean _ = profiles.logOut(name);
      console.say(
          "saved "
              + profiles.file(name)
              + "; next: almadia "
              + (oidc.isEmpty() ? "access whoami" : "login")
              + " --profile "
              + name);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      description = "List the profiles.",
      footer = {"  almadia profile list", ""})
  static final class ListProfiles extends ConsoleCommand {
    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "Show this help")
    private boolean help;

    @Option(
        names = {"-o", "--output"},
        paramLabel = "FORMAT",
        description = "table, json, jsonl or yaml")
    private GlobalOptions.Format format = GlobalOptions.Format.table;

    @Override
    public Integer call() {
      Profiles profiles = new Profiles(console);
      JsonObject all = new JsonObject();
      Table table = new Table("NAME", "SERVER", "CREDENTIALS", "IN USE");
      String inUse = profiles.inUse();
      for (String name : profiles.names()) {
        Map<ProfileKey, String> settings = profiles.read(name);
        JsonObject fields = new JsonObject();
        settings.forEach((key, value) -> fields.addProperty(key.key(), value));
        all.add(name, fields);
        table.row(
            name,
            settings.getOrDefault(ProfileKey.SERVER, "-"),
            Stream.of(ProfileKey.OIDC, ProfileKey.TOKEN_FILE, ProfileKey.CERTS)
                .filter(settings::containsKey)
                .map(key -> key.key() + " " + settings.get(key))
                .findFirst()
                .orElse("-"),
            name.equals(inUse) ? "yes" : "-");
      }
      new Output(console, format).tree(all, table);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description = "Delete a profile and its login. The files that it names stay.",
      footer = {"  almadia profile delete prod", ""})
  static final class Delete extends ConsoleCommand {
    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "Show this help")
    private boolean help;

    @Parameters(paramLabel = "NAME", description = "The profile's name")
    private String name;

    @Override
    public Integer call() throws IOException {
      Profiles profiles = new Profiles(console);
      profiles.delete(name);
      console.say("deleted profile " + name);
      return ExitCode.OK;
    }
  }
}
