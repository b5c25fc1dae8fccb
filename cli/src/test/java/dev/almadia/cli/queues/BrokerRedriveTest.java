// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.v1.Failure;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BrokerRedriveTest {
  private final Tally<BrokerRedrive.Result> tally = new Tally<>(BrokerRedrive.Result.class);
  private final List<String> tokens = new ArrayList<>();

  /** The broker has two pages of one letter each, and throttles the calls of these numbers. */
  private void redriveAll(Set<Integer> throttled, Outcome outcome) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.RESOURCE_EXHAUSTED.value())
            .setReason("THROTTLED")
            .build();
    new BrokerRedrive(
            request -> {
              tokens.add(request.getPageToken());
              if (throttled.contains(tokens.size())) {
                throw AlmadiaException.ofPart(failure, outcome, "RedriveDeadLetters", "");
              }
              return RedriveDeadLettersResponse.newBuilder()
                  .setRepublished(1)
                  .setNextPageToken(request.getPageToken().isEmpty() ? "second" : "")
                  .build();
            },
            RedriveDeadLettersRequest.getDefaultInstance(),
            tally)
        .all(Duration.ZERO);
  }

  @Test
  void aThrottledRedriveGoesOnAtItsPage() {
    redriveAll(Set.of(2), Outcome.NOT_APPLIED);

    assertThat(tokens).containsExactly("", "second", "second");
    assertThat(tally.get(BrokerRedrive.Result.REPUBLISHED)).isEqualTo(2);
  }

  @Test
  void aRedriveEndsIfItIsStillThrottledAfterThePause() {
    assertThatThrownBy(() -> redriveAll(Set.of(2, 3), Outcome.NOT_APPLIED))
        .isInstanceOf(AlmadiaException.class);
  }

  @Test
  void aCallThatMayHaveProducedCopiesIsNotRepeated() {
    assertThatThrownBy(() -> redriveAll(Set.of(2), Outcome.UNKNOWN))
        .isInstanceOf(AlmadiaException.class);
  }
}
