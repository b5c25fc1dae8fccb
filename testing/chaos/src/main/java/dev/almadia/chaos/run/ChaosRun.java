// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.fault.FaultKind;
import dev.almadia.chaos.site.Certificates;
import dev.almadia.chaos.site.Site;
import dev.almadia.chaos.workload.WorkloadKind;
import dev.almadia.client.AlmadiaClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs a plan on a site of its own, and reports. One thread. */
public final class ChaosRun {
  private static final Duration CALL = Duration.ofSeconds(10);

  /**
   * The inputs of a run.
   *
   * @param seed the source of all random choices
   * @param faults the available faults; the plan selects from them
   * @param workloads the available workloads
   * @param directory for histories of what went wrong
   * @param command that repeats it, for people
   * @param version of the brokers
   * @param processors that each broker is told it has; 0 if it sees those of the machine
   * @param pacePercent the share of their rates at which the workloads run; 0 to measure it
   * @param keepsGoing whether to continue after a violation
   */
  public record Order(
      ChaosPlan plan,
      long seed,
      List<FaultKind> faults,
      List<WorkloadKind> workloads,
      Path directory,
      String command,
      String version,
      int processors,
      int pacePercent,
      boolean keepsGoing) {
    /** The settings that the plan's workloads need on all brokers, each as {@code name=value}. */
    public List<String> brokerSettings() {
      return chosen().stream().flatMap(kind -> kind.brokerSettings().stream()).toList();
    }

    public boolean needsObjectStore() {
      return chosen().stream().anyMatch(WorkloadKind::needsObjectStore);
    }

    private List<WorkloadKind> chosen() {
      return Named.chosen(plan.workloads(), workloads, WorkloadKind::name);
    }
  }

  private final Order order;
  private final Site site;
  private final Consumer<String> progress;
  private final RunPace pace;
  private final Instant startedAt = Instant.now();
  private final long startNanos = System.nanoTime();
  private final Map<String, String> leftOut = new LinkedHashMap<>();

  /**
   * Prepares a run.
   *
   * @param site a site without running brokers
   * @param progress receives progress lines
   */
  public ChaosRun(Order order, Site site, Consumer<String> progress) {
    this.order = order;
    this.site = site;
    this.progress = progress;
    this.pace = new RunPace(order.pacePercent(), this::say);
  }

  private double seconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void say(String line) {
    long seconds = (long) seconds();
    progress.accept(String.format(Locale.ROOT, "%4d:%02d  %s", seconds / 60, seconds % 60, line));
  }

  /**
   * Runs all episodes.
   *
   * @param soFar receives the report after each episode, so that an aborted run leaves one
   * @throws IllegalStateException if the cluster does not form, or the tool fails
   */
  public ChaosReport run(Consumer<ChaosReport> soFar) throws InterruptedException {
    List<FaultKind> faults = possible();
    if (faults.isEmpty()) {
      List<String> reasons = new ArrayList<>();
      leftOut.forEach((fault, reason) -> reasons.add(fault + " (" + reason + ")"));
      throw new IllegalStateException(
          "none of the plan's faults can be done here: " + String.join(", ", reasons));
    }
    Schedule schedule = new Schedule(order.plan(), order.seed(), faults);
    List<ChaosReport.Episode> episodes = new ArrayList<>();
    site.startAll();
    try (AlmadiaClient client =
            AlmadiaClient.connect(
                SiteClients.options(site, Certificates.ADMIN).toBuilder().timeout(CALL).build());
        Sampler sampler = new Sampler(site, this::seconds)) {
      awaitWhole(client);
      if (site.certificates().isPresent()) {
        SiteClients.grantWorkloads(client);
      }
      say(
          Summary.counted(site.brokers().size(), "broker")
              + " up; about "
              + Summary.counted(schedule.count(), "episode"));
      sampler.start();
      EpisodeRun.Stage stage =
          new EpisodeRun.Stage(
              site,
              client,
              order.plan(),
              order.chosen(),
              pace,
              order.directory(),
              new LoggedIncidents(),
              this::seconds,
              this::say);
      double begun = seconds();
      boolean isBroken = false;
      Optional<Schedule.Next> next = schedule.next(0);
      while (next.isPresent() && (!isBroken || order.keepsGoing())) {
        ChaosReport.Episode episode = new EpisodeRun(stage, next.get()).run();
        episodes.add(episode);
        isBroken |= episode.isBroken();
        say(Summary.of(episode));
        soFar.accept(report(episodes, sampler.samples()));
        next = schedule.next((seconds() - begun) / 60);
      }
      return report(episodes, sampler.samples());
    }
  }

  private ChaosReport report(List<ChaosReport.Episode> episodes, List<ProcessSample> samples) {
    return new ChaosReport(
        order.plan().name(),
        order.seed(),
        order.command(),
        order.version(),
        startedAt.truncatedTo(ChronoUnit.SECONDS).toString(),
        seconds(),
        site.brokers().size(),
        order.processors(),
        pace.percent(),
        episodes,
        leftOut,
        samples,
        Growth.of(samples, episodes),
        "");
  }

  /** The plan's faults that this site supports, in plan order. */
  private List<FaultKind> possible() {
    List<FaultKind> possible = new ArrayList<>();
    for (FaultKind kind : Named.chosen(order.plan().faults(), order.faults(), FaultKind::name)) {
      Optional<String> missing = kind.missing(site);
      missing.ifPresentOrElse(
          reason -> {
            leftOut.put(kind.name(), reason);
            say("left out: " + kind.name() + ": " + reason);
          },
          () -> possible.add(kind));
    }
    return possible;
  }

  private void awaitWhole(AlmadiaClient client) throws InterruptedException {
    RecoveryCheck recoveryCheck = new RecoveryCheck(site, client.admin());
    String notReady = recoveryCheck.awaitReady();
    String missing = notReady.isEmpty() ? recoveryCheck.awaitWhole() : notReady;
    if (!missing.isEmpty()) {
      throw new IllegalStateException("the cluster does not form: " + missing);
    }
  }
}
