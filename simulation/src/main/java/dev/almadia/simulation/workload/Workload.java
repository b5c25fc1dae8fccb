// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.History;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clients of one run. {@link #start} starts them. {@link #finish} stops them, waits for calls
 * in flight, reads all data and returns the history.
 *
 * <p>Each client is a process on a machine that never fails, and the seed determines its actions.
 * Clients immediately report violations that they can detect alone.
 */
public final class Workload {
  /**
   * Longest deadline of a call, and a little more. Streams have none: a client that stops ends its
   * own, and reads what is left without pauses.
   */
  private static final long IDLE_MILLIS_MAX = 40_000;

  private final ClientWorld world;
  private final ClientEnvironment environment;
  private final @Nullable SimCluster cluster;
  private final WorkloadOptions options;
  private final SimRandom random;
  private final List<WorkloadClient> clients = new ArrayList<>();
  private final List<GroupSpec> groups = new ArrayList<>();
  private @Nullable ClusterAdminClient orders;
  private @Nullable TransactionWorkload transactions;
  private @Nullable KafkaGroupWorkload kafka;
  private @Nullable AccessWorkload access;
  private @Nullable GrowthWorkload growth;

  /** Clients of a simulated cluster that have not begun. */
  public Workload(SimCluster cluster, WorkloadOptions options) {
    this(new SimEnvironment(cluster), cluster, cluster.world().random(), options);
  }

  /**
   * Clients of any brokers that have not begun.
   *
   * @param random the seed's chance
   * @param options without orders and without cuts of logs: these look into simulated brokers
   */
  public Workload(ClientEnvironment environment, SimRandom random, WorkloadOptions options) {
    this(environment, null, random, options);
  }

  private Workload(
      ClientEnvironment environment,
      @Nullable SimCluster cluster,
      SimRandom random,
      WorkloadOptions options) {
    this.world = new ClientWorld(environment);
    this.environment = environment;
    this.cluster = cluster;
    this.options = options;
    this.random = random.split("workload");
    List<String> names = new ArrayList<>();
    for (int i = 1; i <= options.topics(); i++) {
      names.add(environment.prefix() + "topic-" + i);
    }
    clients.add(new AdminClient(newCaller(), options, names));
    addWriters();
    addResenders(options.resenders());
    addReaders();
    if (cluster != null) {
      addInsiders(cluster);
    }
    addGroups(names);
  }

  /** Adds the clients that inspect simulated brokers directly. */
  private void addInsiders(SimCluster known) {
    if (options.orderPauseMillis() > 0) {
      orders = new ClusterAdminClient(newCaller(), known, options.orderPauseMillis());
      clients.add(orders);
    }
    if (options.cutPauseMillis() > 0) {
      clients.add(new LogTrimmer(newCaller(), known, options.cutPauseMillis()));
    }
    if (options.hasKafkaData()) {
      clients.add(new KafkaProducerClient(newCaller(), known));
      clients.add(new KafkaFetchClient(newCaller(), known, options.cutPauseMillis() > 0));
    }
  }

  private void addGroups(List<String> topics) {
    for (int group = 1; group <= options.consumers().groups(); group++) {
      GroupSpec terms = GroupSpec.draw(random, environment.prefix(), group, topics);
      groups.add(terms);
      for (int i = 0; i < options.consumers().members(); i++) {
        Caller caller = newCaller();
        GroupMemberClient.Style style = GroupMemberClient.Style.draw(random);
        clients.add(new GroupMemberClient(caller, terms, style, caller::broker));
      }
    }
    if (!groups.isEmpty()) {
      clients.add(new GroupOperator(newCaller(), groups));
    }
    if (!groups.isEmpty() && cluster != null) {
      kafka =
          new KafkaGroupWorkload(
              this::newCaller, cluster.world().network(), options.consumers().members());
      clients.add(kafka);
    }
  }

  private void addResenders(Resenders resenders) {
    for (int i = 0; i < resenders.numbered(); i++) {
      clients.add(numbered(options.resenderPauseMillis(resenders.numbered())));
    }
    for (int i = 0; i < resenders.identified(); i++) {
      clients.add(identified(options.resenderPauseMillis(resenders.identified())));
    }
  }

