// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.access.AccessCall.cell;
import static dev.almadia.cli.access.AccessCall.time;
import static dev.almadia.cli.access.AccessCall.word;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AccessAdmin;
import dev.almadia.codec.tls.Pem;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.GetSecurityResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RefuseCertificateResponse;
import dev.almadia.v1.RefusedCalls;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetSecurityModeResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code security} commands. */
@Command(
    name = "security",
    description = "Show and change the cluster's security mode.",
    footer = {
      "  almadia security observe",
      "  almadia security report",
      "  almadia security enforce",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      SecurityCommand.ShowStatus.class,
      SecurityCommand.Observe.class,
      SecurityCommand.Enforce.class,
      SecurityCommand.Off.class,
      SecurityCommand.Report.class,
      SecurityCommand.Refuse.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class SecurityCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "status",
      description = "Show the mode, the brokers' certificates and the refused certificates.",
      footer = {"  almadia security status", ""})
  static final class ShowStatus implements Runnable {
    @Mixin private AccessCall call;

    @Override
    public void run() {
      GetSecurityResponse found = call.make(AccessAdmin::security);
      call.output().tree(Json.of(found), columns -> describe(found, columns));
    }

    private static String describe(GetSecurityResponse found, int columns) {
      Table table =
          new Table("BROKER", "CERTIFICATE", "EXPIRES", "CA EXPIRES", "FINGERPRINT")
              .withOptional("FINGERPRINT", "CA EXPIRES");
      StringBuilder notes = new StringBuilder();
      for (BrokerCertificate broker : found.getBrokersList()) {
        String absent = broker.getTls() ? "(unreachable)" : "(none)";
        table.row(
            broker.getBrokerId(),
            broker.getPrincipal().isEmpty() ? absent : cell(broker.getPrincipal()),
            time(broker.getExpireTimeMs()),
            time(broker.getCaExpireTimeMs()),
            cell(broker.getFingerprint()));
        if (!broker.getReloadError().isEmpty()) {
          notes.append(
              "broker "
                  + broker.getBrokerId()
                  + " cannot use its new files: "
                  + cell(broker.getReloadError())
                  + "\n");
        }
      }
      found.getRefusedFingerprintsList().forEach(each -> notes.append("refused: " + each + "\n"));
      return "mode: "
          + word(found.getMode())
          + "\n\n"
          + table.render(columns)
          + (notes.isEmpty() ? "" : "\n" + notes);
    }
  }

  @Command(
      name = "observe",
      description = "Check all calls, and report those that would be refused. All are served.",
      footer = {"  almadia security observe", ""})
  static final class Observe implements Runnable {
    @Mixin private AccessCall call;

    @Option(names = "--yes", description = "Do not ask before leaving the enforced mode")
    private boolean yes;

    @Override
    public void run() {
      open(call, SecurityMode.SECURITY_MODE_OBSERVE, yes);
    }
  }

  @Command(
      name = "enforce",
      description = {
        "Require TLS, credentials and a role for every call.",
        "Every broker needs certificates, and the report must be empty."
      },
      footer = {"  almadia security enforce --certs certs/admin", ""})
  static final class Enforce implements Runnable {
    @Mixin private AccessCall call;

    @Option(
        names = "--despite-report",
        description = "Enforce although the report lists calls that will be refused")
    private boolean despiteReport;

    @Override
    public void run() {
      change(call, SecurityMode.SECURITY_MODE_ENFORCED, despiteReport);
    }
  }

  @Command(
      name = "off",
      description = "Stop checking calls. Roles, keys and quotas are kept.",
      footer = {"  almadia security off --yes", ""})
  static final class Off implements Runnable {
    @Mixin private AccessCall call;

    @Option(names = "--yes", description = "Do not ask before leaving the enforced mode")
    private boolean yes;

    @Override
    public void run() {
      open(call, SecurityMode.SECURITY_MODE_OFF, yes);
    }
  }

  @Command(
      name = "report",
      description = "List the last hour's calls that were refused, or would be once enforced.",
      footer = {"  almadia security report", "  almadia security report -o jsonl", ""})
  static final class Report implements Runnable {
    @Mixin private AccessCall call;

    @Override
    public void run() {
      GetSecurityReportResponse report = call.make(AccessAdmin::report);
      Table table =
          new Table("PRINCIPAL", "ADDRESS", "CALL", "REASON", "NEEDS", "COUNT", "LAST")
              .withOptional("LAST", "CALL");
      for (RefusedCalls each : report.getCallsList()) {
        String needs =
            each.getPermission() == Permission.PERMISSION_UNSPECIFIED
                ? ""
                : word(each.getPermission()) + " " + each.getResource();
        table.row(
            cell(each.getPrincipal()),
            cell(each.getAddress()),
            cell(each.getMethod()),
            each.getReason(),
            cell(needs),
            Units.count(each.getCount()),
            time(each.getLastTimeMs()));
      }
      call.output().list(report, report.getCallsList(), table);
      if (report.getOmittedCalls() > 0) {
        call.console()
            .say(
                "almadia: the report leaves out "
                    + Units.count(report.getOmittedCalls(), "more call"));
      }
      for (int brokerId : report.getUnreachableBrokerIdsList()) {
        call.console()
            .say("almadia: broker " + brokerId + " did not answer; its calls are left out");
      }
    }
  }

  @Command(
      name = "refuse",
      description = "Refuse a certificate on all ports, for example because its key was stolen.",
      footer = {
        "  almadia security refuse certs/billing/tls.crt",
        "  almadia security refuse certs/billing/tls.crt --undo",
        ""
      })
  static final class Refuse implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(
        paramLabel = "CERTIFICATE",
        description =
            "Its file or directory, or the fingerprint from 'almadia certs show': the SHA-256 of its"
                + " public key, which 'openssl x509 -fingerprint' does not print")
    private String certificate;

    @Option(names = "--undo", description = "Accept the certificate again")
    private boolean undo;

    @Override
    public void run() {
      String fingerprint = fingerprint();
      RefuseCertificateResponse done = call.make(access -> access.setRefused(fingerprint, !undo));
      call.printChange(
          done,
          "certificate "
              + fingerprint
              + (done.getChanged() ? " is now " : " was already ")
              + (undo ? "accepted" : "refused"),
          done.getUnconfirmedBrokerIdsList());
    }

    private String fingerprint() {
      if (certificate.matches("[0-9a-fA-F:]{32,}")) {
        return certificate;
      }
      try {
        Path given = Path.of(certificate);
        Path file = Files.isDirectory(given) ? given.resolve("tls.crt") : given;
        byte[] encoded = Pem.certificates(file).get(0).getPublicKey().getEncoded();
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(encoded));
      } catch (IOException | GeneralSecurityException e) {
        throw CliException.usage("give a fingerprint or a certificate's file: " + e.getMessage());
      }
    }
  }

  private static void open(AccessCall call, SecurityMode mode, boolean isConfirmed) {
    if (!isConfirmed
        && call.make(AccessAdmin::whoAmI).getMode() == SecurityMode.SECURITY_MODE_ENFORCED) {
      Confirmation.ask(
          call.console(),
          "Everybody who reaches a broker can then read, write and delete topics.",
          word(mode),
          "leaving the enforced mode opens the cluster to everybody, and needs --yes");
    }
    change(call, mode, false);
  }

  private static void change(AccessCall call, SecurityMode mode, boolean despiteReport) {
    SetSecurityModeResponse done = call.make(access -> access.setMode(mode, despiteReport));
    call.printChange(
        done,
        "mode: " + word(mode) + " (was " + word(done.getPreviousMode()) + ")",
        done.getUnconfirmedBrokerIdsList());
  }
}
