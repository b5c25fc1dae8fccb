// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import dev.almadia.broker.security.tls.CertificateFiles;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Units;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The {@code certs} commands. They work on files and need no broker. */
@Command(
    name = "certs",
    description = "Create, renew and check TLS certificates for brokers and clients.",
    footer = {
      "  almadia certs init --brokers 1=host1,2=host2,3=host3",
      "  almadia certs issue --client billing",
      "  almadia certs show",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      CertsCommand.Init.class,
      CertsCommand.Issue.class,
      CertsCommand.Show.class,
      CertsCommand.Renew.class,
      CertsCommand.ReplaceCa.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class CertsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  static final class Common {
    @Option(
        names = "--dir",
        paramLabel = "DIR",
        description = "Directory of the CA and its certificates (default certs)")
    private Path directory = Path.of("certs");

    @Option(
        names = {"-o", "--output"},
        paramLabel = "FORMAT",
        description = "table, json, jsonl or yaml")
    private GlobalOptions.Format format = GlobalOptions.Format.table;

    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "Show this help")
    private boolean help;

    /** Lists the written directories, and says what to do with them. */
    int report(Console console, List<Path> written, String next) {
      int exitCode = CertificateReport.print(written, null, console, format);
      console.say("almadia: " + next);
      return exitCode;
    }
  }

  static final class Lifetime implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration valid = new Units.TimeConverter().convert(text);
      if (valid.toSeconds() < 1 || valid.compareTo(KeyAndCertificate.CA_VALID) > 0) {
        throw new TypeConversionException("'" + text + "' is not between 1s and 3650d");
      }
      return valid;
    }
  }

  @Command(
      name = "init",
      description = "Create a CA, a certificate for each broker, and one for the administrator.",
      footer = {
        "  almadia certs init --brokers 1=host1,2=host2,3=host3",
        "  almadia certs init --brokers 1=10.0.0.1+broker-1.example.org",
        "  almadia certs init --brokers 'all=*.example.org'  # shared by all brokers",
        ""
      })
  static final class Init extends ConsoleCommand {
    @Option(
        names = "--brokers",
        required = true,
        paramLabel = "ID=HOST,...",
        description = "The brokers with their advertised hosts; + joins several hosts of a broker")
    private String brokers;

    @Option(
        names = "--valid",
        paramLabel = "TIME",
        converter = Lifetime.class,
        description = "Lifetime, such as 90d (default 365d)")
    private Duration valid = CertificateAuthority.VALID_DEFAULT;

    @Mixin private Common common;

    @Override
    public Integer call() {
      List<BrokerHosts> parsed = BrokerHosts.parseList(brokers);
      CertificateAuthority authority = CertificateAuthority.create(common.directory);
      parsed.forEach(broker -> authority.issueBroker(broker, valid));
      Path admin = authority.issueClient("admin", valid);
      return common.report(
          console,
          authority.issued(),
          "start each broker with --certs and its directory; run commands with --certs "
              + admin
              + "; keep "
              + common.directory.resolve("ca")
              + " off the brokers");
    }
  }

  @Command(
      name = "issue",
      description = "Issue a certificate for a broker or a client, or replace the one that it has.",
      footer = {
        "  almadia certs issue --broker 4=host4",
        "  almadia certs issue --client billing --valid 90d",
        ""
      })
  static final class Issue extends ConsoleCommand {
    @Option(
        names = "--broker",
        paramLabel = "ID=HOST",
        description = "A broker with its advertised host; + joins several hosts")
    private @Nullable String broker;

    @Option(names = "--client", paramLabel = "NAME", description = "A client's name")
    private @Nullable String client;

    @Option(
        names = "--valid",
        paramLabel = "TIME",
        converter = Lifetime.class,
        description = "Lifetime, such as 90d (default 365d)")
    private Duration valid = CertificateAuthority.VALID_DEFAULT;

    @Mixin private Common common;

    @Override
    public Integer call() {
      if (client != null && broker == null) {
        Path written = CertificateAuthority.open(common.directory).issueClient(client, valid);
        return common.report(
            console, List.of(written), "give " + client + " a role with 'almadia access grant'");
      }
      if (client != null || broker == null) {
        throw CliException.usage("give either --broker ID=HOST or --client NAME");
      }
      List<BrokerHosts> parsed = BrokerHosts.parseList(broker);
      CertificateAuthority authority = CertificateAuthority.open(common.directory);
      List<Path> written = parsed.stream().map(one -> authority.issueBroker(one, valid)).toList();
      return common.report(
          console, written, "copy the directory to the broker, and name it with --certs");
    }
  }

  @Command(
      name = "show",
      description =
          "Show names, days left and fingerprints. Exits with 1 if a directory is unusable.",
      footer = {"  almadia certs show", "  almadia certs show /etc/almadia/certs -o json", ""})
  static final class Show extends ConsoleCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "DIR",
        description =
            "One certificate directory, from any CA, or a directory of them (default: --dir)")
    private @Nullable Path named;

    @Option(
        names = "--host",
        paramLabel = "HOST",
        description = "Check it as a broker with this internal host would")
    private @Nullable String host;

    @Mixin private Common common;

    @Override
    public Integer call() {
      Path directory = named == null ? common.directory : named;
      boolean isSingle =
          Files.exists(directory.resolve(CertificateFiles.CA))
              || Files.exists(directory.resolve(CertificateFiles.CERTIFICATE));
      List<Path> found = isSingle ? List.of(directory) : CertificateAuthority.issuedIn(directory);
      if (found.isEmpty()) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "'"
                + directory
                + "' is not a directory with ca.crt, tls.crt and tls.key; 'almadia certs init' creates them");
      }
      return CertificateReport.print(found, host, console, common.format);
    }
  }

  @Command(
      name = "renew",
      description = "Replace keys and certificates with new ones of the same names.",
      footer = {"  almadia certs renew", "  almadia certs renew broker-2 billing", ""})
  static final class Renew extends ConsoleCommand {
    @Parameters(paramLabel = "NAME", description = "Directories in --dir (default: all)")
    private List<Path> names = new ArrayList<>();

    @Option(
        names = "--valid",
        paramLabel = "TIME",
        converter = Lifetime.class,
        description = "Lifetime, such as 90d (default: as before)")
    private @Nullable Duration valid;

    @Mixin private Common common;

    @Override
    public Integer call() {
      CertificateAuthority authority = CertificateAuthority.open(common.directory);
      List<Path> issued = authority.issued();
      for (Path name : names) {
        if (issued.stream().noneMatch(one -> one.endsWith(name))) {
          throw new CliException(
              ExitCode.NOT_FOUND,
              "'"
                  + common.directory
                  + "' has no certificate '"
                  + name
                  + "'; 'almadia certs show' lists them");
        }
      }
      List<Path> targets =
          issued.stream()
              .filter(one -> names.isEmpty() || names.stream().anyMatch(one::endsWith))
              .toList();
      targets.forEach(target -> authority.renew(target, valid));
      return common.report(
          console,
          targets,
          "copy each directory to its owner; a running broker reads it within 10 s");
    }
  }

  @Command(
      name = "replace-ca",
      description = {
        "Replace the CA in three steps, without downtime.",
        "After each step, copy the directories to all brokers and clients, and wait until they use them."
      },
      footer = {
        "  almadia certs replace-ca begin  # trust the old and a new CA",
        "  almadia certs replace-ca switch  # renew all with the new CA",
        "  almadia certs replace-ca finish  # stop trusting the old CA",
        ""
      })
  static final class ReplaceCa extends ConsoleCommand {
    @Parameters(paramLabel = "STEP", description = "begin, switch or finish")
    private String step;

    @Mixin private Common common;

    @Override
    public Integer call() {
      CertificateAuthority authority = CertificateAuthority.open(common.directory);
      String next =
          switch (step) {
            case "begin" -> {
              authority.beginReplacement();
              yield "once all use the new files, run 'almadia certs replace-ca switch'";
            }
            case "switch" -> {
              authority.switchToNewCa();
              yield "once all use the new files, run 'almadia certs replace-ca finish'";
            }
            case "finish" -> {
              authority.finishReplacement();
              yield "they then trust only the new CA";
            }
            default -> throw CliException.usage("the step must be begin, switch or finish");
          };
      return common.report(
          console, authority.issued(), "copy the directories to all brokers and clients; " + next);
    }
  }
}
