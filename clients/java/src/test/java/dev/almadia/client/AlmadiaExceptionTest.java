// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class AlmadiaExceptionTest {
  private static final Status CLOSED = Status.UNKNOWN.withDescription("channel closed");

  /** A chaos run: a broker was killed in the moment in which a call began. */
  @Test
  void aConnectionThatClosesWhileACallBeginsIsUnavailable() {
    Throwable error = CLOSED.withCause(new ClosedChannelException()).asRuntimeException();

    AlmadiaException read = AlmadiaException.ofRead(error, "Fetch", "a:1");
    AlmadiaException write = AlmadiaException.ofWrite(error, true, "Produce", "a:1");

    assertThat(read.code()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(write.code()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(write.outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void whatAServerCallsUnknownStaysSo() {
    AlmadiaException read = AlmadiaException.ofRead(CLOSED.asRuntimeException(), "Fetch", "a:1");
    assertThat(read.code()).isEqualTo(Status.Code.UNKNOWN);
  }
}
