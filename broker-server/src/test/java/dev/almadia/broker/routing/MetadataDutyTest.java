// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract of {@link MetadataDuty}, in virtual time. */
class MetadataDutyTest {
  private static final long TURN_MS = 500;

  private final VirtualTimers timers = new VirtualTimers();
  private final Recorder owner = new Recorder();
  private GroupView view;
  private boolean isStopping;
  private final MetadataDuty<Long> duty =
      new MetadataDuty<>(
          "the test's turn",
          new MetadataDuty.Host(timers, () -> view, () -> isStopping),
          TURN_MS,
          owner);

  @BeforeEach
  void start() {
    lead(7);
    duty.start();
  }

  @Test
  void opensOneStateForEachTerm() {
    assertThat(turn()).containsExactly("open 7", "turn 7");
    assertThat(turn()).containsExactly("turn 7");
    lead(9);
    assertThat(turn()).containsExactly("open 9", "turn 9");
  }

  @Test
  void standsByUnlessItIsTheConfirmedLeader() {
    view = null;
    assertThat(turn()).containsExactly("stand by");
    become(Role.FOLLOWER, 7, false);
    assertThat(turn()).containsExactly("stand by");
    become(Role.LEADER, 8, false);
    assertThat(turn()).containsExactly("stand by");
  }

  @Test
  void asksAgainForAStateThatTheOwnerDidNotOpen() {
    owner.opens = () -> false;
    assertThat(turn()).containsExactly("open 7", "stand by");
    owner.opens = () -> true;
    assertThat(turn()).containsExactly("open 7", "turn 7");
  }

  @Test
  void aCallOpensTheStateOfTheNextTurn() {
    assertThat(duty.current()).isEqualTo(7);
    assertThat(turn()).containsExactly("open 7", "turn 7");
  }

  @Test
  void aCallGetsNoStateOfATermThatIsOver() {
    turn();

    become(Role.FOLLOWER, 7, false);

    assertThat(duty.current()).isNull();
  }

  @Test
  void aNewTermWaitsForTheLastTurnOfTheOldOne() {
    CompletableFuture<Void> pending = new CompletableFuture<>();
    owner.outcome = () -> pending;
    turn();
    lead(9);

    assertThat(turn()).isEmpty();
    pending.complete(null);
    assertThat(turn()).containsExactly("open 9", "turn 9");
  }

  @Test
  void aFailedOpeningLeavesNoStateOfTheOldTerm() {
    turn();
    lead(9);
    owner.opens =
        () -> {
          throw new IllegalStateException("a defect");
        };
    turn();
    owner.opens = () -> true;

    assertThat(turn()).containsExactly("open 9", "turn 9");
    assertThat(timers.incidents).hasSize(1);
  }

  @Test
  void aThrownExceptionIsOneIncident() {
    assertOneIncidentAndANextTurn(() -> {
      throw new IllegalStateException("a defect");
    });
  }

  @Test
  void aFailedFutureIsOneIncident() {
    assertOneIncidentAndANextTurn(
        () -> CompletableFuture.failedFuture(new IllegalStateException("a defect")));
  }

  @Test
  void aViolationIsFatal() {
    var violation = new InvariantViolation("a broken invariant");
    owner.outcome = () -> CompletableFuture.failedFuture(violation);

    turn();

    assertThat(timers.fatal).containsExactly(violation);
  }

  @Test
  void endsWhenTheBrokerStops() {
    isStopping = true;

    assertThat(turn()).isEmpty();
    assertThat(timers.isIdle()).isTrue();
  }

  private void assertOneIncidentAndANextTurn(Supplier<CompletableFuture<?>> failing) {
    owner.outcome = failing;
    turn();
    owner.outcome = () -> Loop.DONE;

    assertThat(turn()).containsExactly("turn 7");
    assertThat(timers.incidents).hasSize(1);
    assertThat(timers.fatal).isEmpty();
  }

  private void lead(long term) {
    become(Role.LEADER, term, true);
  }

  private void become(Role role, long term, boolean confirmed) {
    view =
        new GroupView(
            0,
            1,
            role,
            term,
            1,
            confirmed,
            GroupConfig.UNKNOWN,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            List.of());
  }

  /** Lets the time of a turn pass, and returns the events since the last call. */
  private List<String> turn() {
    timers.advance(TURN_MS);
    List<String> events = List.copyOf(owner.events);
    owner.events.clear();
    return events;
  }

  /** Records each call. Its state is the number of the term. */
  private static final class Recorder implements MetadataDuty.Owner<Long> {
    final List<String> events = new ArrayList<>();
    BooleanSupplier opens = () -> true;
    Supplier<CompletableFuture<?>> outcome = () -> Loop.DONE;

    @Override
    public Long open(long term) {
      events.add("open " + term);
      return opens.getAsBoolean() ? term : null;
    }

    @Override
    public CompletableFuture<?> turn(Long term) {
      events.add("turn " + term);
      return outcome.get();
    }

    @Override
    public void standBy() {
      events.add("stand by");
    }
  }
}
