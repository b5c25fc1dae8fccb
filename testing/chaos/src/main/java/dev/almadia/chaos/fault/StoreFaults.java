// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import dev.almadia.chaos.site.StoreServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Faults of the object store. */
final class StoreFaults {
  private static final Kind.Need SERVER =
      site ->
          site.storeServer().isPresent() ? Optional.empty() : Optional.of(StoreServer.missing());

  private StoreFaults() {}

  static List<FaultKind> all() {
    return List.of(
        new Kind("store-stop", "the object store is killed", SERVER, StoreFaults::stop),
        new Kind(
                "store-outage", "the object store is down for 5 minutes", SERVER, StoreFaults::stop)
            .withLength(Duration.ofMinutes(5)),
        new Kind("store-slow", "the object store answers late", SERVER, StoreFaults::slow),
        new Kind(
            "store-cut",
            "one broker or all are cut off from the object store, or only from its answers",
            SERVER,
            StoreFaults::cut));
  }

  private static Fault stop(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    String text = "the object store is killed";
    return ScriptedFault.of(
        site,
        text,
        () -> {
          site.storeServer().orElseThrow().kill();
          return text;
        });
  }

  private static Fault slow(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    int millis = 125 << random.nextInt(6);
    String text = "the object store answers " + millis + " to " + 2 * millis + " ms late";
    return ScriptedFault.of(
        site,
        text,
        () -> {
          site.brokers().forEach(broker -> site.storeServer().orElseThrow().delay(broker, millis));
          return text;
        });
  }

  private static Fault cut(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    boolean hitsAll = random.nextBoolean();
    boolean isOneWay = random.nextBoolean();
    String text =
        isOneWay ? " get no answers from the object store" : " cannot reach the object store";
    return ScriptedFault.of(
        site,
        "brokers" + text,
        () -> {
          StoreServer server = site.storeServer().orElseThrow();
          List<Integer> brokers = hitsAll ? site.brokers() : List.of(victim.find());
          brokers.forEach(server::cutAnswers);
          if (!isOneWay) {
            brokers.forEach(server::cutRequests);
          }
          return "brokers " + brokers + text;
        });
  }
}
