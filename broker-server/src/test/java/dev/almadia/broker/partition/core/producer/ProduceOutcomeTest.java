// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation.ALL_PARTS;
import static dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation.ALL_STAGED;
import static dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation.ANY_PART;
import static dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation.NOTHING_TO_RESEND;
import static dev.almadia.broker.partition.core.producer.ProduceOutcome.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation;
import dev.almadia.v1.ErrorReason;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProduceOutcomeTest {
  private static final BrokerError NO_LEADER = forwarded(ErrorReason.ERROR_REASON_NO_LEADER);
  private static final BrokerError NOT_LEADER = forwarded(ErrorReason.ERROR_REASON_NOT_LEADER);
  private static final BrokerError IN_DOUBT = forwarded(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
  private static final BrokerError FENCED = forwarded(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
  private static final BrokerError DISK_FULL = forwarded(ErrorReason.ERROR_REASON_DISK_FULL);

  /** An error from another broker has its outcome and retry class in the metadata. */
  private static BrokerError forwarded(ErrorReason reason) {
    return Failures.errorOf(Failures.of(BrokerError.of(reason, "why", "partition", 4)));
  }

  private static void assertIncomplete(Optional<BrokerError> error, String reason, String retry) {
    assertThat(error.map(Failures::nameOf)).contains("OUTCOME_UNKNOWN");
    assertThat(error.orElseThrow().message()).endsWith("why");
    assertThat(Failures.metadataOf(error.orElseThrow()))
        .isEqualTo(
            Map.of(
                "outcome",
                "UNKNOWN",
                "retry_class",
                retry,
                "part_reason",
                reason,
                "partition",
                "4"));
  }

  @Test
  void aCallWithoutFailedPartsSucceeds() {
    for (Expectation expectation : Expectation.values()) {
      assertThat(errorOf(expectation, List.of(), true)).isEmpty();
    }
  }

  @Test
  void aCallThatStoredNothingFailsWithThePartsErrorAndDoubtComesFirst() {
    for (Expectation expectation : Expectation.values()) {
      assertThat(errorOf(expectation, List.of(NO_LEADER), false)).contains(NO_LEADER);
      assertThat(errorOf(expectation, List.of(NO_LEADER, IN_DOUBT), false)).contains(IN_DOUBT);
    }
  }

  @Test
  void aPlainCallSucceedsWithOneStoredPart() {
    assertThat(errorOf(ANY_PART, List.of(NO_LEADER, IN_DOUBT, DISK_FULL), true)).isEmpty();
  }

  @Test
  void aTemporaryFailureBesideAStoredPartAsksForAResend() {
    for (Expectation expectation : List.of(NOTHING_TO_RESEND, ALL_PARTS)) {
      var error = errorOf(expectation, List.of(NO_LEADER.retryAfter(70)), true);

      assertIncomplete(error, "NO_LEADER", "IF_IDEMPOTENT");
      assertThat(error.map(BrokerError::retryAfterMs)).contains(70L);
      assertIncomplete(
          errorOf(expectation, List.of(IN_DOUBT), true), "OUTCOME_UNKNOWN", "IF_IDEMPOTENT");
    }
  }

  @Test
  void aLastingFailureFailsOnlyACallThatRequiresAllParts() {
    assertThat(errorOf(NOTHING_TO_RESEND, List.of(FENCED, DISK_FULL, NOT_LEADER), true)).isEmpty();
    assertIncomplete(errorOf(ALL_PARTS, List.of(FENCED), true), "PRODUCER_FENCED", "NO");
    assertIncomplete(errorOf(ALL_PARTS, List.of(DISK_FULL), true), "DISK_FULL", "OPERATOR");
    assertIncomplete(errorOf(ALL_PARTS, List.of(NOT_LEADER), true), "NOT_LEADER", "NO");
  }

  @Test
  void aTemporaryFailureDoesNotHideALastingOne() {
    List<BrokerError> mixed = List.of(NO_LEADER, FENCED, IN_DOUBT);

    assertIncomplete(errorOf(NOTHING_TO_RESEND, mixed, true), "PRODUCER_FENCED", "NO");
    assertIncomplete(errorOf(ALL_PARTS, mixed, true), "PRODUCER_FENCED", "NO");
    assertIncomplete(errorOf(ALL_PARTS, mixed, false), "PRODUCER_FENCED", "NO");
    assertThat(errorOf(ALL_PARTS, List.of(NO_LEADER, FENCED), false)).contains(FENCED);
  }

  @Test
  void stagedPartsDoNotCountAsStored() {
    assertThat(errorOf(ALL_STAGED, List.of(NO_LEADER), true)).contains(NO_LEADER);
  }

  @Test
  void noErrorSaysThatNothingWasDoneIfAPartMayBeStored() {
    var noReasons = EnumSet.of(ErrorReason.UNRECOGNIZED, ErrorReason.ERROR_REASON_UNSPECIFIED);
    for (ErrorReason reason : EnumSet.complementOf(noReasons)) {
      BrokerError part = forwarded(reason);
      for (Optional<BrokerError> error :
          List.of(
              errorOf(ALL_PARTS, List.of(part), true),
              errorOf(ALL_PARTS, List.of(part, IN_DOUBT), false),
              errorOf(NOTHING_TO_RESEND, List.of(part, NO_LEADER), true),
              errorOf(ANY_PART, List.of(part, IN_DOUBT), false))) {
        Map<String, String> metadata = Failures.metadataOf(error.orElseThrow());
        assertThat(metadata).as("%s", reason).containsEntry("outcome", "UNKNOWN");
        assertThat(metadata.get("retry_class")).as("%s", reason).isNotIn("BACKOFF", "REDIRECT");
      }
    }
  }
}
