// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStoreException;
import io.grpc.Status;
import java.io.IOError;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class DefectsTest {
  private final List<Throwable> fatal = new ArrayList<>();
  private final Defects defects = new Defects((where, cause) -> fatal.add(cause));

  static List<Throwable> expectedFailures() {
    return List.of(
        new BrokerException(Errors.stopping(1)),
        Status.UNAVAILABLE.asRuntimeException(),
        Status.CANCELLED.asException(),
        new StoreException(StoreException.Reason.IO, "the disk"),
        ObjectStoreException.unavailable("the bucket"),
        new CancellationException());
  }

  @ParameterizedTest
  @MethodSource("expectedFailures")
  void anExpectedFailureIsNoDefect(Throwable failure) {
    defects.report("a step", new CompletionException(failure));

    assertThat(defects.count()).isZero();
    assertThat(fatal).isEmpty();
  }

  @Test
  void aRefusalThatReachesNobodyIsAnIncident() {
    defects.reportLost("a step", new BrokerException(Errors.stopping(1)));

    assertThat(defects.count()).isOne();
  }

  @Test
  void anExceptionThatFailsSeveralFuturesCountsOnceAndKeepsItsId() {
    var thrown = new IllegalStateException("planned");

    defects.report("a step", thrown);
    String told = tell("a call", new CompletionException(thrown));

    assertThat(defects.count()).isOne();
    assertThat(defects.incidents()).containsExactly(new Defects.Incident(told, "a step", thrown));
  }

  @Test
  void repeatsOfAFaultAllCountAndTheirCallersAreToldOneIncident() {
    Set<String> told = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      told.add(tell("a/B", new IllegalStateException("fault " + i)));
    }

    assertThat(defects.count()).isEqualTo(100);
    assertThat(told).containsExactly(defects.incidents().get(0).id());
  }

  @Test
  void anotherFaultIsAnotherIncident() {
    String one = tell("a/B", new IllegalStateException("fault"));
    String other = tell("a/B", new IllegalStateException("fault"));

    assertThat(other).isNotEqualTo(one).matches("[0-9a-f]{8}");
  }

  @Test
  void theSharedExceptionOfCompiledCodeCountsEachTime() {
    var shared = new NullPointerException();
    shared.setStackTrace(new StackTraceElement[0]);

    defects.report("a step", shared);
    defects.report("a step", shared);

    assertThat(defects.count()).isEqualTo(2);
  }

  @Test
  void aViolationIsFatalEvenInsideAnExpectedFailure() {
    var violation = new InvariantViolation("planned");

    defects.report("a step", Status.CANCELLED.withCause(violation).asRuntimeException());

    assertThat(fatal).containsExactly(violation);
    assertThat(defects.count()).isZero();
  }

  @Test
  void aFailedSyncInAFutureIsFatalAndNoIncident() {
    var failedSync = new IOError(new IOException("Input/output error"));

    defects.report("a step", new CompletionException(failedSync));

    assertThat(fatal).containsExactly(failedSync);
    assertThat(defects.count()).isZero();
  }

  @Test
  void anotherErrorIsFatalOnlyFromATaskOfAnExecutor() {
    var ofTask = new OutOfMemoryError("direct memory");

    defects.reportLost("a request", new StackOverflowError());
    defects.reportUncaught("a task", ofTask);

    assertThat(fatal).containsExactly(ofTask);
    assertThat(defects.count()).isOne();
  }

  @Test
  void aRejectedTaskIsAnIncidentOnlyBeforeTheStop() {
    defects.report("before", new RejectedExecutionException());
    defects.beginStop();
    defects.report("after", new RejectedExecutionException());

    assertThat(defects.incidents()).extracting(Defects.Incident::where).containsExactly("before");
  }

  @Test
  void aThreadGetsItsOwnHandlerBack() {
    var own = Thread.currentThread().getUncaughtExceptionHandler();

    defects.run(() -> assertThat(Defects.current()).isSameAs(defects));

    assertThat(Thread.currentThread().getUncaughtExceptionHandler()).isSameAs(own);
    assertThat(Defects.current()).isNotSameAs(defects);
  }

  private String tell(String where, Throwable thrown) {
    return defects.internalError(where, thrown).metadata().get("incident");
  }
}