  private WorkloadClient identified(long pauseMillis) {
    Caller caller = newCaller();
    return random.chance(0.5)
        ? new ProducerClient(
            caller, ProducerClient.Style.draw(random, pauseMillis), new Events(caller))
        : new StreamProducerClient(
            caller, StreamProducerClient.Style.draw(random, pauseMillis), new Events(caller));
  }

  private WorkloadClient numbered(long pauseMillis) {
    return switch (random.below(4)) {
      case 0 ->
          new IdempotentUnaryClient(
              newCaller(), IdempotentUnaryClient.Style.draw(random, pauseMillis));
      case 1 ->
          new OpenedProducerClient(
              newCaller(), OpenedProducerClient.Style.draw(random, pauseMillis));
      default ->
          new IdempotentStreamClient(
              newCaller(), IdempotentStreamClient.Style.draw(random, pauseMillis));
    };
  }

  private void addWriters() {
    for (int i = 0; i < options.clients().producers(); i++) {
      Caller caller = newCaller();
      ProducerClient.Style style = ProducerClient.Style.draw(random, options.producePauseMillis());
      clients.add(new ProducerClient(caller, style, InFlightBatch.source(caller)));
    }
    for (int i = 0; i < options.clients().streams(); i++) {
      Caller caller = newCaller();
      StreamProducerClient.Style style =
          StreamProducerClient.Style.draw(random, options.streamPauseMillis());
      clients.add(new StreamProducerClient(caller, style, InFlightBatch.source(caller)));
    }
  }

  private void addReaders() {
    for (int i = 0; i < options.clients().fetchers(); i++) {
      clients.add(
          new FetchClient(newCaller(), FetchClient.Style.draw(random, options.fetchPauseMillis())));
    }
    for (int i = 0; i < options.clients().subscribers(); i++) {
      clients.add(new SubscribeClient(newCaller(), SubscribeClient.Style.draw(random)));
    }
    for (int i = 0; i < options.clients().resolvers(); i++) {
      clients.add(new ResolveClient(newCaller(), options.resolvePauseMillis()));
    }
  }

  private Caller newCaller() {
    return new Caller(world, environment.newClient());
  }

  /** Starts all clients. */
  public void start() {
    clients.forEach(WorkloadClient::start);
  }

  /**
   * Gives the clients of a secure simulated cluster an API key, and starts to grant and revoke the
   * rights of others.
   *
   * @return false after a violation
   */
  public boolean startSecurity() {
    access = new AccessWorkload(Objects.requireNonNull(cluster), world);
    return access.start();
  }

  /**
   * Adds a growing topic and its clients to a simulated cluster without faults. Returns false after
   * a violation.
   */
  public boolean startGrowth() {
    growth = new GrowthWorkload(Objects.requireNonNull(cluster), this::newCaller);
    return growth.start();
  }

  /** Adds transactional clients to a cluster without faults, and starts them. */
  public void startTransactions(TransactionOptions wanted) {
    transactions = TransactionWorkload.start(cluster, wanted, this::newCaller);
  }

  /**
   * Creates the topics before starting the other clients, for environments where only the creation
   * response identifies a topic.
   *
   * @return false on timeout; no other client has started then
   */
  public boolean startWithTopics(long millisMax) {
    clients.get(0).start();
    boolean areThere =
        environment.runUntil(millisMax, () -> world.topics().open().size() == options.topics());
    if (areThere) {
      clients.subList(1, clients.size()).forEach(WorkloadClient::start);
    }
    return areThere;
  }

  /**
   * Starts the probes on a healed, converged cluster, while the clients continue.
   *
   * @param healthy brokers to probe
   * @return tells whether all probes have finished
   */
  public BooleanSupplier startProbes(List<Integer> healthy) {
    TopicProbe questions = new TopicProbe(newCaller(), healthy);
    questions.start();
    EncodingProbe encoding = new EncodingProbe(newCaller(), healthy);
    encoding.start();
    if (options.consumers().groups() > 0) {
      GroupProbe members = new GroupProbe(newCaller(), healthy);
      members.start();
      FilterProbe filter = new FilterProbe(newCaller(), healthy);
      filter.start();
      return () -> questions.isDone() && encoding.isDone() && members.isDone() && filter.isDone();
    }
    if (options.resenders().identified() == 0) {
      return () -> questions.isDone() && encoding.isDone();
    }
    RecordIdProbe ids = new RecordIdProbe(newCaller(), healthy);
    ids.start();
    return () -> questions.isDone() && encoding.isDone() && ids.isDone();
  }

