// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.help;

import com.google.gson.JsonObject;
import dev.almadia.broker.config.Version;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.GetServerInfoResponse;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** Prints the version of this command, and of a broker if one answers. */
@Command(
    name = "version",
    description = "Show the version of the CLI, and of the broker if one responds.",
    footer = {"  almadia version", "  almadia version -o json", ""})
public final class VersionCommand extends ClientCommand {
  @Override
  public Integer call() {
    JsonObject tree = new JsonObject();
    tree.addProperty("client", version());
    Table table = new Table("PART", "VERSION").row("almadia", version());
    try (AlmadiaClient client = global.connect(global.timeoutOr(Duration.ofSeconds(1)))) {
      GetServerInfoResponse info = client.admin().serverInfo();
      tree.add("server", Json.of(info));
      table.row("broker " + info.getBrokerId(), info.getVersion());
    } catch (AlmadiaException e) {
      if (global.verbose) {
        console.say(Errors.line("asking the broker for its version", e));
      }
    }
    output().tree(tree, table);
    return ExitCode.OK;
  }

  public static String version() {
    return Version.current();
  }

  public static final class Provider implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"almadia " + version()};
    }
  }
}
