// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Clock jumps and shortages of CPU, memory or sockets. */
final class MachineFaults {
  static final Kind.Need CLOCK = site -> site.machine(site.brokers().get(0)).clockMissing();
  private static final Kind.Need LIMITS =
      site -> site.machine(site.brokers().get(0)).limitsMissing();

  private static final int HOUR_MILLIS = 3_600_000;

  private MachineFaults() {}

  static List<FaultKind> all() {
    return List.of(
        new Kind(
            "clock",
            "clocks of brokers jump by up to an hour, again and again",
            CLOCK,
            MachineFaults::clock),
        new Kind(
            "processor", "a broker gets little processor time", LIMITS, MachineFaults::processor),
        new Kind(
            "memory",
            "a broker's memory is capped near its current usage",
            LIMITS,
            MachineFaults::memory),
        new Kind(
            "flood",
            "a thousand idle connections are opened to a broker",
            Kind.Need.NONE,
            MachineFaults::flood));
  }

  private static Fault clock(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    SplittableRandom own = random.split();
    return ScriptedFault.of(
        site,
        "clocks jump by up to an hour",
        () -> {
          int broker = ProcessFaults.pick(own, site.brokers());
          // Small jumps as often as large ones.
          int most = HOUR_MILLIS >> own.nextInt(16);
          site.machine(broker).setClock(Duration.ofMillis(own.nextInt(-most, most + 1)));
          return own.nextInt(50, 3_000);
        });
  }

  private static Fault processor(SplittableRandom random, FaultContext context) {
    Victim victim = Victim.draw(random, context);
    int percent = random.nextInt(5, 40);
    return ScriptedFault.of(
        context.site(),
        "a broker gets " + percent + "% of a processor",
        () -> {
          int broker = victim.find();
          context.site().machine(broker).limitProcessor(percent);
          return "broker " + broker + " gets " + percent + "% of a processor";
        });
  }

  private static Fault memory(SplittableRandom random, FaultContext context) {
    Victim victim = Victim.draw(random, context);
    int megabytes = random.nextInt(1, 64);
    return ScriptedFault.of(
        context.site(),
        "a broker gets only " + megabytes + " MiB more memory",
        () -> {
          int broker = victim.find();
          context.site().machine(broker).limitMemory((long) megabytes << 20);
          return "broker " + broker + " gets only " + megabytes + " MiB more memory";
        });
  }

  private static Fault flood(SplittableRandom random, FaultContext context) {
    Victim victim = Victim.draw(random, context);
    Flood[] flood = {Flood.NONE};
    return ScriptedFault.of(
            context.site(),
            "a thousand silent connections to a broker",
            () -> {
              int broker = victim.find();
              flood[0] = Flood.begin(context.site().address(broker));
              return flood[0].count() + " silent connections to broker " + broker;
            })
        .then(down -> {
          flood[0].close();
          return "";
        });
  }
}