  /** Stops requesting broker and replica operations. */
  public void stopOrders() {
    ClusterAdminClient client = orders;
    if (client != null) {
      client.stop();
    }
  }

  /**
   * Polls the running admin operations of a healed, converged cluster.
   *
   * @return tells whether all remaining ones wait for an operator
   */
  public BooleanSupplier askOperations() {
    ClusterAdminClient client = orders;
    return client == null ? () -> true : client.askOperations();
  }

  /** An operation that runs without such a reason; null if there is none. */
  public @Nullable String unexplainedOperation() {
    ClusterAdminClient client = orders;
    return client == null ? null : client.unexplained();
  }

  /** Stops new calls. Calls in flight end by their deadlines. */
  public void stop() {
    world.stop();
    clients.forEach(WorkloadClient::stop);
  }

  /** Whether nothing is under way. */
  public boolean isIdle() {
    return clients.stream().allMatch(WorkloadClient::isIdle);
  }

  /** Operations so far by kind and outcome; the names end in applied, ok, or something else. */
  public SortedMap<String, Long> operations() {
    return Collections.unmodifiableSortedMap(world.counts().asMap());
  }

  /** A snapshot of the history, including pending operations. */
  public History history() {
    return world.recorder().history();
  }

  /**
   * Stops the clients, waits for them and reads all data. The cluster must be healed; a failed read
   * is a violation.
   *
   * @param healthy brokers to read from
   * @param readMillisMax time that each of the two kinds of final reads may take
   */
  public History finish(List<Integer> healthy, long readMillisMax) {
    if (kafka != null && !world.isStopping()) {
      kafka.settle(healthy);
    }
    stop();
    if (!environment.runUntil(IDLE_MILLIS_MAX, this::isIdle)) {
      broken("G12", "every call ends", "after " + IDLE_MILLIS_MAX + " ms a client still waits");
      return history();
    }
    if (growth != null && !growth.settle()) {
      return history();
    }
    if (access != null && !access.settle(healthy)) {
      return history();
    }
    if (transactions != null && !transactions.settle(healthy)) {
      return history();
    }
    List<KnownTopic> topics = world.topics().open();
    if (!drainGroups(topics, healthy, readMillisMax)) {
      return history();
    }
    SubscriptionDrain drain = new SubscriptionDrain(newCaller(), healthy);
    drain.start(topics);
    if (!environment.runUntil(readMillisMax, drain::isDone)) {
      broken(
          "G11",
          "a healed cluster can be followed",
          "not after " + readMillisMax + " ms: " + drain.lastProblem());
      return history();
    }
    FinalReads reads = new FinalReads(newCaller(), healthy);
    reads.start(topics);
    if (!environment.runUntil(readMillisMax, reads::isDone)) {
      broken(
          "G11",
          "a healed cluster can be read",
          "not after " + readMillisMax + " ms: " + reads.lastProblem());
      return history();
    }
    if (cluster != null) {
      new ReplicaLogs(world, cluster).note(topics, healthy);
    }
    History history = history();
    if (transactions != null && cluster != null) {
      transactions.checkLogsAreFreed(cluster);
    }
    return history;
  }

  private boolean drainGroups(List<KnownTopic> topics, List<Integer> healthy, long millisMax) {
    List<GroupDrain> drains =
        groups.stream()
            .map(terms -> new GroupDrain(newCaller(), newCaller(), terms, healthy))
            .toList();
    drains.forEach(drain -> drain.start(topics));
    if (environment.runUntil(millisMax, () -> drains.stream().allMatch(GroupDrain::isDone))) {
      return true;
    }
    for (GroupDrain drain : drains) {
      if (!drain.isDone()) {
        broken(
            "G11",
            "a healed group reads all and commits it",
            "not after " + millisMax + " ms: " + drain.lastProblem());
      }
    }
    return false;
  }

  /** Only the first broken promise of a run is kept, so one more does no harm. */
  private void broken(String guarantee, String rule, String text) {
    world.responseChecks().broken(guarantee, rule, text);
  }
}
