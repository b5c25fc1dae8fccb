// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.consume.OffsetRange;
import dev.almadia.cli.partitions.PartitionsCommand;
import dev.almadia.cli.text.LineWrapper;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Record;
import dev.almadia.v1.ReplicaState;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.Topic;
import dev.almadia.v1.VerifyPartitionResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Runs the steps of the demo. All steps except starting and killing brokers use the public API. */
final class DemoRun {
  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 6;
  private static final int EVENTS_PER_SECOND = 2_500;

  private static final long WAIT_SECONDS = 60;
  private static final long POLL_MS = 20;

  /** Typed commands wait for less, because the next one may be what the cluster needs. */
  private static final long TYPED_WAIT_SECONDS = 15;

  /** Serves the printed console and the command's default address, so the script spares it. */
  private static final int CONSOLE_BROKER = 1;

  private final Console console;
  private final boolean decorated;
  private final DemoCluster cluster;
  private final Path data;
  private final DemoSecurity security;
  private long waitSeconds = WAIT_SECONDS;

  DemoRun(Console console, boolean decorated, DemoCluster cluster, Path data) {
    this.console = console;
    this.decorated = decorated;
    this.cluster = cluster;
    this.data = data;
    this.security = new DemoSecurity(cluster, data, TOPIC);
  }

  /** Shows all steps. False if something could not be verified; that was said. */
  boolean show(List<Record> events) throws IOException, InterruptedException {
    say("Almadia demo: three brokers, one kill, nothing lost.");
    say("");
    for (int id = 1; id <= DemoCluster.BROKERS; id++) {
      cluster.start(id);
    }

    try (AlmadiaClient client = AlmadiaClient.connect(cluster.clientOptions())) {
      Admin admin = client.admin();
      await("the cluster is healthy", () -> admin.health().getHealthy());
      ok("three brokers run at " + cluster.servers());
      detail("their logs: " + data.resolve("demo.log"));
      sayConsole(CONSOLE_BROKER);
      createTopic(admin);
      if (cluster.isSecure()) {
        security.createKeys(client.access());
        ok("security is enforced; the producer's API key may only write to 'orders'");
        security.refusals().forEach(this::detail);
      }
      DemoLedger ledger = new DemoLedger(events);
      int killed = produceAndKill(client, events, ledger);
      if (killed == 0 || !compare(client, ledger, events.size())) {
        return false;
      }
      cluster.start(killed);
      showCatchUp(admin, killed, "started again");
      return verify(admin);
    } catch (AlmadiaException e) {
      console.say(Errors.line("demo", e));
      return false;
    }
  }

  /** Keeps records flowing and obeys standard input. Ends only with the process. */
  void stay(List<Record> events, LoopbackNetwork network) throws InterruptedException {
    waitSeconds = TYPED_WAIT_SECONDS;
    try (AlmadiaClient client = AlmadiaClient.connect(cluster.clientOptions())) {
      new DemoTraffic(client, events).start();
      invite();
      DemoFaults faults = new DemoFaults(this, cluster, network);
      DemoInput input = new DemoInput(console);
      for (DemoInput.Action action = input.next(); action != null; action = input.next()) {
        obey(faults, action);
      }
      new CountDownLatch(1).await();
    }
  }

  private void obey(DemoFaults faults, DemoInput.Action action) throws InterruptedException {
    try {
      faults.obey(action);
    } catch (AlmadiaException e) {
      console.say(Errors.line("demo", e));
    } catch (CliException e) {
      console.say("almadia: " + e.line());
    }
  }

  void sayConsole(int id) {
    cluster.consoleUrl(id).ifPresent(url -> say("console: " + url));
  }

