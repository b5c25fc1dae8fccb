// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.Outcome;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Status;
import java.util.List;

/** Detects responses that a broker must never send, under any fault. */
public final class ResponseChecks {
  private static final List<String> PLACES = List.of("broker_ids", "to_broker_id", "moves");

  /**
   * Errors that must never occur: clients send only valid requests, and corruption between brokers
   * is not their fault.
   */
  private static final List<String> NOT_UNDERSTOOD =
      List.of(
          "FEATURE_NOT_ENABLED",
          "CHECKSUM_MISMATCH",
          "COUNT_MISMATCH",
          "SIZE_MISMATCH",
          "MALFORMED_RECORDS");

  /** Receives violations. */
  @FunctionalInterface
  interface Judge {
    /** See {@link ClientEnvironment#broken}. */
    void add(String guarantee, String rule, String text);
  }

  private final Judge judge;
  private boolean forbidsDenials;

  ResponseChecks(Judge judge) {
    this.judge = judge;
  }

  /** From now on the clients have all the rights that they need, so a denial is a violation. */
  public void forbidDenials() {
    forbidsDenials = true;
  }

  public void broken(String guarantee, String rule, String text) {
    judge.add(guarantee, rule, text);
  }

  /** The answer says something that no correct broker says. */
  public void wrong(String rule, String text) {
    judge.add("G12", rule, text);
  }

  /**
   * Looks at the status of a failed call.
   *
   * @param mayBeCancelled whether this client ended the call itself, or its time was nearly over: a
   *     broker whose clock is ahead cancels a call before its client does
   */
  public void check(String where, CallError problem, boolean mayBeCancelled) {
    if (problem.isOfLibrary()) {
      checkBare(where, problem, mayBeCancelled);
      return;
    }
    Status.Code expected = problem.codeOfReason();
    if (expected == null) {
      wrong("reasons are those of errors.proto", where + ": " + problem);
    } else if (expected != problem.code()) {
      wrong("a reason has its code", where + ": " + problem + ", should be " + expected);
    } else if (forbidsDenials && problem.isDenial()) {
      broken("G14", "a granted right is honoured", where + ": " + problem);
    } else if (problem.is("INTERNAL") && !isOfDisk(problem)) {
      wrong("no broker breaks", where + ": " + problem);
    } else if ((problem.is("INVALID_ARGUMENT") && !isOfPlaces(problem))
        || NOT_UNDERSTOOD.stream().anyMatch(problem::is)) {
      wrong("a correct request is understood", where + ": " + problem);
    }
  }

  /** Without a reason, only gRPC's own statuses for lost connections and deadlines are allowed. */
  private void checkBare(String where, CallError problem, boolean mayBeCancelled) {
    boolean expected =
        problem.code() == Status.Code.UNAVAILABLE
            || problem.code() == Status.Code.DEADLINE_EXCEEDED
            || (problem.code() == Status.Code.CANCELLED && mayBeCancelled);
    if (!expected) {
      wrong("a status of a broker has a reason", where + ": " + problem);
    }
  }

  /** Returns the error of a failed part, after checking it and its consistency with the result. */
  public CallError failureOf(PartitionResult result, String where) {
    CallError failure = CallError.ofPart(result.getFailure());
    check(where, failure, false);
    boolean refused = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
    boolean unknown = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN;
    if (refused != (failure.outcome() == Outcome.NOT_APPLIED) || !(refused || unknown)) {
      broken("G7", "a failed part tells its outcome", where + ": " + result.getOutcome());
    }
    return failure;
  }

  /**
   * Whether the error concerns replica placement, which can change while a request is in flight.
   */
  private static boolean isOfPlaces(CallError problem) {
    return PLACES.contains(problem.metadata().getOrDefault("field", ""));
  }

  /** A broker may say that it cannot read its disk: the fault is not its own. */
  private static boolean isOfDisk(CallError problem) {
    return problem.metadata().containsKey("topic") && !problem.metadata().containsKey("incident");
  }
}
