// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import com.google.gson.JsonParser;
import dev.almadia.chaos.fault.FaultKind;
import dev.almadia.chaos.fault.FaultKinds;
import dev.almadia.chaos.run.ChaosPlan;
import dev.almadia.chaos.run.ChaosReport;
import dev.almadia.chaos.run.ChaosRun;
import dev.almadia.chaos.run.Evidence;
import dev.almadia.chaos.run.Plans;
import dev.almadia.chaos.run.ReportPage;
import dev.almadia.chaos.run.Summary;
import dev.almadia.chaos.site.Site;
import dev.almadia.chaos.site.SiteException;
import dev.almadia.chaos.site.SiteSpec;
import dev.almadia.chaos.site.Sites;
import dev.almadia.chaos.workload.WorkloadKind;
import dev.almadia.chaos.workload.WorkloadPace;
import dev.almadia.chaos.workload.Workloads;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.help.VersionCommand;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.codec.text.Suggestions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a chaos plan and writes its report. */
@Command(
    name = "run",
    description = {
      "Start brokers, run workloads, inject and heal the plan's faults, and check the"
          + " history of all clients. Writes a report as HTML and JSON.",
      "Exit code 0 if all guarantees held, 10 if one was violated (histories, logs"
          + " and data are then kept), 11 if the run is inconclusive."
    },
    footer = {
      "  almadia chaos run             # the plan smoke: two minutes",
      "  almadia chaos run each --report /tmp/each",
      "  almadia chaos run mixed --minutes 10 --seed 4711 --brokers 5",
      "  almadia chaos run mixed --faults kill-leader,freeze --workloads groups,idempotent",
      "  almadia chaos run ./own.json  # a plan of your own",
      ""
    },
    optionListHeading = "%nOptions:%n")
@SuppressWarnings("unused") // Filled in by picocli.
final class ChaosRunCommand extends ConsoleCommand {
  /** So many give a broker 64 shards, the most that its setting allows. */
  private static final int PROCESSORS_MAX = 128;

  @Parameters(
      arity = "0..1",
      paramLabel = "PLAN",
      description = "A name from `almadia chaos list`, or a file with a plan (default smoke)")
  private String name = "smoke";

