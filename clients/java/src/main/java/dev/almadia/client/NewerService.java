// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import io.grpc.Status;
import java.util.function.Supplier;

/**
 * Gives a reason to the error of a broker that lacks a whole service, as versions before 0.4.0 do.
 */
record NewerService(String feature, String what) {
  <R> R call(Supplier<R> call) {
    try {
      return call.get();
    } catch (AlmadiaException e) {
      if (e.code() != Status.Code.UNIMPLEMENTED || !e.reason().isEmpty()) {
        throw e;
      }
      throw AlmadiaException.ofPart(lacking("0.4.0"), e.outcome(), e.operation(), e.where());
    }
  }

  Failure lacking(String version) {
    return Failure.newBuilder()
        .setCode(Status.Code.UNIMPLEMENTED.value())
        .setReason(Reasons.name(ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED))
        .setMessage("The server has no " + what + ": it needs version " + version + " or later")
        .putMetadata("feature", feature)
        .build();
  }
}
