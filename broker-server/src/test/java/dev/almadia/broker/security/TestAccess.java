// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.server.gate.Protos;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Access control whose metadata and clock a test changes. It begins with security off. */
public final class TestAccess {
  public final ManualTime time = new ManualTime();
  public final List<String> audited = new ArrayList<>();
  public final AuditLog audit = new AuditLog(time.runtime, audited::add);
  public MetadataImage image = Images.brokers(1);
  public boolean isReplayed = true;
  public boolean isOutdated;
  public final AccessControl control =
      new AccessControl(
          1,
          SecurityConfig.NONE,
          new AccessControl.State(
              () -> image,
              () -> image.access().mode(),
              () -> isReplayed,
              () -> isOutdated,
              () -> "the test CA"),
          new Authenticator(
              null,
              () -> image.access(),
              () -> CompletableFuture.completedFuture(Decision.Ok.OK),
              time.runtime),
          audit);

  /** Applies a ChangeAccess in text format. */
  public void change(String text) {
    image =
        Images.apply(
            image,
            MetadataCommand.newBuilder()
                .setChangeAccess(Protos.parse(ChangeAccess.newBuilder(), text))
                .build());
  }

  public static Caller certificateOf(String principal) {
    return new Caller(
        Caller.Kind.CERTIFICATE, principal, List.of(), "fingerprint-" + principal, Caller.NEVER);
  }
}
