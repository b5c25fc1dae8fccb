// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.fault.FaultKind;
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
   * What to run.
   *
   * @param seed of all that is drawn
   * @param faults those that there are; the plan chooses among them
   * @param workloads the same
   * @param directory for histories of what went wrong
   * @param command that repeats it, for people
   * @param version of the brokers
   * @param keepsGoing it does not end at the first broken promise
   */
  public record Order(
      ChaosPlan plan,
      long seed,
      List<FaultKind> faults,
      List<WorkloadKind> workloads,
      Path directory,
      String command,
      String version,
      boolean keepsGoing) {}

  private final Order order;
  private final Site site;
  private final Consumer<String> progress;
  private final Instant startedAt = Instant.now();
  private final long startNanos = System.nanoTime();
  private final Map<String, String> leftOut = new LinkedHashMap<>();

  /**
   * A run that has not begun.
   *
   * @param site none of whose brokers runs yet
   * @param progress hears what happens, line by line
   */
  public ChaosRun(Order order, Site site, Consumer<String> progress) {
    this.order = order;
    this.site = site;
    this.progress = progress;
  }

  private double seconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void say(String line) {
    long seconds = (long) seconds();
    progress.accept(String.format(Locale.ROOT, "%4d:%02d  %s", seconds / 60, seconds % 60, line));
  }

  /**
   * All of it.
   *
   * @param soFar hears after each episode what is known by then, so that a run that is cut off
   *     leaves something
   * @throws IllegalStateException if the cluster does not form, or the tool fails
   */
  public ChaosReport run(Consumer<ChaosReport> soFar) throws InterruptedException {
    List<FaultKind> faults = possible();
    if (faults.isEmpty()) {
      throw new IllegalStateException("none of the plan's faults can be done here: " + leftOut);
    }
    Schedule schedule = new Schedule(order.plan(), order.seed(), faults);
    List<ChaosReport.Episode> episodes = new ArrayList<>();
    site.startAll();
    try (AlmadiaClient client = AlmadiaClient.connect(Addresses.of(site), CALL);
        Sampler sampler = new Sampler(site, this::seconds)) {
      awaitWhole(client);
      say(
          Summary.counted(site.brokers().size(), "broker")
              + " up; about "
              + Summary.counted(schedule.count(), "episode"));
      sampler.start();
      EpisodeRun.Stage stage =
          new EpisodeRun.Stage(
              site, client, order.plan(), chosen(), order.directory(), this::seconds, this::say);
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
        episodes,
        leftOut,
        samples,
        Growth.of(samples, episodes),
        "");
  }

  /** Those of the plan that can be done here, in its order. */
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

  private List<WorkloadKind> chosen() {
    return Named.chosen(order.plan().workloads(), order.workloads(), WorkloadKind::name);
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