  @Option(
      names = "--seed",
      paramLabel = "N",
      description =
          "Repeat the faults of an earlier run; real brokers may still behave differently")
  private @Nullable Long seed;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description = "Inject random faults for this long (0: each of the plan's faults once)")
  private @Nullable Double minutes;

  @Option(names = "--brokers", paramLabel = "N", description = "Number of brokers")
  private @Nullable Integer brokers;

  @Option(names = "--faults", split = ",", paramLabel = "NAME", description = "Only these faults")
  private List<String> faults = new ArrayList<>();

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "NAME",
      description = "Only these workloads, in addition to the steady one")
  private List<String> workloads = new ArrayList<>();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "New or empty directory for data and logs (default: a temporary one)")
  private @Nullable Path directory;

  @Option(
      names = "--report",
      paramLabel = "DIR",
      description = "Directory for report.html and report.json (default chaos-report)")
  private Path reportDirectory = Path.of("chaos-report");

  @Option(names = "--secure", description = "Run with certificates and enforced security")
  private boolean secure;

  @Option(
      names = "--processors",
      paramLabel = "N",
      description =
          "Run brokers with the threads and the collector of N processors"
              + " (default 0: this machine's threads, and the serial collector)")
  private int processors;

  @Option(
      names = "--pace",
      paramLabel = "PERCENT",
      description =
          "Run the workloads at this share of their rates"
              + " (default 0: as much as the cluster carries before the first fault)")
  private int pacePercent;

  @Option(names = "--keep", description = "Keep logs and data even if the run passes")
  private boolean keep;

  @Option(names = "--keep-going", description = "Do not stop at the first violation")
  private boolean keepGoing;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table (human-readable), json, jsonl or yaml")
  private GlobalOptions.Format format = GlobalOptions.Format.table;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (processors < 0 || processors > PROCESSORS_MAX) {
      throw CliException.usage("processors must be from 0 to " + PROCESSORS_MAX);
    }
    if (pacePercent < 0 || pacePercent > WorkloadPace.FULL_PERCENT) {
      throw CliException.usage("pace must be from 0 to " + WorkloadPace.FULL_PERCENT);
    }
    ChaosPlan plan = plan();
    long drawn = seed == null ? ThreadLocalRandom.current().nextLong(1L << 31) : seed;
    Path place = place();
    prepareReport();
    console.say("chaos: plan " + plan.name() + ", seed " + drawn + "; logs are in " + place);
    ChaosReport report;
    try {
      report = run(plan, drawn, place);
    } catch (SiteException | IllegalStateException e) {
      throw new CliException(
          ExitCode.PROVES_NOTHING, "chaos run: " + e.getMessage() + "; logs are in " + place);
    }
    if (report.kept().isEmpty()) {
      Evidence.remove(place);
    }
    boolean isWritten = write(report);
    new Output(console, format).tree(JsonParser.parseString(report.toJson()), () -> text(report));
    if (report.isBroken()) {
      return ExitCode.UNHEALTHY;
    }
    if (!isWritten) {
      return ExitCode.FAILED;
    }
    return report.provesTooLittle().isEmpty() ? ExitCode.OK : ExitCode.PROVES_NOTHING;
  }

  private ChaosReport run(ChaosPlan plan, long drawn, Path place)
      throws IOException, InterruptedException {
    ChaosRun.Order order =
        new ChaosRun.Order(
            plan,
            drawn,
            FaultKinds.all(),
            Workloads.all(),
            place,
            again(plan, drawn),
            VersionCommand.version(),
            processors,
            pacePercent,
            keepGoing);
    List<String> command = new ArrayList<>(BrokerCommandLine.get(processors));
    order.brokerSettings().forEach(setting -> command.addAll(List.of("--set", setting)));
    SiteSpec spec =
        new SiteSpec(
            plan.brokers(),
            place.resolve("site"),
            command,
            Map.of(),
            keep,
            secure ? new SiteCertificates(place.resolve("certs")) : null,
            order.needsObjectStore());
    try (Site site = Sites.open(spec)) {
      console.say("chaos: " + site.text());
      ChaosReport report = new ChaosRun(order, site, console::say).run(this::write);
      if (report.isBroken() && !keep) {
        keepEvidence(site, place);
      }
      return report.isBroken() || keep ? report.withKept(place.toString()) : report;
    }
  }

  /** A failure to keep the data must not hide the findings. */
  private void keepEvidence(Site site, Path place) {
    try {
      Evidence.keep(site, place);
    } catch (IOException e) {
      console.say("almadia: could not keep all broker data: " + Errors.whereAndWhy(e));
    }
  }

  private ChaosPlan plan() {
    ChaosPlan plan = Plans.named(name).orElseGet(this::ownPlan);
    try {
      plan = brokers == null ? plan : plan.withBrokers(brokers);
      plan = minutes == null ? plan : plan.withMinutes(minutes);
      plan = faults.isEmpty() ? plan : plan.withFaults(faults);
      plan = workloads.isEmpty() ? plan : plan.withWorkloads(workloads);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
    plan.faults().forEach(fault -> known("fault", fault, names(FaultKinds.all(), FaultKind::name)));
    plan.workloads()
        .forEach(one -> known("workload", one, names(Workloads.all(), WorkloadKind::name)));
    return plan;
  }

  private static <T> List<String> names(
      List<T> all, java.util.function.Function<T, String> nameOf) {
    return all.stream().map(nameOf).toList();
  }

  private static void known(String what, String wanted, List<String> names) {
    if (!names.contains(wanted)) {
      throw CliException.usage(
          "no "
              + what
              + " '"
              + wanted
              + "'"
              + Suggestions.near(wanted, names)
                  .map(near -> "; did you mean '" + near + "'?")
                  .orElse("")
              + "; see: almadia chaos list");
    }
  }

  private ChaosPlan ownPlan() {
    Path file = Path.of(name);
    if (!Files.exists(file)) {
      known("plan", name, names(Plans.all(), ChaosPlan::name));
    }
    try {
      return Plans.read(file);
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.usage("plan '" + name + "': " + Errors.oneLine("" + e.getMessage()));
    }
  }

  private Path place() throws IOException {
    Path wanted = directory;
    if (wanted == null) {
      return Files.createTempDirectory("almadia-chaos-");
    }
    Files.createDirectories(wanted);
    try (var files = Files.list(wanted)) {
      if (files.findAny().isPresent()) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "directory '" + wanted + "' is not empty; name a new one or leave --dir out");
      }
    }
    return wanted.toAbsolutePath();
  }

  private String again(ChaosPlan plan, long drawn) {
    StringBuilder command = new StringBuilder("almadia chaos run ").append(ShellWords.quote(name));
    command.append(" --seed ").append(drawn).append(" --brokers ").append(plan.brokers());
    if (minutes != null) {
      command.append(" --minutes ").append(minutes);
    }
    if (!faults.isEmpty()) {
      command.append(" --faults ").append(String.join(",", faults));
    }
    if (!workloads.isEmpty()) {
      command.append(" --workloads ").append(String.join(",", workloads));
    }
    if (processors > 0) {
      command.append(" --processors ").append(processors);
    }
    if (pacePercent > 0) {
      command.append(" --pace ").append(pacePercent);
    }
    return command.append(secure ? " --secure" : "").toString();
  }

  /** A wrong directory is told now, not after the run. */
  private void prepareReport() {
    try {
      Files.createDirectories(reportDirectory);
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, unwritten(e));
    }
    if (!Files.isWritable(reportDirectory)) {
      throw new CliException(
          ExitCode.FAILED, unwritten(new AccessDeniedException(reportDirectory.toString())));
    }
  }

  /** False if that failed, which is said: what the run found is not lost with it. */
  private boolean write(ChaosReport report) {
    try {
      Files.writeString(reportDirectory.resolve("report.html"), ReportPage.of(report));
      Files.writeString(reportDirectory.resolve("report.json"), report.toJson());
      return true;
    } catch (IOException e) {
      console.say("almadia: " + unwritten(e));
      return false;
    }
  }

  private String unwritten(IOException e) {
    return "cannot write the report to '" + reportDirectory + "': " + Errors.why(e);
  }

  private String text(ChaosReport report) {
    StringBuilder text = new StringBuilder(Summary.of(report)).append('\n');
    for (ChaosReport.Episode episode : report.episodes()) {
      for (ChaosReport.Verdict verdict : episode.verdicts()) {
        for (String line : verdict.broken()) {
          text.append("episode ").append(episode.number()).append(", ").append(episode.faults());
          text.append(", ").append(verdict.workload()).append(": ").append(line).append('\n');
        }
      }
    }
    report.growth().forEach(line -> text.append("grew: ").append(line).append('\n'));
    report
        .provesTooLittle()
        .forEach(line -> text.append("proves too little: ").append(line).append('\n'));
    report
        .leftOut()
        .forEach((fault, why) -> text.append("left out: ").append(fault + ": " + why + "\n"));
    if (!report.kept().isEmpty()) {
      text.append("kept: ").append(report.kept()).append('\n');
    }
    text.append("report: ").append(reportDirectory.resolve("report.html")).append('\n');
    return text.append("again: ").append(report.command()).append('\n').toString();
  }
}
