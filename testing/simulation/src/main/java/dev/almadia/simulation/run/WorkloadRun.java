// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import dev.almadia.history.History;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientEnvironment;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.SimEnvironment;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.simulation.workload.WorkloadOptions;
import dev.almadia.simulation.workload.admin.AdminClient;
import dev.almadia.simulation.workload.admin.ClusterAdminClient;
import dev.almadia.simulation.workload.admin.LogTrimmer;
import dev.almadia.simulation.workload.admin.TopicProbe;
import dev.almadia.simulation.workload.group.FilterProbe;
import dev.almadia.simulation.workload.group.GroupDrain;
import dev.almadia.simulation.workload.group.GroupMemberClient;
import dev.almadia.simulation.workload.group.GroupOperator;
import dev.almadia.simulation.workload.group.GroupProbe;
import dev.almadia.simulation.workload.group.GroupTerms;
import dev.almadia.simulation.workload.kafka.KafkaFetchClient;
import dev.almadia.simulation.workload.kafka.KafkaGroupWorkload;
import dev.almadia.simulation.workload.kafka.KafkaProducerClient;
import dev.almadia.simulation.workload.produce.EncodingProbe;
import dev.almadia.simulation.workload.produce.Events;
import dev.almadia.simulation.workload.produce.IdempotentStreamClient;
import dev.almadia.simulation.workload.produce.IdempotentUnaryClient;
import dev.almadia.simulation.workload.produce.InFlightBatch;
import dev.almadia.simulation.workload.produce.OpenedProducerClient;
import dev.almadia.simulation.workload.produce.ProducerClient;
import dev.almadia.simulation.workload.produce.RecordIdProbe;
import dev.almadia.simulation.workload.produce.StreamProducerClient;
import dev.almadia.simulation.workload.read.FetchClient;
import dev.almadia.simulation.workload.read.FinalReads;
import dev.almadia.simulation.workload.read.ReplicaLogs;
import dev.almadia.simulation.workload.read.ResolveClient;
import dev.almadia.simulation.workload.read.SubscribeClient;
import dev.almadia.simulation.workload.read.SubscriptionDrain;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
public final class WorkloadRun {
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
  private final List<GroupTerms> groups = new ArrayList<>();
  private @Nullable ClusterAdminClient orders;

  private @Nullable KafkaGroupWorkload kafka;

  private final List<Workload> workloads = new ArrayList<>();

  /** Creates the plain clients of a simulated cluster. */
  public WorkloadRun(SimCluster cluster, WorkloadOptions options) {
    this(new SimEnvironment(cluster), cluster, cluster.world().random(), options);
  }

  /**
   * Creates the plain clients of real brokers.
   *
   * @param options without admin operations and trims, whose clients look into simulated brokers
   */
  public WorkloadRun(ClientEnvironment environment, SimRandom random, WorkloadOptions options) {
    this(environment, null, random, options);
  }

  private WorkloadRun(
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
    for (int i = 1; i <= options.topics; i++) {
      names.add(environment.prefix() + "topic-" + i);
    }
    clients.add(new AdminClient(world.newCaller(), options, names));
    addWriters();
    addResenders(options.resenders);
    addReaders();
    if (cluster != null) {
      addInsiders(cluster);
    }
    addGroups(names);
  }

  /** Adds the clients that inspect simulated brokers directly. */
  private void addInsiders(SimCluster known) {
    if (options.orderPauseMillis > 0) {
      orders = new ClusterAdminClient(world.newCaller(), known, options);
      clients.add(orders);
    }
    if (options.trimPauseMillis > 0) {
      clients.add(new LogTrimmer(world.newCaller(), known, options.trimPauseMillis));
    }
    if (options.hasKafkaData()) {
      clients.add(new KafkaProducerClient(world.newCaller(), known));
      clients.add(new KafkaFetchClient(world.newCaller(), known, options.trimPauseMillis > 0));
    }
  }

  private void addGroups(List<String> topics) {
    for (int group = 1; group <= options.consumers.groups(); group++) {
      GroupTerms terms = GroupTerms.draw(random, environment.prefix(), group, topics);
      groups.add(terms);
      for (int i = 0; i < options.consumers.members(); i++) {
        Caller caller = world.newCaller();
        GroupMemberClient.Style style = GroupMemberClient.Style.draw(random);
        clients.add(new GroupMemberClient(caller, terms, style, caller::broker));
      }
    }
    if (!groups.isEmpty()) {
      clients.add(new GroupOperator(world.newCaller(), groups));
    }
    if (!groups.isEmpty() && cluster != null) {
      kafka =
          new KafkaGroupWorkload(
              world::newCaller, cluster.world().network(), options.consumers.members());
      clients.add(kafka);
    }
  }

