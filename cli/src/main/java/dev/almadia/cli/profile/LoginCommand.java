// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.profile;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConnectionSettings;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ProfileKey;
import dev.almadia.cli.common.Profiles;
import dev.almadia.cli.oidc.Issuer;
import dev.almadia.cli.oidc.Login;
import dev.almadia.cli.oidc.LoginException;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Logs a person in with the device authorization grant. */
@Command(
    name = "login",
    description = {
      "Log in at a profile's issuer, by confirming a code in any browser.",
      "Later commands renew the token for as long as the issuer allows."
    },
    footer = {"  almadia login --profile me", ""})
@SuppressWarnings("unused") // Read by picocli.
public final class LoginCommand implements Callable<Integer>, Issuer.User {
  static final String SCOPE_DEFAULT = "openid offline_access";

  private final Console console;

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

  LoginCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    Profiles profiles = new Profiles(console);
    String name = chosen(console, profile);
    Map<ProfileKey, String> settings = profiles.read(name);
    Login login = profiles.login(name);
    ClientOptions cluster = ConnectionSettings.toClientOptions(settings);
    try {
      String scope = settings.getOrDefault(ProfileKey.SCOPE, SCOPE_DEFAULT);
      login.start(scope, this, token -> refusalOf(cluster.withToken(() -> token)));
    } catch (LoginException e) {
      throw new CliException(ExitCode.AUTH, "login failed: " + e.getMessage());
    } catch (IOException e) {
      throw new CliException(ExitCode.UNAVAILABLE, "login failed: " + e.getMessage());
    }
    console.say("logged in; next: almadia access whoami --profile " + name);
    return ExitCode.OK;
  }

  /** A broker that does not answer ends the command as it ends any other. */
  private static Optional<String> refusalOf(ClientOptions options) {
    try (AlmadiaClient client = ConnectionSettings.connect(options)) {
      WhoAmIResponse me = client.access().whoAmI();
      // A cluster that only observes serves the caller of a wrong token as one without credentials.
      return me.getMode() == SecurityMode.SECURITY_MODE_OBSERVE
              && !me.getPrincipal().startsWith("jwt:")
          ? Optional.of("it has ignored them, because it only observes")
          : Optional.empty();
    } catch (AlmadiaException e) {
      if (e.code() != Status.Code.UNAUTHENTICATED) {
        throw e;
      }
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void prompt(String page, String code) {
    console.err().println("Open " + page);
    console.err().println("and confirm the code " + code);
  }

  @Override
  public void pause(Duration time) throws InterruptedException {
    Thread.sleep(time.toMillis());
  }

  static String chosen(Console console, @Nullable String option) {
    String named = ConnectionSettings.profileName(console, option);
    String name = option == null && named.isEmpty() ? new Profiles(console).inUse() : named;
    if (name.isEmpty()) {
      throw CliException.usage("give --profile NAME; see: almadia profile create --help");
    }
    return name;
  }
}
