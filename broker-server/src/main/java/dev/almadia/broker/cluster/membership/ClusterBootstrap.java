// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.BootstrapRules;
import dev.almadia.broker.cluster.core.BootstrapRules.Verdict;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.RegisterBrokerRequest;
import dev.almadia.internal.v1.RegisterBrokerResponse;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a broker into a cluster according to {@link BootstrapRules}. A broker without metadata
 * queries its seeds until it can form a cluster or has registered with one. A broker with metadata
 * also queries until it knows a leader. It may know only the addresses through which it once
 * joined, or it may have been decommissioned while it was down.
 *
 * <p>Timer thread. The next turn processes the responses.
 */
public final class ClusterBootstrap implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBootstrap.class);
  private static final long ASK_MS = 1000;
  private static final long REGISTER_MS = 3000;

  /**
   * Pause between the queries of a broker with metadata, which does not depend on the responses.
   */
  private static final long PAUSE_NANOS = 1_000_000_000L;

  private final BrokerIdentity identity;
  private final DiskRuns diskRuns;
  private final BrokerRegistration registration;
  private final BootstrapRules.Asker asker;
  private final Supplier<List<Endpoint>> seeds;
  private final Function<Endpoint, ChecksumChannel> opener;
  private final Deadline.Ticker ticker;
  private final Consumer<Entered> onEntered;
  private final Forwarder forwarder;
  private final Supplier<@Nullable Obstacle> obstacle;
  private final Supplier<@Nullable PeerHello> invitation;
  private final long listenMs;

  /** All addresses ever queried. The position in this list is the key of the channel. */
  private final List<Endpoint> asked = new ArrayList<>();

  /** Open channels, by position in {@link #asked}. */
  private final SortedMap<Integer, ChecksumChannel> channels = new TreeMap<>();

  /** Responses to the latest query, by position in {@link #asked}. */
  // Written by ends of calls, read by the timer thread; the addresses by any.
  private final SortedMap<Integer, AskClusterResponse> answers = new ConcurrentSkipListMap<>();

  /** Configured or reported addresses, by broker id. */
  private final SortedMap<Integer, Endpoint> addresses = new ConcurrentSkipListMap<>();

  /** The address at which each broker last responded. */
  private final SortedMap<Integer, Endpoint> answered = new ConcurrentSkipListMap<>();

  /** The leader's response to the registration; null until it succeeds. */
  private volatile @Nullable RegisterBrokerResponse registered;

  private volatile boolean closed;

  /** The last reason why this broker was not in the cluster. */
  // Written by the timer thread and ends of calls, read by any.
  private volatile Decision<Ok> admission = Decision.ok();

  /** Whether a registration failed since the last turn. */
  // Written by ends of calls, read and taken back by the timer thread.
  private volatile boolean refused;

  /** Whether a peer refused this broker's certificate in the latest query. */
  // Written by ends of calls, read and taken back by the timer thread.
  private volatile boolean isCertificateRefused;

  private @Nullable String neededFor;

  // What the latest responses say. Written by the timer thread, read by any.
  private volatile boolean isFormerDisk;
  private volatile int leaderOfOthers;
  private volatile int metadataLife;

  /** Whether a peer has reported that this disk was rolled back. */
  private boolean isPutBack;

  /** The disks with which this broker would form a cluster, and its wait since it met them all. */
  private Map<Integer, String> founders = Map.of();

  private Deadline listening;

  /** Whether the first query was sent. */
  private boolean hasAsked;

  /** Whether the first query has finished, with or without responses. */
  private boolean isAnswered;

  /** The latest calls; no new ones start until all are done. */
  private List<CompletableFuture<?>> calls = List.of();

  /** Monotonic time of the last query. */
  private long askedNanos;

  /** Monotonic time at which the channels' backoff was last reset. */
  private long wokenNanos;

  /** Whether the local metadata replica is open; never reset. */
  private boolean entered;

  /**
   * The dependencies of the bootstrap.
   *
   * @param identity the identity of this broker's disk
   * @param diskRuns the runs recorded on the disk
   * @param registration this broker's registration
   * @param seeds internal addresses of the brokers to query; may grow
   * @param initialBrokers brokers that form the cluster, with their addresses; empty to join only
   * @param obstacle what keeps this broker from serving, for the others' health
   * @param invitation the hello of a broker that knows this one as a member of its cluster
   * @param listenMs how long to wait for such a hello before a cluster is formed
   */
  public record Parts(
      BrokerIdentity identity,
      DiskRuns diskRuns,
      BrokerRegistration registration,
      Supplier<List<Endpoint>> seeds,
      SortedMap<Integer, Endpoint> initialBrokers,
      Supplier<@Nullable Obstacle> obstacle,
      Supplier<@Nullable PeerHello> invitation,
      long listenMs) {}

  /**
   * The initial state of the broker's metadata replica.
   *
   * @param selfId its replica id
   * @param config the members that it knows at first
   */
  public record Entered(int selfId, GroupConfig config) {}

  /**
   * Sends no query yet.
   *
   * @param onEntered called once when the broker has formed or joined a cluster; null if its disk
   *     already has metadata
   */
  public ClusterBootstrap(
      Parts parts,
      Function<Endpoint, ChecksumChannel> opener,
      Deadline.Ticker ticker,
      @Nullable Consumer<Entered> onEntered) {
    this.identity = parts.identity();
    this.diskRuns = parts.diskRuns();
    this.registration = parts.registration();
    this.asker =
        new BootstrapRules.Asker(
            registration.getBrokerId(),
            identity.incarnation(),
            identity.clusterId(),
            new TreeMap<>(parts.initialBrokers()).navigableKeySet());
    this.seeds = parts.seeds();
    this.obstacle = parts.obstacle();
    this.invitation = parts.invitation();
    this.listenMs = parts.listenMs();
    this.listening = Deadline.after(listenMs, TimeUnit.MILLISECONDS, ticker);
    this.opener = opener;
    this.ticker = ticker;
    this.askedNanos = ticker.nanoTime() - PAUSE_NANOS;
    this.wokenNanos = ticker.nanoTime();
    this.entered = onEntered == null;
    this.onEntered = onEntered == null ? _ -> {} : onEntered;
    this.forwarder = new Forwarder(registration.getBrokerId(), ticker, this::channelOf);
    addresses.putAll(parts.initialBrokers());
  }

  /** Internal address of a broker: where it answered, or as others say; null if not known. */
  @Nullable Endpoint addressOf(int brokerId) {
    Endpoint found = answered.get(brokerId);
    return found == null ? addresses.get(brokerId) : found;
  }

  /** Brokers whose addresses are known. */
  Set<Integer> known() {
    return addresses.keySet();
  }

  /**
   * Processes responses and sends the next queries.
   *
   * @param isMember the local metadata has this broker's current registration
   * @param hasLeader the broker knows the metadata leader; a member then needs no queries
   */
  public void turn(boolean isMember, boolean hasLeader) {
    if (closed) {
      return;
    }
    if (entered && isMember && hasLeader) {
      pauseQueries();
      return;
    }
    if (!calls.stream().allMatch(CompletableFuture::isDone)) {
      return;
    }
    if (refused) {
      // The stored responses led to a refusal. Drop them and query again before deciding.
      refused = false;
      answers.clear();
      if (!entered) {
        ask();
        return;
      }
    }
    answers.values().forEach(this::noteAddresses);
    learnOfObstacles();
    // A broker with a rolled-back disk must not join, even if some peers would accept it.
    boolean isUnderWay =
        !isPutBack && (entered ? (!isMember || isFormerDisk) && registerAgain() : step());
    if (!isUnderWay && (!entered || ticker.nanoTime() - askedNanos >= PAUSE_NANOS)) {
      ask();
    }
  }

  /** Refused with the last known reason why this broker is not in the cluster, if there is one. */
  public Decision<Ok> admission() {
    return admission;
  }

  /**
   * Whether the peers were queried and none reported a rollback of this disk. Until then the broker
   * must not act on its stored data. Timer thread.
   */
  public boolean mayTakePart() {
    return isAnswered && !isPutBack;
  }

  /**
   * Returns why the cluster still needs this rolled-back disk. It is empty if the disk is not
   * needed, and null if that is unknown. Timer thread.
   */
  public @Nullable String neededFor() {
    return neededFor;
  }

  /** Whether a peer says that another disk has replaced this one. Any thread. */
  public boolean isFormerDisk() {
    return isFormerDisk;
  }

  /** The broker that says that it leads the metadata; 0 if none does. Any thread. */
  public int leaderOfOthers() {
    return leaderOfOthers;
  }

  /** The life that the leader expects of the local metadata replica; 0 if unknown. Any thread. */
  public int metadataLife() {
    return metadataLife;
  }

  private void learnOfObstacles() {
    isFormerDisk = answers.values().stream().anyMatch(AskClusterResponse::getFormerDisk);
    AskClusterResponse ofLeader =
        answers.values().stream()
            .filter(answer -> answer.getMetadataLeaderBrokerId() == answer.getBrokerId())
            .findFirst()
            .orElse(AskClusterResponse.getDefaultInstance());
    leaderOfOthers = ofLeader.getBrokerId();
    metadataLife = ofLeader.getMetadataLife();
    isAnswered = hasAsked;
    neededFor = BootstrapRules.neededFor(answers.values());
    for (AskClusterResponse answer : answers.values()) {
      Decision<Ok> checked = BootstrapRules.checkAdmission(asker, answer);
      if (checked.isRefused()) {
        isPutBack |= checked.error().reason() == ErrorReason.ERROR_REASON_DATA_PUT_BACK;
        report(checked.error());
        return;
      }
    }
    if (admission.isRefused()
        && admission.error().reason() == ErrorReason.ERROR_REASON_WRONG_CLUSTER
        && !answers.isEmpty()) {
      clearAdmission();
    }
  }

  /** Forgets a reason that no longer holds. A disk that was put back or given up stays so. */
  private synchronized void clearAdmission() {
    if (admission.isRefused()
        && !isPutBack
        && admission.error().reason() != ErrorReason.ERROR_REASON_BROKER_DECOMMISSIONED) {
      admission = Decision.ok();
    }
  }

  /**
   * Registers with the leader again, because the metadata has another disk, or an address at which
   * no peer reaches this broker. Returns whether a call was started.
   */
  private boolean registerAgain() {
    for (AskClusterResponse answer : answers.values()) {
      if (!BootstrapRules.checkAdmission(asker, answer).isRefused()
          && !answer.getClusterId().isEmpty()
          && register(answer)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Pauses the queries. They resume without a leader: a new broker may have joined and become
   * leader meanwhile. This broker must learn of it from a peer to accept it, because only that
   * leader can send the metadata that names it.
   */
  private void pauseQueries() {
    clearAdmission();
    isFormerDisk = false;
    leaderOfOthers = 0;
    metadataLife = 0;
    calls = List.of();
    answers.clear();
    refused = false;
    closeChannels();
  }

  @Override
  public void close() {
    closed = true;
    closeChannels();
  }

  private synchronized void closeChannels() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }

  /** Returns whether a call has begun. */
  private boolean step() {
    RegisterBrokerResponse response = registered;
    if (response != null) {
      identity.setClusterId(response.getClusterId());
      int selfId = ReplicaId.of(asker.brokerId(), response.getMetadataLife());
      LOG.info("joins cluster {} as replica {}", response.getClusterId(), ReplicaId.show(selfId));
      enter(new Entered(selfId, GroupConfig.UNKNOWN));
      return false;
    }
    Verdict decided = BootstrapRules.decide(asker, answers.values());
    if (decided.step() == BootstrapRules.Step.FORM && !decided.formWith().equals(founders)) {
      // The founder that has started last may be the only one that a member reaches.
      founders = decided.formWith();
      listening = Deadline.after(listenMs, TimeUnit.MILLISECONDS, ticker);
    }
    Verdict verdict =
        BootstrapRules.holdBack(
            decided, asker, answers.values(), invitation.get(), listening.isExpired());
    BrokerError error = verdict.error();
    if (error != null && !calls.isEmpty() && !isCertificateRefused) {
      report(error);
    }
    AskClusterResponse through =
        verdict.step() == BootstrapRules.Step.JOIN ? verdict.through() : null;
    if (verdict.step() == BootstrapRules.Step.FORM) {
      identity.setFormedWith(verdict.formWith());
      LOG.info("forms a cluster of brokers {}", verdict.formWith().keySet());
      List<Integer> voters = List.copyOf(verdict.formWith().keySet());
      enter(new Entered(asker.brokerId(), GroupConfig.ofVoters(voters)));
    }
    return through != null && register(through);
  }

  private void enter(Entered how) {
    entered = true;
    clearAdmission();
    onEntered.accept(how);
  }

  private void ask() {
    askedNanos = ticker.nanoTime();
    hasAsked = true;
    isCertificateRefused = false;
    answers.clear();
    wakeChannels();
    AskClusterRequest request =
        AskClusterRequest.newBuilder()
            .setBrokerId(asker.brokerId())
            .setIncarnation(asker.incarnation())
            .setInternalEndpoint(registration.getInternalEndpoint())
            .setDiskRuns(diskRuns)
            .setPutBack(isPutBack)
            .setObstacle(Objects.requireNonNullElse(obstacle.get(), Obstacle.getDefaultInstance()))
            .build();
    List<CompletableFuture<?>> begun = new ArrayList<>();
    for (Endpoint endpoint : addressesToAsk()) {
      int seed = seedOf(endpoint);
      begun.add(
          Async.watched(
                  forwarder.unary(
                      Forwarder.Destination.of(seed),
                      BrokerServiceGrpc.getAskClusterMethod(),
                      request,
                      Forwarder.Effect.READ,
                      Deadline.after(ASK_MS, TimeUnit.MILLISECONDS, ticker)))
              .handle((answer, thrown) -> {
                note(seed, endpoint, thrown == null ? answer : null);
                if (thrown != null) {
                  noteRefusal(Statuses.errorOf(thrown));
                }
                return null;
              }));
    }
    calls = begun;
    calls.forEach(Async::detach);
  }

  /**
   * A broker without metadata also asks all that it has heard of, so that each knows its state. So
   * does one that was put back: it needs the leader's answer, and its metadata may not know that
   * broker.
   */
  private Set<Endpoint> addressesToAsk() {
    Set<Endpoint> all = new LinkedHashSet<>(seeds.get());
    if (!entered || isPutBack) {
      PeerHello hello = invitation.get();
      if (hello != null && !hello.getInternalEndpoint().isEmpty()) {
        noteAddress(hello.getBrokerId(), hello.getInternalEndpoint());
      }
      addresses.forEach((brokerId, address) -> {
        if (brokerId != asker.brokerId()) {
          all.add(address);
        }
      });
    }
    return all;
  }

  /**
   * A channel waits up to two minutes after many failures. Brokers that are started minutes apart
   * would find each other that much later.
   */
  private synchronized void wakeChannels() {
    if (ticker.nanoTime() - wokenNanos >= PAUSE_NANOS) {
      wokenNanos = ticker.nanoTime();
      channels.values().forEach(ManagedChannel::resetConnectBackoff);
    }
  }

  /** Runs when a call completes. This broker's new address may be another broker's old one. */
  private void note(int seed, Endpoint endpoint, @Nullable AskClusterResponse answer) {
    answered.values().removeIf(endpoint::equals);
    if (answer != null && BootstrapRules.counts(asker, answer)) {
      answers.put(seed, answer);
      if (answer.getBrokerId() != asker.brokerId()) {
        answered.put(answer.getBrokerId(), endpoint);
      }
    }
  }

  private void noteRefusal(@Nullable BrokerError error) {
    if (error != null && PeerIdentity.isRefusal(error)) {
      isCertificateRefused = true;
      if (PeerIdentity.isGivenUp(error, asker.incarnation())) {
        report(ClusterErrors.brokerDecommissioned(asker.brokerId()));
      } else if (!admission.isRefused()
          || admission.error().reason() == ErrorReason.ERROR_REASON_BROKER_STARTING) {
        report(waits(error.message()));
      }
    }
  }

  /** Returns whether a call has begun. */
  private boolean register(AskClusterResponse through) {
    Endpoint leader = addressOf(through.getMetadataLeaderBrokerId());
    if (leader == null) {
      report(noLeader("the cluster has no metadata leader at the moment"));
      return false;
    }
    int position = seedOf(leader);
    calls =
        List.of(
            Async.watched(
                    forwarder.unary(
                        Forwarder.Destination.of(position),
                        BrokerServiceGrpc.getRegisterBrokerMethod(),
                        RegisterBrokerRequest.newBuilder().setBroker(registration).build(),
                        Forwarder.Effect.READ,
                        Deadline.after(REGISTER_MS, TimeUnit.MILLISECONDS, ticker)))
                .handle((answer, thrown) -> {
                  if (thrown == null) {
                    registered = answer;
                    clearAdmission();
                    // They may still call this disk a former one.
                    answers.clear();
                  } else {
                    report(refusalOf(thrown, leader));
                    refused = true;
                  }
                  return null;
                }));
    calls.forEach(Async::detach);
    return true;
  }

  /** The forwarder's own errors would name the channel's position as if it were a broker. */
  private BrokerError refusalOf(Throwable thrown, Endpoint leader) {
    BrokerError error = Statuses.errorOf(thrown);
    if (error == null) {
      return waits(String.valueOf(thrown.getMessage()));
    }
    return error.reason() == ErrorReason.ERROR_REASON_NO_LEADER
            || error.reason() == ErrorReason.ERROR_REASON_READ_TIMEOUT
        ? noLeader("no metadata leader answers at " + leader)
        : error;
  }

  private void noteAddresses(AskClusterResponse answer) {
    answer
        .getBrokersList()
        .forEach(broker -> noteAddress(broker.getBrokerId(), broker.getInternalEndpoint()));
  }

  private void noteAddress(int brokerId, String address) {
    try {
      addresses.put(brokerId, Endpoint.parse(address));
    } catch (IllegalArgumentException e) {
      LOG.warn("broker {} has an invalid address: {}", brokerId, e.getMessage());
    }
  }

  private synchronized int seedOf(Endpoint endpoint) {
    if (!asked.contains(endpoint)) {
      asked.add(endpoint);
    }
    return asked.indexOf(endpoint);
  }

  private synchronized @Nullable ManagedChannel channelOf(int position) {
    if (closed) {
      return null;
    }
    ChecksumChannel known = channels.get(position);
    if (known != null && known.isSpoiled()) {
      var _ = known.shutdown();
      channels.remove(position);
    }
    return channels.computeIfAbsent(position, _ -> opener.apply(asked.get(position)));
  }

  private BrokerError noLeader(String why) {
    return waits(why).with(Obstacles.HINT, Obstacles.noLeaderHint(List.of()));
  }

  private BrokerError waits(String why) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BROKER_STARTING, why, "broker_id", asker.brokerId());
  }

  /** Logged when it begins or changes. */
  private synchronized void report(BrokerError error) {
    Decision<Ok> last = admission;
    admission = Decision.refuse(error);
    if (!last.isRefused() || !last.error().message().equals(error.message())) {
      String hint = error.metadata().get(Obstacles.HINT);
      LOG.warn("not in the cluster: {}{}", error.message(), hint == null ? "" : "; " + hint);
    }
  }
}
