// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.fault.Fault;
import dev.almadia.chaos.fault.FaultContext;
import dev.almadia.chaos.fault.FaultKind;
import dev.almadia.chaos.fault.Recovery;
import dev.almadia.chaos.site.Certificates;
import dev.almadia.chaos.site.Site;
import dev.almadia.chaos.workload.Account;
import dev.almadia.chaos.workload.Meter;
import dev.almadia.chaos.workload.SteadyWorkload;
import dev.almadia.chaos.workload.Workload;
import dev.almadia.chaos.workload.WorkloadContext;
import dev.almadia.chaos.workload.WorkloadKind;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.history.check.Anomaly;
import dev.almadia.history.check.Checks;
import dev.almadia.history.check.Vacuity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;

/**
 * Runs one episode: starts the workloads, repeatedly injects and heals faults, then reads
 * everything and checks the history. Each episode has its own topics and history, so memory does
 * not limit the length of a run. One thread.
 */
final class EpisodeRun {
  private static final long HOLD_MILLIS_MIN = 4_000;
  private static final long HOLD_MILLIS_MAX = 14_000;
  private static final long REST_MILLIS_MAX = 3_000;
  private static final long RECOVERY_MILLIS_MAX = 60_000;
  private static final long LOOK_MILLIS = 100;
  private static final Duration FINISH = Duration.ofSeconds(60);
  private static final int PARTITIONS = 12;

  /** Clients need a moment to take up a new pace, and brokers to finish the previous one's work. */
  private static final long PACE_SETTLE_MILLIS = 2_000;

  private static final long PACE_TRIAL_MILLIS = 4_000;

  /** After the faults, the workloads get so long to do what a slow machine has kept them from. */
  private static final Duration CATCH_UP = Duration.ofSeconds(60);

  /**
   * The context of an episode.
   *
   * @param client of the whole cluster
   * @param workloads beside the steady load
   * @param pace of those workloads
   * @param directory receives the histories of failed workloads
   * @param incidents remembers how far earlier episodes have read the logs
   * @param seconds since the run began
   * @param progress receives progress lines
   */
  record Stage(
      Site site,
      AlmadiaClient client,
      ChaosPlan plan,
      List<WorkloadKind> workloads,
      RunPace pace,
      Path directory,
      LoggedIncidents incidents,
      DoubleSupplier seconds,
      Consumer<String> progress) {}

  private static final List<String> CLOCK_FAULTS = List.of("clock", "expired-certificates");

  private final Stage stage;
  private final Schedule.Next next;
  private final SplittableRandom random;
  private final SteadyWorkload steady;
  private final Map<String, Workload> workloads = new LinkedHashMap<>();
  private final List<ChaosReport.Case> cases = new ArrayList<>();
  private final List<String> problems = Collections.synchronizedList(new ArrayList<>());

  /** Violations that belong to no single workload. */
  private final List<String> broken = new ArrayList<>();

  EpisodeRun(Stage stage, Schedule.Next next) {
    this.stage = stage;
    this.next = next;
    this.random = new SplittableRandom(next.seed());
    SortedMap<Integer, String> addresses = new TreeMap<>();
    stage.site().brokers().forEach(id -> addresses.put(id, stage.site().address(id)));
    ClientOptions options = SiteClients.options(stage.site(), Certificates.WORKLOAD);
    steady =
        new SteadyWorkload(
            options,
            new SteadyWorkload.Terms(
                prefix() + "steady", PARTITIONS, stage.plan().rate(), Long.MAX_VALUE, false));
    workloads.put("steady", steady);
    for (WorkloadKind kind : stage.workloads()) {
      WorkloadContext context =
          new WorkloadContext(
              addresses,
              options,
              SiteClients.options(stage.site(), Certificates.ADMIN),
              stage.site().brokers().stream().map(stage.site()::kafkaAddress).toList(),
              stage.site().brokers().stream().map(stage.site()::disk).toList(),
              stage.site()::sourceCluster,
              prefix() + kind.name() + "-",
              random.nextLong() >>> 1,
              stage.plan().clientRate(),
              stage.pace().workloads(),
              next.faults().stream().anyMatch(fault -> CLOCK_FAULTS.contains(fault.name())));
      workloads.put(kind.name(), kind.create(context));
    }
  }

