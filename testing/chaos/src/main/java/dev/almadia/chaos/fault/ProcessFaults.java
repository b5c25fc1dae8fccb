// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;

/** Broker crashes, restarts and pauses. */
final class ProcessFaults {
  private static final Duration STOP_MAX = Duration.ofSeconds(30);

  private ProcessFaults() {}

  static List<FaultKind> all() {
    return List.of(
        new Kind(
            "kill-leader",
            "kill -9 of the broker that leads the most partitions",
            Kind.Need.NONE,
            ProcessFaults::killLeader),
        new Kind(
            "kill-all", "kill -9 of all brokers at once", Kind.Need.NONE, ProcessFaults::killAll),
        new Kind(
            "freeze",
            "a broker is paused for 1 to 30 seconds",
            Kind.Need.NONE,
            ProcessFaults::freeze),
        new Kind(
            "pauses",
            "brokers are paused repeatedly for up to 3 seconds",
            Kind.Need.NONE,
            ProcessFaults::pauses),
        new Kind(
            "rolling-restart",
            "all brokers are restarted with SIGTERM, one after the other",
            Kind.Need.NONE,
            ProcessFaults::rollingRestart));
  }

  private static Fault killLeader(SplittableRandom random, FaultContext context) {
    Victim victim = Victim.leader(random, context);
    return ScriptedFault.of(
        context.site(),
        "kill -9 of a leader",
        () -> {
          int broker = victim.find();
          context.site().kill(broker);
          return "kill -9 of broker " + broker;
        });
  }

  private static Fault killAll(SplittableRandom random, FaultContext context) {
    return ScriptedFault.of(
        context.site(),
        "kill -9 of all brokers",
        () -> {
          context.site().killAll();
          return "kill -9 of all brokers";
        });
  }

  private static Fault freeze(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    int millis = random.nextInt(1_000, 30_000);
    int[] frozen = {0};
    return ScriptedFault.of(
        site,
        "a broker is paused for " + millis + " ms",
        () -> {
          if (frozen[0] == 0) {
            frozen[0] = victim.find();
            site.freeze(frozen[0]);
            return millis;
          }
          site.thaw(frozen[0]);
          return -1;
        });
  }

  private static Fault pauses(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    SplittableRandom own = random.split();
    int[] frozen = {0};
    return ScriptedFault.of(
        site,
        "brokers are paused repeatedly for up to 3 s",
        () -> {
          if (frozen[0] == 0) {
            frozen[0] = pick(own, site.brokers());
            site.freeze(frozen[0]);
            return own.nextInt(100, 3_000);
          }
          site.thaw(frozen[0]);
          frozen[0] = 0;
          return own.nextInt(100, 2_000);
        });
  }

  static int pick(SplittableRandom random, List<Integer> brokers) {
    return brokers.get(random.nextInt(brokers.size()));
  }

  private static Fault rollingRestart(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Iterator<Integer> next = site.brokers().iterator();
    return ScriptedFault.of(
        site,
        "all brokers are restarted, one after the other",
        () -> {
          if (!next.hasNext()) {
            return -1;
          }
          int broker = next.next();
          boolean unusedStop = site.stop(broker, STOP_MAX);
          site.start(broker);
          boolean unusedReady = Recovery.awaitReady(site, broker);
          return 0;
        });
  }
}
