// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Recovers from a fault as an operator would: heals the site, starts stopped brokers, and replaces
 * a disk that its broker rejects.
 */
public final class Recovery {
  /** Allows for journal replay while other brokers start on the same machine. */
  private static final long START_SECONDS_MAX = 60;

  private static final long LOOK_MILLIS = 100;
  private static final String REFUSED = "refused its disk and got an empty one";

  private Recovery() {}

  /** Heals all faults and starts all stopped brokers. Attempts every step before it throws. */
  public static void restore(Site site) {
    List<Runnable> steps = new ArrayList<>();
    steps.add(site.network()::heal);
    site.storeServer().ifPresent(server -> steps.add(server::heal));
    for (int broker : site.brokers()) {
      steps.add(() -> site.thaw(broker));
      steps.add(site.disk(broker)::heal);
      steps.add(site.machine(broker)::heal);
    }
    steps.add(site::startAll);
    RuntimeException failure = null;
    for (Runnable step : steps) {
      try {
        step.run();
      } catch (RuntimeException e) {
        if (failure == null) {
          failure = e;
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Brokers that do not run. */
  public static Set<Integer> ended(Site site) {
    return site.brokers().stream()
        .filter(broker -> !site.isRunning(broker))
        .collect(Collectors.toSet());
  }

  /**
   * Waits until a broker is ready or has ended. Some stop by themselves when their disk has failed
   * them, and that takes a moment.
   *
   * @return whether it is ready
   */
  public static boolean awaitReady(Site site, int broker) {
    long endNanos = System.nanoTime() + START_SECONDS_MAX * 1_000_000_000;
    while (site.isRunning(broker) && System.nanoTime() - endNanos < 0) {
      if (site.isReady(broker)) {
        return true;
      }
      RepeatingTask.pause(LOOK_MILLIS);
    }
    return false;
  }

  /**
   * Brings back a broker after a disk fault was healed. If it exits, it is restarted; if it exits
   * again, it gets an empty disk.
   *
   * @param wasDown whether this is already its second start
   * @return a description of the outcome
   */
  static String revive(Site site, int broker, boolean wasDown) {
    if (staysUp(site, broker)) {
      return wasDown ? "had stopped and was started again" : "went on";
    }
    if (!wasDown) {
      site.start(broker);
      if (staysUp(site, broker)) {
        return "stopped and was started again";
      }
    }
    site.disk(broker).empty();
    site.start(broker);
    return REFUSED;
  }

  /**
   * Restarts a broker whose disk is known to be corrupt, always on a new disk. It might otherwise
   * hit the corruption hours later, when other disks are corrupt too.
   */
  static String replaceDisk(Site site, int broker, boolean wasDown) {
    String became = revive(site, broker, wasDown);
    if (became.equals(REFUSED)) {
      return became;
    }
    site.kill(broker);
    site.disk(broker).empty();
    site.start(broker);
    return became + ", and got an empty disk then";
  }

  private static boolean staysUp(Site site, int broker) {
    return awaitReady(site, broker) || site.isRunning(broker);
  }
}