  private String prefix() {
    return "chaos-" + next.number() + "-";
  }

  ChaosReport.Episode run() throws InterruptedException {
    double from = stage.seconds().getAsDouble();
    say(next.text() + " begins");
    List<ChaosReport.Verdict> verdicts = new ArrayList<>();
    stage.pace().beginEpisode();
    try {
      if (isDone(Workload::start) && isDone(Workload::prepare) && isServed()) {
        breakThings();
        stage.pace().lift();
        awaitEnoughWork();
        Map<String, Account> accounts = finish();
        accounts.forEach((name, account) -> verdicts.add(judge(name, account)));
        broken.addAll(new ReplicaComparison(stage.client().admin()).of(prefix()));
      }
    } catch (RuntimeException e) {
      // What other episodes came to must not be lost with this one.
      problems.add("it ended early: " + e);
      say("ended early: " + e);
    } finally {
      stage.pace().lift();
      workloads.values().forEach(Workload::close);
    }
    checkLogs();
    if (!broken.isEmpty()) {
      verdicts.add(new ChaosReport.Verdict("cluster", Map.of(), broken));
    }
    return new ChaosReport.Episode(
        next.number(),
        next.seed(),
        next.text(),
        from,
        stage.seconds().getAsDouble(),
        cases,
        verdicts,
        steady.meter().seconds(),
        List.copyOf(problems));
  }

  private void checkLogs() {
    try {
      for (String incident : stage.incidents().newIn(stage.site().brokerLogs())) {
        broken.add("no broker breaks: " + incident);
      }
    } catch (IOException e) {
      problems.add("cannot read a broker's log: " + e);
    }
  }

  /** Takes a step of all workloads. No fault is active, so it must succeed. */
  private boolean isDone(Consumer<Workload> step) {
    Map<String, String> failures = new TreeMap<>();
    together(
        (name, workload) -> {
          step.accept(workload);
          return name;
        },
        failures);
    failures.forEach((name, failure) ->
        broken.add("a whole cluster can be used (G11): " + name + ": " + failure));
    return failures.isEmpty();
  }

  /** Paces the workloads, and waits for normal service before the first fault, as a baseline. */
  private boolean isServed() throws InterruptedException {
    stage.pace().measureOnce(this::steadyLatencyMillis);
    boolean isServed = awaitRecovery(System.nanoTime()).isPresent();
    if (!isServed) {
      broken.add(
          "a whole cluster serves as usual (G11): before this episode's first fault, writes kept taking over "
              + Meter.USUAL_MILLIS
              + " ms; if the machine is overloaded, choose fewer --workloads, or a lower --pace");
    }
    return isServed;
  }

  private double steadyLatencyMillis() throws InterruptedException {
    Thread.sleep(PACE_SETTLE_MILLIS);
    long fromNanos = System.nanoTime();
    Thread.sleep(PACE_TRIAL_MILLIS);
    long toNanos = System.nanoTime();
    // The trial's last records may still be acknowledged within the limit.
    Thread.sleep(Meter.USUAL_MILLIS);
    return steady.meter().latencyMillis(fromNanos, toNanos, RunPace.CARRIED_SHARE);
  }

  private void say(String line) {
    stage.progress().accept("episode " + next.number() + ": " + line);
  }