  /** Prints commands to try next, which can be copied as they are. */
  private void invite() {
    // Set by the launcher of a source checkout, where there is no almadia on the path.
    String command =
        console.environment().containsKey("ALMADIA_CLASS_PATH") ? "./almadia" : "almadia";
    say("");
    say("The cluster stays up until you press Ctrl-C. In another terminal, try:");
    say("");
    if (!cluster.endpoint(1).equals(GlobalOptions.SERVER_DEFAULT)) {
      say("  export ALMADIA_SERVER=" + cluster.servers());
    }
    if (cluster.isSecure()) {
      say("  export ALMADIA_CLIENT_CERTS=" + shellWord(cluster.certs("admin")));
      say("  " + command + " access list");
      say(
          "  "
              + command
              + " access whoami --token-file "
              + shellWord(security.tokenFile(DemoSecurity.WRITER)));
      say("  " + command + " security report");
    }
    for (String example :
        List.of(
            command + " topics list",
            command + " consume orders --offset -5 -n 5 -o table",
            "echo hello | " + command + " produce orders",
            command + " partitions list orders",
            command + " cluster health",
            command + " top")) {
      say("  " + example);
    }
    say("");
    inviteKafkaClients();
    say("");
    say(
        "Topic '"
            + DemoTraffic.TOPIC
            + "' gets "
            + DemoTraffic.RECORDS_PER_SECOND
            + " records a second. Watch them in the console,");
    say("then type 'kill 2' here to see an election, and 'start 2' to undo it.");
    say("'isolate 2' cuts broker 2 off from the others, and 'heal' ends the cut.");
    say("");
    if (cluster.isSecure()) {
      say("Log in to the console with the token in " + security.tokenFile(DemoSecurity.CONSOLE));
      say("Your browser warns, because it does not know the demo's CA.");
    }
    sayConsole(CONSOLE_BROKER);
  }

  private static String shellWord(Path file) {
    String name = file.toString();
    return name.matches("[\\w./-]+") ? name : "'" + name.replace("'", "'\\''") + "'";
  }

  private void inviteKafkaClients() {
    Optional<String> address = cluster.kafkaEndpoint(1);
    if (address.isEmpty()) {
      say("The Kafka ports are off, because one of 9092 to 9094 is in use.");
    } else if (cluster.isSecure()) {
      say("Kafka's clients connect to " + address.get() + " with the same certificates.");
    } else {
      say("Kafka's clients work too: kcat -b " + address.get() + " -C -t orders -c 5");
    }
  }

  private void createTopic(Admin admin) throws InterruptedException {
    Topic topic =
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setPartitions(PARTITIONS)
            .setReplicationFactor(DemoCluster.BROKERS)
            .build();
    var _ = admin.createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    await("every partition has a leader", () -> leaders(admin).size() == PARTITIONS);
    ok("topic 'orders' has 6 partitions, each with a replica on every broker");
    detail(describe(leaders(admin)));
  }

  private static String describe(Map<String, Integer> leaders) {
    Map<Integer, Integer> counts = counts(leaders);
    List<String> parts = new ArrayList<>();
    counts.forEach((broker, count) -> parts.add("broker " + broker + " leads " + count));
    return String.join(", ", parts);
  }

  private static Map<Integer, Integer> counts(Map<String, Integer> leaders) {
    Map<Integer, Integer> counts = new TreeMap<>();
    leaders.values().forEach(broker -> counts.merge(broker, 1, Integer::sum));
    return counts;
  }

  /** The leaders of the demo's partitions, by TOPIC/PARTITION. */
  static Map<String, Integer> leaders(Admin admin) {
    Map<String, Integer> leaders = new TreeMap<>();
    for (Partition partition : partitions(admin)) {
      if (partition.getLeaderBrokerId() != 0) {
        leaders.put(
            partition.getTopic() + "/" + partition.getPartition(), partition.getLeaderBrokerId());
      }
    }
    return leaders;
  }

  /** The partitions of the demo's topics, as far as the user has not deleted them. */
  private static List<Partition> partitions(Admin admin) {
    return admin.listPartitions("").stream()
        .filter(partition -> List.of(TOPIC, DemoTraffic.TOPIC).contains(partition.getTopic()))
        .toList();
  }

