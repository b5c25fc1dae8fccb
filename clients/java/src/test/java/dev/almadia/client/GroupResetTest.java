// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Resets of groups whose answers are lost. */
class GroupResetTest {
  private static final StatusRuntimeException LOST =
      Status.UNAVAILABLE.withDescription("connection lost").asRuntimeException();
  private static final ResetOffsetsRequest BACK =
      ResetOffsetsRequest.newBuilder().setGroup("billing").setShift(-5).build();

  private final ManualClock clock = new ManualClock();
  private final List<ResetOffsetsRequest> requests = new CopyOnWriteArrayList<>();

  /** A broker that fails with these errors, one after the other, and then answers. */
  private ScriptedServer broker(StatusRuntimeException... failures) throws Exception {
    return new ScriptedServer(
        new GroupServiceGrpc.GroupServiceImplBase() {
          @Override
          public void resetOffsets(
              ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> out) {
            requests.add(request);
            if (requests.size() <= failures.length) {
              out.onError(failures[requests.size() - 1]);
            } else {
              out.onNext(ResetOffsetsResponse.newBuilder().setDoneBefore(true).build());
              out.onCompleted();
            }
          }
        });
  }

  @Test
  void aShiftWhoseAnswerWasLostIsTriedAgainWithTheSameId() throws Exception {
    try (var server = broker(LOST);
        var client = clock.client(server)) {
      assertThat(client.admin().groups().reset(BACK).getDoneBefore()).isTrue();
    }
    assertThat(requests).hasSize(2);
    assertThat(requests.get(0).getRequestId()).isNotEmpty();
    assertThat(requests.get(1)).isEqualTo(requests.get(0));
  }

  @Test
  void whatMayHaveBeenDoneByAnEarlierTryStaysInDoubt() throws Exception {
    StatusRuntimeException refused =
        ScriptedServer.error(ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, "none", Map.of());
    try (var server = broker(LOST, refused);
        var client = clock.client(server)) {
      AlmadiaException failed =
          catchThrowableOfType(AlmadiaException.class, () -> client.admin().groups().reset(BACK));
      assertThat(failed.reason()).isEqualTo("GROUP_NOT_FOUND");
      assertThat(failed.outcome()).isEqualTo(Outcome.UNKNOWN);
    }
  }
}
