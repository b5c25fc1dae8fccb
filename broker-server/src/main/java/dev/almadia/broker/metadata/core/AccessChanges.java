// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.ErrorReason;

/** Applies the metadata commands about access. */
final class AccessChanges {
  private AccessChanges() {}

  /** Refuses a change that was validated against another revision. */
  static Decision<Ok> change(ImageEdit edit, ChangeAccess change) {
    long revision = edit.before().access().revision();
    if (change.hasExpectedRevision() && change.getExpectedRevision() != revision) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_ETAG_MISMATCH,
              "Another change of access came first; try again",
              "etag",
              revision));
    }
    edit.changeAccess(change);
    return Decision.ok();
  }

  /** Refuses the certificate of a removed broker, unless other brokers may use it too. */
  static void refuseCertificateOf(ImageEdit edit, BrokerImage removed) {
    if (!removed.certificateFingerprint().isEmpty()
        && edit.before().featureLevel() >= FrozenLevels.REFUSED_CERTIFICATES) {
      edit.changeAccess(
          ChangeAccess.newBuilder()
              .addRefuseFingerprints(removed.certificateFingerprint())
              .build());
    }
  }
}
