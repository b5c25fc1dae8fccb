// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Certificates;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.SecurityMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Changes of certificates and of the security mode under load. */
final class SecurityFaults {
  private static final Kind.Need SECURE =
      site -> site.certificates().isPresent() ? Optional.empty() : Optional.of("needs --secure");

  /** Brokers read their certificate files every 10 s. */
  private static final long RELOAD_MILLIS = 12_000;

  private static final Duration BEYOND_EXPIRY = Duration.ofDays(400);
  private static final int ENFORCE_ATTEMPTS = 12;
  private static final long ENFORCE_PAUSE_MILLIS = 5_000;
  private static final List<SecurityMode> MODES =
      List.of(
          SecurityMode.SECURITY_MODE_OFF,
          SecurityMode.SECURITY_MODE_OBSERVE,
          SecurityMode.SECURITY_MODE_ENFORCED);

  private SecurityFaults() {}

  static List<FaultKind> all() {
    return List.of(
        new Kind(
            "renew-certificates",
            "all keys and certificates are replaced repeatedly",
            SECURE,
            SecurityFaults::renew),
        new Kind(
            "replace-ca", "the CA is replaced in three steps", SECURE, SecurityFaults::replaceCa),
        new Kind(
            "expired-certificates",
            "a broker's clock jumps beyond the expiry of all certificates",
            SECURE.and(MachineFaults.CLOCK).and(Kind.Need.brokers(3)),
            SecurityFaults::expire),
        new Kind(
            "security-modes",
            "security goes from off to observe to enforced repeatedly",
            SECURE,
            SecurityFaults::changeModes));
  }

  private static Fault renew(SplittableRandom random, FaultContext context) {
    SplittableRandom own = random.split();
    return ScriptedFault.of(
        context.site(),
        "all certificates are renewed repeatedly",
        () -> {
          context.site().certificates().orElseThrow().renew();
          return own.nextInt(500, 4_000);
        });
  }

  /** One step takes all three, so that healing waits for the whole replacement. */
  private static Fault replaceCa(SplittableRandom random, FaultContext context) {
    return ScriptedFault.of(
        context.site(),
        "the CA is replaced",
        () -> {
          for (int step = 0; step < Certificates.REPLACEMENT_STEPS; step++) {
            context.site().certificates().orElseThrow().advanceReplacement();
            RepeatingTask.pause(RELOAD_MILLIS);
          }
          return -1;
        });
  }

  private static Fault expire(SplittableRandom random, FaultContext context) {
    Victim victim = Victim.draw(random, context);
    return ScriptedFault.of(
        context.site(),
        "all certificates expire by a broker's clock",
        () -> {
          int broker = victim.find();
          context.site().machine(broker).setClock(BEYOND_EXPIRY);
          return "all certificates expire by the clock of broker " + broker;
        });
  }

  private static Fault changeModes(SplittableRandom random, FaultContext context) {
    SplittableRandom own = random.split();
    int[] changes = {0};
    return ScriptedFault.of(
            context.site(),
            "the security mode changes",
            () -> {
              if (setMode(context, MODES.get(changes[0] % MODES.size()))) {
                changes[0]++;
              }
              return own.nextInt(50, 1_000);
            })
        .then(down -> {
          enforce(context);
          return " " + changes[0] + " times";
        });
  }

  private static void enforce(FaultContext context) {
    for (int attempt = 1; attempt < ENFORCE_ATTEMPTS; attempt++) {
      if (setMode(context, SecurityMode.SECURITY_MODE_ENFORCED)) {
        return;
      }
      RepeatingTask.pause(ENFORCE_PAUSE_MILLIS);
    }
    context.access().setMode(SecurityMode.SECURITY_MODE_ENFORCED, true);
  }

  /** False if the change failed, as it may during another fault. */
  private static boolean setMode(FaultContext context, SecurityMode mode) {
    try {
      context.access().setMode(mode, true);
      return true;
    } catch (AlmadiaException e) {
      return false;
    }
  }
}
