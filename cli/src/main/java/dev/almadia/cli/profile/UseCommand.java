// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.profile;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ProfileKey;
import dev.almadia.cli.common.Profiles;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Chooses the default profile. */
@Command(
    name = "use",
    description = "Choose the profile for commands that name neither a profile nor a server.",
    footer = {"  almadia profile use prod", "  almadia profile use --none", ""})
@SuppressWarnings("unused") // Filled in by picocli.
final class UseCommand extends ConsoleCommand {
  @Parameters(arity = "0..1", paramLabel = "NAME", description = "The profile's name")
  private @Nullable String name;

  @Option(names = "--none", description = "Use no profile by default")
  private boolean none;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Override
  public Integer call() throws IOException {
    if (none == (name != null)) {
      throw CliException.usage("give either NAME or --none; see: almadia profile list");
    }
    Profiles profiles = new Profiles(console);
    if (name == null) {
      profiles.useNone();
      console.say("no profile is in use");
    } else {
      String server = profiles.read(name).get(ProfileKey.SERVER);
      profiles.use(name);
      console.say("using profile " + name + ", with " + server);
    }
    for (String variable : List.of("ALMADIA_PROFILE", "ALMADIA_SERVER")) {
      if (!console.environment().getOrDefault(variable, "").isEmpty()) {
        console.say("almadia: warning: " + variable + " overrides this choice; unset it");
      }
    }
    return ExitCode.OK;
  }
}