  /** Returns the broker that was killed, 0 if something went wrong. */
  private int produceAndKill(AlmadiaClient client, List<Record> events, DemoLedger ledger)
      throws InterruptedException {
    Admin admin = client.admin();
    CountDownLatch half = new CountDownLatch(1);
    Thread load = new Thread(() -> produce(events, ledger, half), "almadia-demo-produce");
    load.setDaemon(true);
    load.start();
    if (!half.await(WAIT_SECONDS, TimeUnit.SECONDS)) {
      return fail("half of the events were not accepted within " + WAIT_SECONDS + " s");
    }
    Map<String, Integer> before = leaders(admin);
    int victim = chooseVictim(before);
    if (!before.containsValue(victim)) {
      var _ = admin.transferLeadership(TOPIC, 0, victim);
      before.put(TOPIC + "/0", victim);
    }
    int acknowledged = ledger.acknowledged();
    cluster.kill(victim);
    long killedNanos = System.nanoTime();
    ok(
        String.format(
            Locale.ROOT,
            "killed broker %d, leader of %d partitions, after %s of %s events",
            victim,
            counts(before).getOrDefault(victim, 0),
            Units.count(acknowledged),
            Units.count(events.size())));
    showElection(admin, before, victim, killedNanos);
    load.join(TimeUnit.SECONDS.toMillis(WAIT_SECONDS * 2));
    Throwable failure = ledger.failure();
    if (load.isAlive() || failure != null || ledger.acknowledged() < events.size()) {
      return fail(
          Units.count(ledger.acknowledged())
              + " of "
              + Units.count(events.size())
              + " events were acknowledged"
              + (failure == null ? "" : ": " + Errors.oneLine(String.valueOf(failure))));
    }
    ok("producing continued with two brokers: all " + Units.count(events.size()) + " acknowledged");
    return victim;
  }

  /** The broker that leads the most partitions, apart from the one that serves the console. */
  static int chooseVictim(Map<String, Integer> leaders) {
    int best = DemoCluster.BROKERS;
    int most = -1;
    for (Map.Entry<Integer, Integer> e : counts(leaders).entrySet()) {
      if (e.getKey() != CONSOLE_BROKER && e.getValue() > most) {
        best = e.getKey();
        most = e.getValue();
      }
    }
    return best;
  }

