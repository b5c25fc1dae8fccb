// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.broker.loopback.Direction;
import dev.almadia.chaos.site.Network;
import dev.almadia.chaos.site.Site;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Network partitions, delay and packet loss. */
final class NetworkFaults {
  private static final Kind.Need LOSS =
      site ->
          site.network().canDegrade()
              ? Optional.empty()
              : Optional.of("needs network namespaces: root, ip, and macvtap in the kernel");
  private static final Kind.Need DELAY =
      site -> site.network().canDelay() ? Optional.empty() : LOSS.missing(site);

  private NetworkFaults() {}

  static List<FaultKind> all() {
    Kind.Need two = Kind.Need.brokers(2);
    return List.of(
        new Kind(
            "isolate",
            "a broker is cut off from all others, or from clients too",
            two,
            NetworkFaults::isolate),
        new Kind(
            "halves",
            "the network splits into a minority and a majority",
            two,
            NetworkFaults::halves),
        new Kind(
            "bridge",
            "the network splits, but one broker reaches both sides",
            Kind.Need.brokers(3),
            NetworkFaults::bridge),
        new Kind(
            "ring",
            "each broker reaches only its neighbours",
            Kind.Need.brokers(4),
            NetworkFaults::ring),
        new Kind("one-way", "a broker can only send or only receive", two, NetworkFaults::oneWay),
        new Kind(
            "flapping",
            "a broker is isolated briefly and repeatedly",
            two,
            NetworkFaults::flapping),
        new Kind("loss", "packets are lost on all links", LOSS, NetworkFaults::loss),
        new Kind(
            "delay",
            "packets are delayed, and reordered if the site supports it",
            DELAY,
            NetworkFaults::delay));
  }

  private static List<Integer> others(Site site, int broker) {
    return site.brokers().stream().filter(other -> other != broker).toList();
  }

  private static List<Integer> withClients(Collection<Integer> brokers) {
    List<Integer> all = new ArrayList<>(brokers);
    all.add(Network.CLIENTS);
    return all;
  }

  private static void cut(Site site, Set<Direction> ways) {
    ways.forEach(way -> site.network().cut(way.from(), way.to()));
  }

  private static List<Integer> shuffled(SplittableRandom random, Site site) {
    List<Integer> brokers = new ArrayList<>(site.brokers());
    for (int i = brokers.size() - 1; i > 0; i--) {
      int j = random.nextInt(i + 1);
      int swapped = brokers.get(i);
      brokers.set(i, brokers.get(j));
      brokers.set(j, swapped);
    }
    return brokers;
  }

  private static Fault isolate(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    boolean alsoClients = random.nextBoolean();
    String from = alsoClients ? " cut off from all" : " cut off from the other brokers";
    return ScriptedFault.of(
        site,
        "a broker" + from,
        () -> {
          int broker = victim.find();
          List<Integer> others = others(site, broker);
          cut(site, Cuts.between(List.of(broker), alsoClients ? withClients(others) : others));
          return "broker " + broker + from;
        });
  }

  private static Fault halves(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    List<Integer> brokers = shuffled(random, site);
    int minority = (brokers.size() - 1) / 2;
    List<Integer> few = brokers.subList(0, Math.max(1, minority));
    List<Integer> many = brokers.subList(few.size(), brokers.size());
    String text = "brokers " + few + " and " + many + " do not see each other";
    return cutting(site, text, Cuts.between(few, many));
  }

  private static ScriptedFault cutting(Site site, String text, Set<Direction> ways) {
    return ScriptedFault.of(
        site,
        text,
        () -> {
          cut(site, ways);
          return text;
        });
  }

  private static Fault bridge(SplittableRandom random, FaultContext context) {
    List<Integer> brokers = shuffled(random, context.site());
    String text = "of " + brokers + " only the first sees both halves of the others";
    return cutting(context.site(), text, Cuts.bridge(brokers));
  }

  private static Fault ring(SplittableRandom random, FaultContext context) {
    List<Integer> brokers = shuffled(random, context.site());
    String text = "in the ring " + brokers + " each sees only those next to it";
    return cutting(context.site(), text, Cuts.ring(brokers));
  }

  private static Fault oneWay(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    boolean isDeaf = random.nextBoolean();
    String what = isDeaf ? " hears no other broker" : " is heard by no other broker";
    return ScriptedFault.of(
        site,
        "a broker" + what,
        () -> {
          int broker = victim.find();
          List<Integer> one = List.of(broker);
          List<Integer> others = others(site, broker);
          cut(site, isDeaf ? Cuts.oneWay(others, one) : Cuts.oneWay(one, others));
          return "broker " + broker + what;
        });
  }

  private static Fault flapping(SplittableRandom random, FaultContext context) {
    Site site = context.site();
    Victim victim = Victim.draw(random, context);
    SplittableRandom own = random.split();
    boolean[] isCut = {false};
    return ScriptedFault.of(
        site,
        "a broker is cut off from the others for moments",
        () -> {
          if (isCut[0]) {
            site.network().heal();
          } else {
            int broker = victim.find();
            cut(site, Cuts.between(List.of(broker), others(site, broker)));
          }
          isCut[0] = !isCut[0];
          return own.nextInt(50, 2_000);
        });
  }

  private static Fault loss(SplittableRandom random, FaultContext context) {
    int percent = random.nextInt(2, 25);
    return degrading(context.site(), percent + "% of packets are lost on all links", percent, 0, 0);
  }

  private static Fault delay(SplittableRandom random, FaultContext context) {
    int delayMillis = random.nextInt(5, 150);
    int jitterMillis = random.nextInt(100);
    String text =
        "packets on all links are "
            + delayMillis
            + " to "
            + (delayMillis + jitterMillis)
            + " ms late";
    return degrading(context.site(), text, 0, delayMillis, jitterMillis);
  }

  private static Fault degrading(
      Site site, String text, int lossPercent, int delayMillis, int jitterMillis) {
    return ScriptedFault.of(
        site,
        text,
        () -> {
          List<Integer> all = withClients(site.brokers());
          for (Direction way : Cuts.oneWay(all, all)) {
            site.network()
                .degrade(way.from(), way.to(), lossPercent / 100.0, delayMillis, jitterMillis);
          }
          return text;
        });
  }
}