  private void addResenders(Resenders resenders) {
    if (resenders.numbered() > 0) {
      long pauseMillis = options.resenderPauseMillis(resenders.numbered() + 1);
      for (int i = 0; i < resenders.numbered(); i++) {
        clients.add(numbered(pauseMillis));
      }
      // One more producer always follows the API guide.
      clients.add(
          new OpenedProducerClient(
              world.newCaller(), OpenedProducerClient.Style.recipe(pauseMillis)));
    }
    for (int i = 0; i < resenders.identified(); i++) {
      clients.add(identified(options.resenderPauseMillis(resenders.identified())));
    }
  }

  private WorkloadClient identified(long pauseMillis) {
    Caller caller = world.newCaller();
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
              world.newCaller(), IdempotentUnaryClient.Style.draw(random, pauseMillis));
      case 1 ->
          new OpenedProducerClient(
              world.newCaller(), OpenedProducerClient.Style.draw(random, pauseMillis));
      default ->
          new IdempotentStreamClient(
              world.newCaller(), IdempotentStreamClient.Style.draw(random, pauseMillis));
    };
  }

  private void addWriters() {
    for (int i = 0; i < options.clients.producers(); i++) {
      Caller caller = world.newCaller();
      ProducerClient.Style style = ProducerClient.Style.draw(random, options.producePauseMillis());
      clients.add(new ProducerClient(caller, style, InFlightBatch.source(caller)));
    }
    for (int i = 0; i < options.clients.streams(); i++) {
      Caller caller = world.newCaller();
      StreamProducerClient.Style style =
          StreamProducerClient.Style.draw(random, options.streamPauseMillis());
      clients.add(new StreamProducerClient(caller, style, InFlightBatch.source(caller)));
    }
  }

  private void addReaders() {
    for (int i = 0; i < options.clients.fetchers(); i++) {
      clients.add(
          new FetchClient(
              world.newCaller(), FetchClient.Style.draw(random, options.fetchPauseMillis())));
    }
    for (int i = 0; i < options.clients.subscribers(); i++) {
      clients.add(new SubscribeClient(world.newCaller(), SubscribeClient.Style.draw(random)));
    }
    for (int i = 0; i < options.clients.resolvers(); i++) {
      clients.add(new ResolveClient(world.newCaller(), options.resolvePauseMillis()));
    }
  }

  public void start() {
    clients.forEach(WorkloadClient::start);
  }

  /** Starts a workload on a cluster without faults. Returns false after a violation. */
  public boolean start(Workload.Kind kind) {
    Workload started = kind.start(world, cluster);
    return started != null && workloads.add(started);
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
        environment.runUntil(millisMax, () -> world.topics().open().size() == options.topics);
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
    TopicProbe questions = new TopicProbe(world.newCaller(), healthy);
    questions.start();
    EncodingProbe encoding = new EncodingProbe(world.newCaller(), healthy);
    encoding.start();
    if (options.consumers.groups() > 0) {
      GroupProbe members = new GroupProbe(world.newCaller(), healthy);
      members.start();
      FilterProbe filter = new FilterProbe(world.newCaller(), healthy);
      filter.start();
      return () -> questions.isDone() && encoding.isDone() && members.isDone() && filter.isDone();
    }
    if (options.resenders.identified() == 0) {
      return () -> questions.isDone() && encoding.isDone();
    }
    RecordIdProbe ids = new RecordIdProbe(world.newCaller(), healthy);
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

  /** An operation that still runs and does not wait for an operator; null if there is none. */
  public @Nullable String unexplainedOperation() {
    ClusterAdminClient client = orders;
    return client == null ? null : client.unexplained();
  }

  /** Stops new calls. Calls in flight end by their deadlines. */
  public void stop() {
    world.stop();
    clients.forEach(WorkloadClient::stop);
  }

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
    if (!workloads.stream().allMatch(workload -> workload.settle(healthy))) {
      return history();
    }
    List<KnownTopic> topics = world.topics().open();
    if (!drainGroups(topics, healthy, readMillisMax)) {
      return history();
    }
    SubscriptionDrain drain = new SubscriptionDrain(world.newCaller(), healthy);
    drain.start(topics);
    if (!environment.runUntil(readMillisMax, drain::isDone)) {
      broken(
          "G11",
          "a healed cluster can be followed",
          "not after " + readMillisMax + " ms: " + drain.lastProblem());
      return history();
    }
    FinalReads reads = new FinalReads(world.newCaller(), healthy);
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
    if (cluster != null) {
      workloads.forEach(workload -> workload.checkLeftovers(cluster));
    }
    return history;
  }

  /** See {@link Workload#afterVerdict}. */
  public void afterVerdict() {
    workloads.forEach(Workload::afterVerdict);
  }

  private boolean drainGroups(List<KnownTopic> topics, List<Integer> healthy, long millisMax) {
    List<GroupDrain> drains =
        groups.stream()
            .map(terms -> new GroupDrain(world.newCaller(), world.newCaller(), terms, healthy))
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
