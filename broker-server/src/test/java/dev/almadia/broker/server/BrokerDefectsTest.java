// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.MetadataDuty;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Turns;
import dev.almadia.raft.core.InvariantViolation;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Throws defects in each helper for asynchronous work, on the threads of a real broker. */
@Tag("integration")
class BrokerDefectsTest {
  /** No other test has this id, so the names of the threads tell whose they are. */
  private static final String ID = "47";

  /** Throws once, and works from then on. */
  private static final class Bug {
    private final Throwable thrown;
    private final AtomicBoolean hasThrown = new AtomicBoolean();

    Bug(Throwable thrown) {
      this.thrown = thrown;
    }

    String run() {
      if (!hasThrown.getAndSet(true)) {
        Throwables.throwIfUnchecked(thrown);
      }
      return "works";
    }

    CompletableFuture<String> future() {
      return completedFuture("").thenApply(ready -> run());
    }
  }

  private enum Place {
    STEP_OF_WHEN_DONE(
        (broker, bug) -> Async.whenDone(completedFuture(""), (answer, thrown) -> bug.run())),
    FUTURE_OF_WHEN_DONE((broker, bug) -> Async.whenDone(bug.future(), answer -> {}, error -> {})),
    DECIDED((broker, bug) -> Async.decided(bug.future())),
    SCHEDULE((broker, bug) -> Async.schedule(broker, bug::run, 0)),
    ON_TIMER((broker, bug) -> Async.onTimer(broker, completedFuture(""), answer -> bug.run())),
    START_ON((broker, bug) -> Async.startOn(broker.segmentThread(), bug::future)),
    DETACH((broker, bug) -> Async.detach(bug.future())),
    OR_ELSE((broker, bug) -> Async.orElse(bug.future(), "")),
    WORK_AFTER_THE_WAIT((broker, bug) ->
        Async.waitAtMost(broker, Async.pause(broker, 0).thenApply(over -> bug.run()), 0, "")),
    ALL_BEHIND_A_REFUSAL(
        (broker, bug) -> Async.all(List.of(Async.refused(Errors.stopping(1)), bug.future()))),
    TIMER((broker, bug) -> broker.timers().execute(bug::run)),
    TURN_OF_LOOP((broker, bug) -> Loop.every("a turn", broker.timers(), 10, bug::run).start()),
    FUTURE_OF_LOOP(
        (broker, bug) -> Loop.awaiting("a turn", broker.timers(), 10, bug::future).start()),
    METADATA_DUTY((broker, bug) -> new MetadataDuty<>("a turn", broker, 10, ownerOf(bug)).start()),
    TURNS((broker, bug) -> new Turns("jobs", broker.timers(), 1, 1).run(bug::future)),
    READ_POOL((broker, bug) -> broker.readPool().supply(bug::run)),
    READ_POOL_WITH_BUDGET(
        (broker, bug) -> broker.readPool().supply(bug::run, RetryBudget.of(broker, null, 1_000))),
    TASK_OF_READ_POOL((broker, bug) -> broker.readPool().maybeRun(bug::run)),
    LANE_OF_READ_POOL((broker, bug) -> broker.readPool().newLane().maybeRun(bug::run)),
    STREAM_EXECUTOR(
        (broker, bug) -> new StreamExecutor(broker, Caller.SYSTEM, error -> {}).execute(bug::run));

    private final BiConsumer<RunningBroker, Bug> plant;

    Place(BiConsumer<RunningBroker, Bug> plant) {
      this.plant = plant;
    }
  }

  private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();
  private Broker broker;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    Map<String, String> settings =
        new HashMap<>(Map.of("broker-id", ID, "data", folder.toString(), "shards", "2"));
    settings.put("initial-brokers", ID + "=127.0.0.1:1");
    List.of("listen", "internal-listen", "http-listen")
        .forEach(port -> settings.put(port, "127.0.0.1:0"));
    broker =
        Broker.start(
            ConfigLoader.load(null, settings),
            (failed, cause) -> fatal.complete(cause),
            StartOptions.of(1, SegmentLimits.DEFAULT));
  }

  @AfterEach
  void end() {
    broker.kill();
  }

  @ParameterizedTest
  @EnumSource
  void anExceptionCountsOneIncidentAndAViolationEndsTheBroker(Place place) {
    var exception = new IllegalStateException("planned");
    var violation = new InvariantViolation("planned");
    var counter = broker.running().meters().get("almadia.incidents").functionCounter();

    plant(place, exception);
    await().until(() -> counter.count() > 0);
    assertThat(fatal).isNotDone();
    plant(place, violation);

    assertThat(fatal).succeedsWithin(HANG).isSameAs(violation);
    await().until(broker::hasEnded);
    assertThat(broker.defects().incidents())
        .extracting(Defects.Incident::cause)
        .containsExactly(exception);
    assertThat(broker.defects().count()).isOne();
  }

  @Test
  void everyThreadOfTheBrokerHasItsHandler() {
    await().until(broker::isReady);

    assertThat(Thread.getAllStackTraces().keySet())
        .filteredOn(thread -> thread.getName().matches("almadia-" + ID + "-(?!fatal).*"))
        .hasSizeGreaterThan(10)
        .allMatch(
            thread -> thread.getUncaughtExceptionHandler() instanceof Defects || !thread.isAlive());
    assertThat(Defects.current()).isNotSameAs(broker.defects());
  }

  private void plant(Place place, Throwable thrown) {
    broker.running().timers().execute(() -> place.plant.accept(broker.running(), new Bug(thrown)));
  }

  private static MetadataDuty.Owner<Bug> ownerOf(Bug bug) {
    return new MetadataDuty.Owner<>() {
      @Override
      public Bug open(long term) {
        return bug;
      }

      @Override
      public CompletableFuture<?> turn(Bug state) {
        return state.future();
      }
    };
  }
}
