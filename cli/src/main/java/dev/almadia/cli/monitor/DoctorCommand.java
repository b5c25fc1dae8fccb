// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Diagnoses a cluster and reports the findings. */
@Command(
    name = "doctor",
    description = {
      "Check the cluster from this machine: brokers and their connections, versions,"
          + " clocks, disks, zones, metadata, partitions, leaders, operations, transactions,"
          + " settings.",
      "Each finding has a code; 'almadia explain CODE' says what it means.",
      "Advisories about lag, slow writes and filling disks do not affect the exit code.",
      "Exit code 0 without findings, 10 with findings; with --format nagios 0, 1 or 2."
    },
    footer = {
      "  almadia doctor",
      "  almadia doctor --fail-on critical && ./deploy",
      "  almadia doctor --format nagios",
      ""
    })
public final class DoctorCommand extends ClientCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(3);

  /** Forms that are no {@code --output}. */
  enum ReportFormat {
    nagios,
    json
  }

  enum FailOn {
    warning,
    critical
  }

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "nagios: one line and Nagios plugin exit codes; json: same as -o json")
  private @Nullable ReportFormat format;

  @Option(
      names = "--fail-on",
      paramLabel = "SEVERITY",
      description = "Lowest severity that gives exit code 10: warning (default) or critical")
  private FailOn failOn = FailOn.warning;

  /** The partitions are fetched only if the cluster has a problem. */
  private List<Partition> partitions = List.of();

  @Override
  public Integer call() throws InterruptedException {
    if (format != null && global.output != null) {
      throw CliException.usage("--format and -o exclude each other");
    }
    DoctorReport report = report();
    if (format == ReportFormat.nagios) {
      console.out().println(console.escaped(report.nagiosLine()));
      boolean _ = console.flush();
      return report.nagiosExitCode();
    }
    GlobalOptions.Format form =
        format == ReportFormat.json ? GlobalOptions.Format.json : global.format();
    if (report.findings().isEmpty()) {
      new Output(console, form)
          .tree(report.json(), columns -> report.text(columns) + report.advice(columns));
    } else {
      FindingsView view = new FindingsView(report.findings(), partitions);
      new Output(console, form)
          .tree(
              report.json(),
              columns ->
                  report.text(columns) + "\n" + view.render(columns) + report.advice(columns));
      console.say("almadia: " + view.line() + "; see: almadia explain " + view.firstCode());
    }
    return report.exitCode(Severity.valueOf("SEVERITY_" + failOn.name().toUpperCase(Locale.ROOT)));
  }

  private DoctorReport report() throws InterruptedException {
    Duration timeout = global.timeoutOr(TIMEOUT_DEFAULT);
    try (AlmadiaClient client = global.connect(timeout)) {
      DoctorFacts facts = DoctorFacts.gather(client, global.clientOptions(timeout));

      DoctorReport report = new DoctorChecks(facts).run();
      if (!report.findings().isEmpty()) {
        partitions = FindingsView.partitions(client.admin());
      }
      return report;
    } catch (AlmadiaException e) {
      if (!Errors.isUnavailable(e)) {
        throw e;
      }
      return new DoctorReport(
          List.of(new DoctorReport.Check("brokers", "critical", "1 finding")),
          List.of(nobody(e)),
          List.of(),
          0,
          0);
    }
  }

  private Finding nobody(AlmadiaException e) {
    return Finding.newBuilder()
        .setSeverity(Severity.SEVERITY_CRITICAL)
        .setCode("NO_BROKER_ANSWERS")
        .setResource(
            global.addresses().stream().map(HostAndPort::toString).collect(Collectors.joining(",")))
        .setMessage(Errors.why(e))
        .setHint("check --server and that the brokers run")
        .build();
  }
}
