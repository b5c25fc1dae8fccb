// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.cluster;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.loopback.PeerDoors;
import dev.almadia.chaos.run.LoggedIncidents;
import dev.almadia.chaos.site.SiteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Broker processes in a {@link LoopbackNetwork}, with all files in one temporary directory. One
 * thread; {@link #stopWaiting} and {@link #close} from any.
 *
 * <p>Unlike a site, it has no faults of disks or machines. So it needs no privileges and no
 * compiler, and writes nothing to the user's home.
 */
public final class ProcessCluster implements AutoCloseable {
  private static final Duration START_MAX = Duration.ofMinutes(3);
  private static final Duration LEADERS_MAX = Duration.ofMinutes(1);
  private static final int POLL_MILLIS = 100;

  private final Path directory;
  private final Watchdog watchdog;
  private final Consumer<String> problems;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final LoggedIncidents incidents = new LoggedIncidents();
  private final List<ClusterBroker> brokers = new ArrayList<>();
  private final Map<Integer, Process> running = new ConcurrentHashMap<>();
  private final Set<Integer> paused = new HashSet<>();
  private List<String> command = List.of();
  private Map<String, String> environment = Map.of();
  private boolean isClosed;

  // Set by the thread that learns of the end.
  private volatile boolean isEnding;

  /**
   * Makes the directory. No broker runs yet.
   *
   * @param problems gets lines about brokers that end by themselves or log incidents
   */
  public ProcessCluster(Consumer<String> problems) throws IOException {
    this.problems = problems;
    directory = Files.createTempDirectory("almadia-cluster-").toAbsolutePath();
    watchdog = new Watchdog(directory);
  }

  public Path directory() {
    return directory;
  }

  public LoopbackNetwork network() {
    return network;
  }

  /**
   * Starts the brokers with the given {@code almadia server} command, and waits until all serve.
   */
  public void form(int count, List<String> server, Map<String, String> overrides)
      throws IOException, InterruptedException {
    List<Map<String, String>> settings =
        DevSettings.atFreePorts(
            IntStream.rangeClosed(1, count)
                .mapToObj(id -> directory.resolve("broker-" + id))
                .toList());
    DevSettings.formCluster(settings);
    synchronized (this) {
      checkOpen();
      for (Map<String, String> one : settings) {
        one.putAll(overrides);
        brokers.add(new ClusterBroker(brokers.size() + 1, one, network, directory));
      }
      command = server;
      environment = PeerDoors.export(directory.resolve("doors"));
    }
    start(ids());
  }

  public List<Integer> ids() {
    return IntStream.rangeClosed(1, brokers.size()).boxed().toList();
  }

  /** The brokers that have no process. */
  public List<Integer> down() {
    return ids().stream().filter(id -> !running.containsKey(id)).toList();
  }

  /** The gRPC addresses, separated by commas. */
  public String servers() {
    return brokers.stream()
        .map(broker -> broker.grpcDoor.toString())
        .collect(Collectors.joining(","));
  }

  /** The addresses for Kafka's clients, separated by commas. */
  public String kafkaServers() {
    return brokers.stream()
        .map(broker -> broker.kafkaDoor.toString())
        .collect(Collectors.joining(","));
  }

  public List<String> httpUrls() {
    return brokers.stream().map(broker -> "http://" + broker.httpDoor).toList();
  }

  /**
   * Starts those brokers that are down. Waits until they listen, and are ready if they reach a
   * majority.
   */
  public void start(Collection<Integer> ids) throws IOException, InterruptedException {
    reportProblems();
    ids.forEach(this::launch);
    await(ids, ClusterBroker::listens, "does not listen", START_MAX);
    for (int id : ids) {
      admitClients(id);
    }
    await(
        ids.stream().filter(this::reachesMajority).toList(),
        ClusterBroker::isReady,
        "is not ready",
        START_MAX);
  }

  private synchronized void launch(int id) {
    checkOpen();
    running.computeIfAbsent(id, down -> broker(down).launch(command, environment));
    watchdog.watch(running.values());
  }

  private synchronized void admitClients(int id) throws IOException {
    checkOpen();
    network.admitClients(id);
  }

  /** Sends SIGKILL, and returns when the broker's ports refuse connections. */
  public synchronized void kill(int id) {
    broker(id).process.kill();
    running.remove(id);
    paused.remove(id);
    watchdog.watch(running.values());
    network.refuseClients(id);
  }

  /** Sends SIGSTOP. */
  public synchronized void pause(int id) {
    checkRunning(id);
    broker(id).process.signal("STOP");
    paused.add(id);
  }

  /** Sends SIGCONT. */
  public synchronized void resume(int id) {
    checkRunning(id);
    broker(id).process.signal("CONT");
    paused.remove(id);
  }

  /** Waits until the brokers that reach a majority are ready, and lead all partitions. */
  public void awaitLeaders() throws IOException, InterruptedException {
    List<Integer> serving = ids().stream().filter(this::reachesMajority).toList();
    if (serving.isEmpty()) {
      throw new SiteException("no broker reaches a majority; first use heal, start or resume");
    }
    await(serving, ClusterBroker::isReady, "is not ready", LEADERS_MAX);
    await(
        serving,
        broker -> broker.seesLeadersAmong(serving),
        "knows no leader of some partition",
        LEADERS_MAX);
  }

  private synchronized boolean reachesMajority(int id) {
    List<Integer> reached =
        running.keySet().stream()
            .filter(other -> !paused.contains(other) && !network.isCut(id, other))
            .toList();
    return reached.contains(id) && reached.size() > brokers.size() / 2;
  }

  private void await(
      Collection<Integer> ids,
      Predicate<ClusterBroker> condition,
      String otherwise,
      Duration atMost)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    for (int id : ids) {
      while (!condition.test(broker(id))) {
        checkOpen();
        reportProblems();
        if (!running.keySet().containsAll(ids)) {
          throw new SiteException("a broker has ended; standard error has the end of its log");
        }
        if (System.nanoTime() - startNanos > atMost.toNanos()) {
          throw new SiteException(
              "broker " + id + " " + otherwise + " after " + atMost.toSeconds() + " s");
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  /** Reports the incidents and the unexpected ends of brokers since the last call. */
  public synchronized void reportProblems() throws IOException {
    if (isClosed) {
      return;
    }
    incidents
        .newIn(brokers.stream().map(broker -> broker.process.log()).toList())
        .forEach(problems);
    for (int id : ids()) {
      Process process = running.get(id);
      if (process != null && !process.isAlive()) {
        kill(id);
        problems.accept(
            "broker "
                + id
                + " ended by itself with exit code "
                + process.exitValue()
                + "; its log ends with:");
        broker(id).lastLines().forEach(line -> problems.accept("  " + line));
      }
    }
  }

  private ClusterBroker broker(int id) {
    return brokers.get(id - 1);
  }

  private void checkRunning(int id) {
    if (!running.containsKey(id)) {
      throw new SiteException("broker " + id + " is down; first use: start " + id);
    }
  }

  private void checkOpen() {
    if (isEnding) {
      throw new SiteException("the cluster is being removed");
    }
  }

  /** Makes present and later waits fail, because the cluster is no longer needed. */
  public void stopWaiting() {
    isEnding = true;
  }

  public boolean isEnding() {
    return isEnding;
  }

  /** Kills the brokers and removes their files. May be repeated. */
  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    stopWaiting();
    ids().forEach(this::kill);
    network.close();
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      problems.accept("cannot remove " + directory + ": " + e.getMessage());
    }
    watchdog.close();
  }
}