  private void breakThings() throws InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(stage.plan().episodeSeconds());
    if (next.faults().isEmpty()) {
      Thread.sleep(TimeUnit.SECONDS.toMillis(stage.plan().episodeSeconds()));
      return;
    }
    boolean isWhole = true;
    for (int turn = 0;
        isWhole && (next.isInTurn() ? turn < next.faults().size() : System.nanoTime() < endNanos);
        turn++) {
      isWhole = breakOnce(next.isInTurn() ? List.of(next.faults().get(turn)) : next.faults());
      Thread.sleep(1 + random.nextLong(REST_MILLIS_MAX));
    }
    if (cases.isEmpty()) {
      problems.add("no fault could begin");
    } else if (isWhole && next.isInTurn() && cases.size() < next.faults().size()) {
      problems.add("only " + cases.size() + " of " + next.faults().size() + " faults could begin");
    }
  }

  private void awaitEnoughWork() throws InterruptedException {
    long endNanos = System.nanoTime() + CATCH_UP.toNanos();
    while (broken.isEmpty() && !tooLittle().isEmpty() && System.nanoTime() < endNanos) {
      Thread.sleep(10 * LOOK_MILLIS);
    }
    problems.addAll(tooLittle());
  }

  private List<String> tooLittle() {
    List<String> reasons = new ArrayList<>();
    workloads.forEach((name, workload) ->
        workload.tooLittle().forEach(reason -> reasons.add(name + ": " + reason)));
    return reasons;
  }

  /** Injects and heals faults once. Returns whether the cluster recovered. */
  private boolean breakOnce(List<FaultKind> faults) throws InterruptedException {
    long fromNanos = System.nanoTime();
    double from = stage.seconds().getAsDouble();
    List<Attempt> attempts = begin(faults);
    Duration usual = Duration.ofMillis(random.nextLong(HOLD_MILLIS_MIN, HOLD_MILLIS_MAX));
    Thread.sleep(faults.getFirst().length().orElse(usual));
    List<Attempt> backwards = new ArrayList<>(attempts);
    Collections.reverse(backwards);
    List<Fault> unhealed = new ArrayList<>();
    Set<Integer> ended = Recovery.ended(stage.site());
    backwards.forEach(
        attempt -> heal(attempt.fault(), ended, failure -> unhealed.add(attempt.fault())));
    List<Attempt> begun = attempts.stream().filter(Attempt::hasBegun).toList();
    String text = String.join("; ", begun.stream().map(attempt -> attempt.fault().text()).toList());
    double healed = stage.seconds().getAsDouble();
    RecoveryCheck recoveryCheck = new RecoveryCheck(stage.site(), stage.client().admin());
    String notReady = recoveryCheck.awaitReady();
    // What takes one back may need a broker, and the fault beside it may have taken them all.
    unhealed.forEach(fault ->
        heal(
            fault,
            ended,
            failure -> problems.add("a fault could not be healed: " + failure.getMessage())));
    double starting = stage.seconds().getAsDouble() - healed;
    OptionalLong recovery = awaitRecovery(System.nanoTime());
    double disturbed = steady.meter().disturbedMillis(fromNanos, System.nanoTime()) / 1_000.0;
    double seconds = recovery.isEmpty() ? -1 : recovery.getAsLong() / 1_000.0;
    if (!begun.isEmpty()) {
      cases.add(new ChaosReport.Case(text, from, healed, starting, seconds, disturbed));
    }
    say(
        String.format(
            Locale.ROOT,
            "healed: %s; ready after %.1f s, %s; %.1f s disturbed",
            text,
            starting,
            recovery.isEmpty()
                ? "but service is still degraded"
                : String.format(Locale.ROOT, "full service after %.1f s more", seconds),
            disturbed));
    String missing = notReady.isEmpty() ? recoveryCheck.awaitWhole() : notReady;
    if (recovery.isEmpty()) {
      missing = "not all records are served within " + Meter.USUAL_MILLIS + " ms; " + missing;
    }
    if (!missing.isEmpty()) {
      broken.add("a healed cluster becomes whole (G11): after " + text + ": " + missing);
    }
    return missing.isEmpty();
  }

  /** An attempt to inject a fault. A failed attempt may still have had effects. */
  private record Attempt(Fault fault, boolean hasBegun) {}

  private List<Attempt> begin(List<FaultKind> faults) {
    FaultContext context =
        new FaultContext(stage.site(), stage.client().admin(), stage.client().access());
    List<Attempt> attempts = new ArrayList<>();
    for (FaultKind kind : faults) {
      Fault fault = kind.draw(random.split(), context);
      try {
        fault.begin();
        attempts.add(new Attempt(fault, true));
        say(fault.text());
      } catch (RuntimeException e) {
        // Another fault may have hit the same broker, or nobody can tell now who leads.
        attempts.add(new Attempt(fault, false));
        say(kind.name() + " did not begin: " + e.getMessage());
      }
    }
    return attempts;
  }

  private static void heal(Fault fault, Set<Integer> ended, Consumer<RuntimeException> failed) {
    try {
      fault.heal(ended);
    } catch (RuntimeException e) {
      failed.accept(e);
    }
  }

  private OptionalLong awaitRecovery(long healedNanos) throws InterruptedException {
    long endNanos = healedNanos + TimeUnit.MILLISECONDS.toNanos(RECOVERY_MILLIS_MAX);
    OptionalLong recovery = steady.meter().recoveryMillis(healedNanos);
    while (recovery.isEmpty() && System.nanoTime() < endNanos) {
      Thread.sleep(LOOK_MILLIS);
      recovery = steady.meter().recoveryMillis(healedNanos);
    }
    return recovery;
  }

  private Map<String, Account> finish() {
    Map<String, String> failures = new TreeMap<>();
    Map<String, Account> accounts = together((name, workload) -> workload.finish(FINISH), failures);
    failures.forEach((name, failure) -> problems.add(name + " was not finished: " + failure));
    return accounts;
  }

  /**
   * Runs an action on all workloads in parallel, since each mostly waits.
   *
   * @param failures receives errors by workload name
   */
  private <T> Map<String, T> together(
      BiFunction<String, Workload, T> step, Map<String, String> failures) {
    ExecutorService threads = Executors.newFixedThreadPool(workloads.size());
    try {
      Map<String, CompletableFuture<T>> under = new LinkedHashMap<>();
      workloads.forEach((name, workload) ->
          under.put(
              name, CompletableFuture.supplyAsync(() -> step.apply(name, workload), threads)));
      Map<String, T> results = new LinkedHashMap<>();
      under.forEach((name, result) -> {
        try {
          results.put(name, result.join());
        } catch (CompletionException e) {
          failures.put(name, String.valueOf(e.getCause()));
        }
      });
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  private ChaosReport.Verdict judge(String name, Account account) {
    List<String> wrong = new ArrayList<>();
    account.broken().forEach(anomaly -> wrong.add(anomaly.toString()));
    List<Anomaly> anomalies = Checks.all().check(account.history());
    anomalies.forEach(anomaly -> wrong.add(anomaly.toString()));
    // The counts were checked before the end; this demands the final reads. A workload without a
    // history demands its own.
    if (!account.history().operations().isEmpty()) {
      Vacuity.of(account.history())
          .tooLittle(0, 0)
          .forEach(reason -> problems.add(name + ": " + reason));
    }
    if (!wrong.isEmpty()) {
      say(name + " BROKEN: " + wrong.get(0));
      keep(name, account);
    }
    return new ChaosReport.Verdict(name, account.operations(), wrong);
  }

  private void keep(String name, Account account) {
    Path file = stage.directory().resolve("episode-" + next.number() + "-" + name + ".jsonl");
    try {
      Files.createDirectories(stage.directory());
      account.history().write(file);
      say("its history is in " + file);
    } catch (IOException e) {
      problems.add("cannot write " + file + ": " + e.getMessage());
    }
  }
}
