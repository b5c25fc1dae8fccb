// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.RaftInput;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.log.StateName;
import dev.almadia.raft.link.GroupMessage;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.link.NewerMessage;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerInbox;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs Raft on one broker: the shards, the log writer and the cache. Any thread may call it; calls
 * are passed to the group's shard ({@code groupId % shards}).
 *
 * <p>It creates no threads: the broker runs each of {@link #agents()} on its own thread.
 */
public final class RaftNode implements RaftGroups, PeerInbox {
  /** Announcements that may wait for shards. More are dropped, which only delays a sleep. */
  private static final int WAITING_NEWS_MAX = 200_000;

  private final RaftNodeServices services;
  private final TailCache cache;
  private final EntryLoader loader;
  private final CatchUpRate catchUp = new CatchUpRate();
  private final GroupViews views;
  private final DiskFullFlag room = new DiskFullFlag();
  private final AtomicBoolean maySleep = new AtomicBoolean();
  private final AtomicInteger waitingNews = new AtomicInteger();
  private final LogWriter writer;
  private final BatchChecks checks;
  private final List<RaftShard> shards;

  /** Creates the node. Nothing happens until its agents run. */
  public RaftNode(RaftNodeConfig config, RaftNodeServices services) {
    this.services = services;
    this.views = new GroupViews(services.environment()::nanoTime);
    this.checks = new BatchChecks(config.selfId());
    this.cache = new TailCache(config.shardLimits().cacheBytesMax());
    this.loader = new EntryLoader(services.store(), services.readExecutor(), config.shardLimits());
    RaftNodeServices.Callbacks callbacks = services.callbacks();
    this.writer =
        new LogWriter(
            services.store(),
            services.environment(),
            callbacks.fatalHandler(),
            callbacks.wakers().apply(LogWriter.NAME));
    NodeContext parts =
        new NodeContext(config, services, cache, loader, catchUp, views, room, maySleep);
    List<RaftShard> made = new ArrayList<>();
    for (int number = 0; number < config.shards(); number++) {
      made.add(new RaftShard(number, parts, writer));
    }
    this.shards = List.copyOf(made);
  }

  public List<RaftShard> shards() {
    return shards;
  }

  public LogWriter writer() {
    return writer;
  }

  @Override
  public long slowRoundNanos() {
    return writer.slowRoundNanos();
  }

  /** Everything that wants a thread of its own: the shards and the writer. */
  public List<RaftAgent> agents() {
    List<RaftAgent> agents = new ArrayList<>(shards);
    agents.add(writer);
    return agents;
  }

  /** Bytes of entries that are kept for readers. */
  public long cachedBytes() {
    return cache.bytes();
  }

  /** Bytes that reads from the store may bring into memory at the moment. */
  public long loadingBytes() {
    return loader.heldBytes();
  }

  /** Reads from the store since the start. */
  public long loads() {
    return loader.loads();
  }

  /** Reads from the store that were put off because too many were on the way. */
  public long refusedLoads() {
    return loader.refused();
  }

  /** Bytes that were read from the store for followers since the start. */
  long catchUpBytes() {
    return catchUp.sentBytes();
  }

  /** Reads for followers that had to wait for {@link #setCatchUpRate}. */
  long delayedCatchUps() {
    return catchUp.delayedLoads();
  }

  /** Number of messages dropped because their sender or receiver did not match the link. */
  long foreignMessages() {
    return checks.dropped();
  }

  /**
   * Sets whether the disk is too full for records. Groups that this broker leads then refuse
   * records; groups that it follows continue without it. {@link StateMachine#isVital Vital} groups
   * still accept all entries.
   */
  public void setFull(boolean isFull) {
    room.set(isFull);
  }

  /**
   * Sets the state of the brokers' disks, this broker's included. Leaderships then leave the bad
   * ones, and stay away from them.
   *
   * @param byBroker a missing broker counts as OK
   */
  public void setDisks(Map<Integer, DiskState> byBroker) {
    Map<Integer, DiskState> disks = Map.copyOf(byBroker);
    IntFunction<DiskState> ofBroker = brokerId -> disks.getOrDefault(brokerId, DiskState.OK);
    shards.forEach(shard -> shard.mailbox().post(s -> s.setDisks(ofBroker)));
  }

  /**
   * Stops all groups: proposals that are not in a log fail with STOPPING, those that are with
   * OUTCOME_UNKNOWN. The shards must go on to be run until {@link RaftShard#isStopped}.
   */
  public void stop() {
    for (RaftShard shard : shards) {
      shard.mailbox().close();
      shard.mailbox().post(RaftShard::stop);
    }
  }

  private RaftShard shard(long groupId) {
    return shards.get((int) Long.remainderUnsigned(groupId, shards.size()));
  }

  private void post(long groupId, ShardTask task) {
    shard(groupId).mailbox().post(task);
  }

  /** Posts a task that must not overtake a {@link #resume}, or another such task. */
  private void postInOrder(long groupId, ShardTask task) {
    post(groupId, shard -> shard.unstarted().runInOrder(shard, groupId, task));
  }

  @Override
  public void open(GroupSpec spec, @Nullable RestoredGroup restored) {
    postInOrder(spec.groupId(), shard -> shard.open(spec, restored));
  }

  @Override
  public void close(long groupId, boolean destroy) {
    postInOrder(groupId, shard -> shard.close(groupId, destroy));
  }

  @Override
  public void discard(RestoredGroup restored, int selfId) {
    post(restored.groupId(), shard -> shard.discard(restored, selfId));
  }

  @Override
  public void propose(long groupId, Proposal proposal) {
    shard(groupId).mailbox().request(new ShardMailbox.Request(groupId, proposal, null));
  }

  @Override
  public void read(long groupId, ReadCallback callback) {
    shard(groupId).mailbox().request(new ShardMailbox.Request(groupId, null, callback));
  }

  @Override
  public void transferLeadership(long groupId, int toBroker) {
    post(groupId, shard -> shard.transfer(groupId, toBroker));
  }

  @Override
  public void setTarget(long groupId, MemberTarget target) {
    postInOrder(groupId, shard -> shard.setTarget(groupId, target));
  }

  @Override
  public void advanceLogStart(long groupId, long index) {
    post(groupId, shard -> shard.advanceLogStart(groupId, index));
  }

  @Override
  public CompletableFuture<ForceResult> forceConfig(long groupId, List<Integer> voters) {
    CompletableFuture<ForceResult> answer = new CompletableFuture<>();
    post(groupId, shard -> shard.forceConfig(groupId, voters, answer));
    return answer;
  }

  @Override
  public void setSynced(long groupId, boolean synced) {
    postInOrder(groupId, shard -> shard.setSynced(groupId, synced));
  }

  @Override
  public void setCatchUpRate(long bytesPerSecond) {
    catchUp.set(bytesPerSecond, services.environment().nanoTime());
  }

  @Override
  public @Nullable GroupView view(long groupId) {
    return views.view(groupId);
  }

  @Override
  public List<GroupView> views() {
    return views.all();
  }

  @Override
  public List<Long> awake() {
    return views.awake();
  }

  @Override
  public List<Long> withProblem() {
    return views.withProblem();
  }

  @Override
  public @Nullable String problem(long groupId) {
    return views.problem(groupId);
  }

  @Override
  public boolean isNewer(long groupId) {
    return views.isNewer(groupId);
  }

  @Override
  public boolean isHeld(long groupId) {
    return views.isHeld(groupId);
  }

  @Override
  public void report(long groupId, StoreException failure) {
    if (failure.reason() == StoreException.Reason.NEWER_VERSION) {
      String found = String.valueOf(failure.getMessage());
      post(groupId, shard -> shard.suspend(groupId, found));
    } else {
      views.damage().report(groupId, failure);
    }
  }

  @Override
  public List<Damage> damage(long groupId) {
    return views.damage().of(groupId);
  }

  @Override
  public void setDamage(long groupId, long fromIndex, long toIndex, List<Damage> found) {
    views.damage().set(groupId, fromIndex, toIndex, found);
    if (!found.isEmpty()) {
      post(groupId, shard -> shard.saveStatePast(groupId, found.get(found.size() - 1).toIndex()));
    }
  }

  @Override
  public CompletableFuture<Optional<ReplicaMemory>> memory(long groupId, List<Long> indexes) {
    CompletableFuture<Optional<ReplicaMemory>> answer = new CompletableFuture<>();
    postInOrder(groupId, shard -> answer.complete(shard.memory(groupId, indexes)));
    return answer;
  }

  @Override
  public boolean isBlocked(long groupId) {
    GroupView view = views.view(groupId);
    return view != null
        && view.appliedIndex() < view.commitIndex()
        && views.damage().of(groupId).stream()
            .anyMatch(range ->
                range.toIndex() > view.appliedIndex() && range.fromIndex() <= view.commitIndex());
  }

  @Override
  public int replicaId(long groupId) {
    return views.replicaId(groupId);
  }

  @Override
  public List<Long> withDamage() {
    return views.damage().groups();
  }

  @Override
  public CompletableFuture<Void> repair(Repair repair) {
    CompletableFuture<Void> synced = new CompletableFuture<>();
    writer.submit(
        new LogWriter.ShardRound(List.of(), List.of(repair), true, () -> synced.complete(null)));
    return synced;
  }

  @Override
  public CompletableFuture<Boolean> resume(long groupId) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    post(groupId, shard -> shard.unstarted().resume(groupId, answer));
    return answer;
  }

  @Override
  public CompletableFuture<ByteBuffer> readState(long groupId, StateName name, int position) {
    CompletableFuture<ByteBuffer> piece = new CompletableFuture<>();
    post(
        groupId,
        shard -> piece.complete(shard.offers().read(groupId, name, position, shard.turnNanos())));
    return piece;
  }

  @Override
  public void peers(long groupId, Consumer<List<PeerStatus>> answer) {
    post(groupId, shard -> shard.peers(groupId, answer));
  }

  @Override
  public List<Entry> cached(long groupId, long fromIndex, long maxBytes) {
    GroupView view = views.view(groupId);
    return view == null ? List.of() : cache.read(groupId, fromIndex, view.commitIndex(), maxBytes);
  }

  @Override
  public void receive(int fromBroker, PeerBatch batch) {
    if (!batch.leaderships().isEmpty()) {
      services.callbacks().leadershipListener().onLeaderships(fromBroker, batch.leaderships());
      passOn(fromBroker, batch.leaderships());
    }
    for (NewerMessage message : batch.newer()) {
      post(message.groupId(), shard -> shard.receiveNewer(message));
    }
    List<GroupMessage> messages = checks.sound(fromBroker, batch.messages());
    if (messages.isEmpty()) {
      return;
    }
    if (shards.size() == 1) {
      shards.get(0).mailbox().receive(messages);
      return;
    }
    List<List<GroupMessage>> parts = new ArrayList<>();
    shards.forEach(shard -> parts.add(new ArrayList<>()));
    for (GroupMessage message : messages) {
      parts.get(shard(message.groupId()).number()).add(message);
    }
    for (int number = 0; number < parts.size(); number++) {
      shards.get(number).mailbox().receive(parts.get(number));
    }
  }

  private void passOn(int fromBroker, List<Leadership> all) {
    if (waitingNews.get() > WAITING_NEWS_MAX) {
      return;
    }
    for (RaftShard owner : shards) {
      List<Leadership> own = all.stream().filter(news -> shard(news.groupId()) == owner).toList();
      waitingNews.addAndGet(own.size());
      owner
          .mailbox()
          .post(shard -> {
            waitingNews.addAndGet(-own.size());
            own.forEach(news -> shard.hear(news, fromBroker));
          });
    }
  }

  /**
   * Lets idle groups sleep from now on. All brokers must understand that, and the owner must call
   * {@link #setSilent}.
   */
  public void allowSleep() {
    maySleep.set(true);
  }

  /**
   * Reports that a broker has fallen silent, or is heard again. Sleeping groups cannot notice it.
   */
  public void setSilent(int brokerId, boolean isSilent) {
    RaftInput input =
        isSilent ? new RaftInput.PeerUnreachable(brokerId) : new RaftInput.PeerReachable(brokerId);
    shards.forEach(shard -> shard.mailbox().post(s -> s.tellAll(input)));
  }

  @Override
  public void connected(int brokerId) {
    shards.forEach(shard -> shard.mailbox().post(s -> s.connected(brokerId)));
  }

  @Override
  public void disconnected(int brokerId) {
    shards.forEach(shard -> shard.mailbox().post(s -> s.disconnected(brokerId)));
  }
}
