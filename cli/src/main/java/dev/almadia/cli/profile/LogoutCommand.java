// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.profile;

import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Profiles;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Deletes the tokens of a login. */
@Command(
    name = "logout",
    description = "Delete a login's tokens from this machine.",
    footer = {"  almadia logout --profile me", ""})
@SuppressWarnings("unused") // Read by picocli.
public final class LogoutCommand extends ConsoleCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "A profile with --oidc (env ALMADIA_PROFILE)")
  private @Nullable String profile;

  @Override
  public Integer call() throws IOException {
    Profiles profiles = new Profiles(console);
    console.say(
        profiles.logOut(LoginCommand.chosen(console, profile))
            ? "logged out"
            : "nothing to do: you are not logged in");
    return ExitCode.OK;
  }
}