  private void produce(List<Record> events, DemoLedger ledger, CountDownLatch half) {
    long startNanos = System.nanoTime();
    ClientOptions writer = cluster.isSecure() ? security.writer() : cluster.clientOptions();
    try (AlmadiaClient client = AlmadiaClient.connect(writer);
        Producer producer = client.producer(TOPIC, ProducerOptions.defaults())) {
      for (int i = 0; i < events.size(); i++) {
        int event = i;
        long due = startNanos + TimeUnit.SECONDS.toNanos(i) / EVENTS_PER_SECOND;
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
          LockSupport.parkNanos(left);
        }
        var noted =
            producer
                .send(events.get(i))
                .handle((place, failure) -> {
                  ledger.note(event, place, failure);
                  return event;
                });
        if (i == 0) {
          // In a cold process the first answer takes a second: the kill would come before it.
          int _ = noted.join();
          startNanos = System.nanoTime();
        }
        if (i == events.size() / 2) {
          half.countDown();
        }
      }
    } catch (AlmadiaException e) {
      ledger.note(0, null, e);
    } finally {
      half.countDown();
    }
  }

  void showElection(Admin admin, Map<String, Integer> before, int victim, long faultNanos)
      throws InterruptedException {
    Map<String, String> elected = new TreeMap<>();
    int orphans = counts(before).getOrDefault(victim, 0);
    await(
        "every partition has a new leader",
        () -> {
          leaders(admin)
              .forEach((partition, leader) -> {
                boolean isNew = before.getOrDefault(partition, 0) == victim && leader != victim;
                if (isNew && !elected.containsKey(partition)) {
                  elected.put(
                      partition,
                      String.format(
                          Locale.ROOT,
                          "partition %s: broker %d -> broker %d, seen after %d ms",
                          partition,
                          victim,
                          leader,
                          (System.nanoTime() - faultNanos) / 1_000_000));
                }
              });
          return elected.size() >= orphans;
        });
    ok("the other replicas elected new leaders:");
    elected.values().forEach(this::detail);
  }

  private boolean compare(AlmadiaClient client, DemoLedger ledger, int sent) {
    List<Stretch> stretches = new ArrayList<>();
    for (ResolvedOffset end :
        client.admin().resolveOffsets(TOPIC, List.of(), OffsetRange.end().position())) {
      stretches.add(new Stretch(end.getPartition(), 0, end.getOffset()));
    }
    List<ReadRecord> read = new ArrayList<>();
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    try (Subscription subscription = client.subscribe(TOPIC, stretches)) {
      while (!subscription.isDone() && System.nanoTime() < endNanos) {
        Subscription.Chunk chunk = subscription.poll(Duration.ofMillis(200));
        if (chunk != null) {
          read.addAll(chunk.records());
        }
      }
    }
    DemoLedger.Verdict verdict = ledger.compare(read);
    if (!verdict.problems().isEmpty()) {
      verdict.problems().stream().limit(10).forEach(problem -> say("    " + problem));
      return fail(verdict.problems().size() + " problems in what was read back") != 0;
    }
    ok(
        String.format(
            Locale.ROOT,
            "read back: each of %s events is stored once, in order, at its acknowledged offset",
            Units.count(sent)));
    return true;
  }

  /** Waits until the cluster is whole, after a broker has returned in the given way. */
  void showCatchUp(Admin admin, int id, String how) throws InterruptedException {
    long startNanos = System.nanoTime();
    await(
        "broker " + id + " has caught up",
        () -> admin.health().getHealthy() && isCaughtUp(partitions(admin)));
    ok(
        String.format(
            Locale.ROOT,
            "broker %d %s and caught up after %.1f s",
            id,
            how,
            (System.nanoTime() - startNanos) / 1e9));
  }

  /** Whether the comparison that follows will cover all entries. */
  private static boolean isCaughtUp(List<Partition> partitions) {
    for (Partition partition : partitions) {
      for (ReplicaState replica : partition.getReplicasList()) {
        long has = Math.min(replica.getCommitIndex(), replica.getDurableIndex());
        // The followers of the live topic are always a moment behind.
        boolean isBehind = partition.getTopic().equals(TOPIC) && has < partition.getCommitIndex();
        if (!replica.getReachable() || isBehind) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean verify(Admin admin) {
    long records = 0;
    for (int partition = 0; partition < PARTITIONS; partition++) {
      VerifyPartitionResponse answer =
          admin.verifyPartition(TOPIC, partition, Duration.ofSeconds(WAIT_SECONDS));
      if (!answer.getEqual()) {
        return fail("partition " + partition + ": " + PartitionsCommand.note(answer)) != 0;
      }
      records += answer.getRecords();
    }
    ok(
        "all three brokers hold the same data: "
            + Units.records(records)
            + " in 6 partitions, compared entry by entry");
    return true;
  }

  /** Waits for a condition; a broker that is not ready yet is part of waiting. */
  private void await(String what, BooleanSupplier condition) throws InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
    while (true) {
      Throwable fatal = cluster.fatal();
      if (fatal != null) {
        throw new CliException(
            ExitCode.FAILED, "a broker failed: " + Errors.oneLine(String.valueOf(fatal)));
      }
      try {
        if (condition.getAsBoolean()) {
          return;
        }
      } catch (AlmadiaException e) {
        if (!e.isTransient()) {
          throw e;
        }
      }
      if (System.nanoTime() > endNanos) {
        throw new CliException(
            ExitCode.FAILED,
            "gave up after "
                + waitSeconds
                + " s of waiting until "
                + what
                + "; see "
                + data.resolve("demo.log"));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
  }

  void ok(String line) {
    say((decorated ? "\u001b[32m\u2714\u001b[0m " : "ok: ") + folded(line, 4));
  }

  private int fail(String line) {
    say((decorated ? "\u001b[31m\u2718\u001b[0m " : "FAILED: ") + folded(line, 8));
    return 0;
  }

  void detail(String line) {
    say("    " + folded(line, 4));
  }

  /** Broken at spaces where the terminal ends, beside a sign or indent of so many characters. */
  private String folded(String line, int indent) {
    return String.join("\n    ", LineWrapper.words(line, console.columns() - indent));
  }

  private void say(String line) {
    console.out().println(line);
    boolean _ = console.flush();
  }
}
