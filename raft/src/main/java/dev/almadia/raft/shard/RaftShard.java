// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.core.Invariant;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.RaftInput;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.link.GroupMessage;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.link.NewerMessage;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.RestoredGroup;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs thousands of Raft groups on one thread. Shard thread only, except {@link #stats} and {@link
 * #isStopped}.
 *
 * <p>A turn reads the clock once and drains the mailbox within limits. Each group with work then
 * runs its share (see {@link GroupSlot}) and adds its effects to the open persist round and the
 * outboxes. If the log writer is idle, it gets the round; otherwise later turns keep filling it.
 * Finally the outboxes send one frame per peer and lane. Nothing in a turn blocks.
 *
 * <p>Group objects never leave their shard. Other threads see only published views, cached entries
 * and counters.
 */
public final class RaftShard implements RaftAgent {
  /** A turn takes this many messages: enough for good batches, and few enough to stay prompt. */
  private static final int MESSAGES_PER_TURN_MAX = 8192;

  private static final long BYTES_PER_TURN_MAX = 16 * 1024 * 1024;

  /**
   * Interval for repeating leadership announcements. A broker without a replica has no other
   * source, so one lost frame would leave it unable to route until the next election. They also
   * keep sleeping followers asleep.
   */
  static final int NEWS_TICKS = 100;

  private record Opening(GroupSpec spec, @Nullable RestoredGroup restored) {}

  private final int number;
  private final NodeContext parts;
  private final ShardMailbox mailbox;
  private final AgentSignal signal;
  private final ShardContext context;
  private final TickClock clock;
  private final Shedding shedding;
  private final Map<Long, GroupSlot> slots = new LinkedHashMap<>();
  private final Map<Long, CreatingGroup> creating = new LinkedHashMap<>();

  /** Openings that wait until the group's previous life is written; at most one per group. */
  private final Map<Long, Opening> deferred = new LinkedHashMap<>();

  private final UnstartedReplicas unstarted;

  /**
   * Groups that only a newer version can run, and that the store keeps whole. They take no part in
   * anything, and are destroyed only if somebody says so.
   */
  private final Set<Long> suspended = new HashSet<>();

  /** Replicas that have forgotten their votes. Nothing reaches them, as they are not in slots. */
  private final Map<Long, GroupSlot> held = new LinkedHashMap<>();

  /** Membership targets of groups that do not run yet. */
  private final Map<Long, MemberTarget> targets = new LinkedHashMap<>();

  private int ticksSinceNews;
  private boolean failed;

  /** Set once by the shard, read by any thread. */
  private volatile boolean stopped;

  /** Published each tick by the shard, read by any thread. */
  private volatile ShardStats stats;

  RaftShard(int number, NodeContext parts, LogWriter writer) {
    this.number = number;
    this.parts = parts;
    this.signal = new AgentSignal(parts.services().callbacks().wakers().apply(nameOf(number)));
    this.mailbox = new ShardMailbox(parts.config().shardLimits(), signal);
    this.context = new ShardContext(parts, mailbox, writer);
    this.unstarted = new UnstartedReplicas(context);
    this.clock = new TickClock(parts.config().timings());
    this.shedding = new Shedding(parts.config().timings());
    this.stats = context.counters.snapshot(this, context, clock);
  }

  private static String nameOf(int number) {
    return "raft-shard-" + number;
  }

  @Override
  public String name() {
    return nameOf(number);
  }

  @Override
  public long idleNanos() {
    return stopped || failed
        ? parts.config().timings().tickNanos()
        : clock.idleNanos(parts.services().environment().nanoTime());
  }

  /** Counters as of the last tick. Any thread. */
  public ShardStats stats() {
    return stats;
  }

  /** Whether it has failed everything that waited, after {@link RaftNode#stop}. Any thread. */
  public boolean isStopped() {
    return stopped;
  }

  int number() {
    return number;
  }

  long turnNanos() {
    return context.turnNanos;
  }

  StateOffers offers() {
    return context.offers;
  }

  UnstartedReplicas unstarted() {
    return unstarted;
  }

  int groupCount() {
    return slots.size();
  }

  ShardMailbox mailbox() {
    return mailbox;
  }

  @Override
  public int doWork() {
    signal.lower();
    if (failed) {
      return 0;
    }
    try {
      return turn();
    } catch (RuntimeException | Error e) {
      // A group's state may be half changed: nothing it says can be trusted any more. Errors too:
      // a broken invariant is one, and a thread that dies silently would leave a dumb broker.
      failed = true;
      parts.services().callbacks().fatalHandler().onFatal(name(), e);
      return 0;
    }
  }

  private int turn() {
    ShardEnvironment environment = parts.services().environment();
    context.turnNanos = environment.nanoTime();
    context.turnWallMillis = environment.wallMillis();
    int work = runTasks();
    if (stopped) {
      return work;
    }
    work += drainPeers() + drainRequests();
    int ticks = clock.due(context.turnNanos);
    tick(ticks);
    context.loadQueue.release(parts.loader().freeLoads());
    work += runReady();
    if (ticks > 0) {
      context.lateCheckpoints.save(context.ticks.now());
      context.offers.expire(context.turnNanos);
      context.fetches.expire(context.turnNanos);
    }
    context.catchUp.start(context.turnNanos);
    work += context.rounds.maybeHandOver();
    openDeferred();
    ticksSinceNews += ticks;
    if (ticksSinceNews >= NEWS_TICKS) {
      ticksSinceNews = 0;
      slots.values().forEach(GroupSlot::repeatNews);
    }
    if (clock.isBeatDue()) {
      context.outboxes.releaseBeats();
    }
    work += context.outboxes.flush();
    if (work > 0) {
      context.counters.turn(TickClock.elapsedNanos(context.turnNanos, environment.nanoTime()));
    }
    if (ticks > 0) {
      stats = context.counters.snapshot(this, context, clock);
    }
    // A group that goes on in the next turn is work, or the thread would pause before it.
    return work + context.readyCount();
  }

  private void tick(int ticks) {
    if (ticks > 0 && clock.isQuiet()) {
      slots.values().forEach(slot -> slot.skipTicks(ticks));
    }
    context.ticks.advance(ticks);
    if (ticks > 0) {
      context.failedLoads.tick(context.turnNanos);
      context.waking.release(parts.maySleep().get() && isCrowded());
      shedding.tick(context.ownDisk(), slots.values());
    }
  }

  private boolean isCrowded() {
    return slots.size() - context.sleepingGroups >= WakeQueue.AWAKE_MAX;
  }

  private int runTasks() {
    int work = 0;
    for (ShardTask task = mailbox.pollTask(); task != null; task = mailbox.pollTask()) {
      task.run(this);
      work++;
    }
    return work;
  }

  private int drainPeers() {
    int work = 0;
    while (work < MESSAGES_PER_TURN_MAX) {
      ShardMailbox.PeerMail mail = mailbox.pollControl();
      if (mail == null) {
        break;
      }
      mail.messages().forEach(this::deliver);
      work += mail.messages().size();
    }
    long bytes = 0;
    while (work < MESSAGES_PER_TURN_MAX && bytes < BYTES_PER_TURN_MAX && !context.rounds.isFull()) {
      ShardMailbox.PeerMail mail = mailbox.pollData();
      if (mail == null) {
        break;
      }
      for (GroupMessage message : mail.messages()) {
        bytes += ShardMailbox.costBytes(message.message());
        deliver(message);
      }
      work += mail.messages().size();
    }
    return work;
  }

  private void deliver(GroupMessage groupMessage) {
    Message message = groupMessage.message();
    GroupSlot slot = slots.get(groupMessage.groupId());
    if (slot != null) {
      if (slot.takeSteady(message)) {
        mailbox.release(message);
      } else {
        slot.receive(message);
      }
      return;
    }
    CreatingGroup group = creating.get(groupMessage.groupId());
    if (group != null) {
      group.receive(message);
    } else {
      mailbox.release(message);
    }
  }

  private int drainRequests() {
    int work = 0;
    long bytes = 0;
    while (work < MESSAGES_PER_TURN_MAX && bytes < BYTES_PER_TURN_MAX) {
      ShardMailbox.Request request = context.holdsRequests() ? null : mailbox.pollRequest();
      if (request == null) {
        break;
      }
      GroupSlot slot = slots.get(request.groupId());
      if (slot != null) {
        slot.request(request);
      } else {
        mailbox.release(request);
        boolean isComing =
            creating.containsKey(request.groupId()) || deferred.containsKey(request.groupId());
        request.fail(isComing ? ProposalFailure.NOT_READY : ProposalFailure.NO_SUCH_GROUP);
      }
      bytes += request.costBytes();
      work++;
    }
    return work;
  }

  /**
   * Runs the groups that are ready now. Groups that become ready meanwhile run in the next turn.
   */
  private int runReady() {
    int work = 0;
    for (int left = context.readyCount(); left > 0; left--) {
      GroupSlot slot = context.nextReady();
      if (slot != null) {
        work += slot.runTurn();
      }
    }
    return work;
  }

  // What follows are tasks from the mailbox.

  void roundWritten() {
    int groups = context.rounds.written();
    Invariant.check(groups > 0, "a written round had no group: {}", groups);
    context.roomMade();
    if (stopped) {
      handOverLast();
    }
  }

  /**
   * Submits the final checkpoints after the round in flight. Nothing waits for them: losing them
   * only slows the next start.
   */
  private void handOverLast() {
    int _ = context.rounds.maybeHandOver();
  }

  void open(GroupSpec spec, @Nullable RestoredGroup restored) {
    long groupId = spec.groupId();
    if (!stopped && restored == null && unstarted.succeedsResumed(spec)) {
      close(groupId, true);
    }
    if (stopped
        || slots.containsKey(groupId)
        || held.containsKey(groupId)
        || creating.containsKey(groupId)) {
      return;
    }
    if (context.rounds.isOnTheWay(groupId)) {
      deferred.putIfAbsent(groupId, new Opening(spec, restored));
      return;
    }
    if (restored == null) {
      if (suspended.contains(groupId) || !unstarted.maybeMakeRoom(spec)) {
        return;
      }
      CreatingGroup group = new CreatingGroup(this, mailbox, spec);
      creating.put(groupId, group);
      parts.views().gone(groupId);
      context.rounds.create(group, new NewReplica(spec.selfId(), spec.config()), spec.startTerm());
      return;
    }
    RestoredLog log = restored.log();
    if (log != null) {
      restart(spec, log);
      return;
    }
    unstarted.add(spec, restored);
  }

  private void restart(GroupSpec spec, RestoredLog log) {
    long groupId = spec.groupId();
    Checkpoint checkpoint = log.checkpoint();
    try {
      if (checkpoint == null || spec.machine().canRestore(checkpoint.state())) {
        if (log.hardState().isForgotten()) {
          hold(spec, log);
          return;
        }
        GroupSlot slot = new GroupSlot(context, spec, log);
        if (slots.size() >= WakeQueue.AWAKE_MAX / 3) {
          slot.startAsleep();
        }
        start(slot, groupId);
        return;
      }
      parts.views().problem(groupId, checkpoint + " cannot be read");
    } catch (NewerVersionException e) {
      parts.views().newer(groupId, e.found());
    }
    suspended.add(groupId);
  }

  private void hold(GroupSpec spec, RestoredLog log) {
    // The problem comes before the view, so that nobody takes the replica for intact.
    parts.views().hold(spec.groupId());
    GroupSlot slot = new GroupSlot(context, spec, log);
    slot.hold();
    held.put(spec.groupId(), slot);
    context.ready(slot);
  }

  /**
   * Suspends a replica that has data from a newer version. It keeps its data and sends nothing, so
   * that it promises nothing about data that it cannot read.
   */
  void suspend(long groupId, String found) {
    GroupSlot slot = slots.remove(groupId);
    if (slot != null) {
      parts.views().newer(groupId, found);
      suspended.add(groupId);
      slot.close(ProposalFailure.NO_SUCH_GROUP);
    }
  }

  /** Leaves a message from a newer version unanswered, because this version cannot store it. */
  void receiveNewer(NewerMessage message) {
    GroupSlot slot = slots.get(message.groupId());
    if (slot != null && slot.isAddressee(message.to(), message.term())) {
      suspend(message.groupId(), message.found());
    }
  }

  void discard(RestoredGroup restored, int selfId) {
    long groupId = restored.groupId();
    if (stopped) {
      return;
    }
    if (restored.log() != null) {
      context.rounds.destroy(new DestroyedGroup(groupId));
    } else {
      unstarted.discard(restored, selfId);
    }
  }

  /** The new group is on disk now. */
  void activate(CreatingGroup group) {
    GroupSpec spec = group.spec();
    creating.remove(spec.groupId());
    GroupSlot slot =
        new GroupSlot(
            context, spec, RestoredLog.empty(spec.selfId(), spec.config(), spec.startTerm()));
    slot.setSynced(group.synced());
    start(slot, spec.groupId());
    if (spec.campaignAtOnce()) {
      slot.input(new RaftInput.Campaign());
    }
    group.waiting().forEach(slot::receive);
  }

  private void start(GroupSlot slot, long groupId) {
    slots.put(groupId, slot);
    MemberTarget target = targets.remove(groupId);
    if (target != null) {
      slot.input(new RaftInput.SetTarget(target));
    }
    context.ready(slot);
  }

  private void openDeferred() {
    if (deferred.isEmpty()) {
      return;
    }
    List<Opening> again = new ArrayList<>(deferred.values());
    deferred.clear();
    again.forEach(opening -> open(opening.spec(), opening.restored()));
  }

  void close(long groupId, boolean destroy) {
    boolean wasDeferred = deferred.remove(groupId) != null;
    targets.remove(groupId);
    unstarted.close(groupId);
    GroupSlot slot = held.containsKey(groupId) ? held.remove(groupId) : slots.remove(groupId);
    CreatingGroup group = creating.remove(groupId);
    if (slot != null) {
      slot.close(ProposalFailure.NO_SUCH_GROUP);
    }
    if (group != null) {
      group.close();
    }
    boolean exists = slot != null || group != null || suspended.contains(groupId);
    if (destroy) {
      suspended.remove(groupId);
      parts.views().gone(groupId);
    }
    if (destroy && exists) {
      context.rounds.destroy(new DestroyedGroup(groupId));
    } else if (destroy) {
      unstarted.destroy(groupId);
    }
    assert !(wasDeferred && exists) : "deferred and running: " + groupId;
  }

  void transfer(long groupId, int toBroker) {
    GroupSlot slot = slots.get(groupId);
    if (slot != null) {
      slot.transferTo(toBroker);
    }
  }

  void setTarget(long groupId, MemberTarget target) {
    GroupSlot slot = slots.get(groupId);
    if (slot != null) {
      slot.input(new RaftInput.SetTarget(target));
    } else if (creating.containsKey(groupId)
        || deferred.containsKey(groupId)
        || unstarted.mayResume(groupId)) {
      targets.merge(groupId, target, (one, other) -> other.version() < one.version() ? one : other);
    }
  }

  void advanceLogStart(long groupId, long index) {
    GroupSlot slot = slots.get(groupId);
    if (slot != null) {
      slot.advanceLogStart(index);
    }
  }

  void forceConfig(long groupId, List<Integer> voters, CompletableFuture<ForceResult> answer) {
    GroupSlot slot = slots.getOrDefault(groupId, held.get(groupId));
    if (slot != null) {
      slot.forceConfig(voters, answer);
      if (!slot.isHeld() && held.remove(groupId) != null) {
        slots.put(groupId, slot);
        parts.views().solved(groupId);
      }
    } else {
      answer.complete(ForceResult.NO_SUCH_GROUP);
    }
  }

  void setSynced(long groupId, boolean synced) {
    unstarted.setSynced(groupId, synced);
    GroupSlot slot = slots.get(groupId);
    if (slot != null) {
      slot.setSynced(synced);
    }
    CreatingGroup group = creating.get(groupId);
    if (group != null) {
      group.setSynced(synced);
    }
  }

  void peers(long groupId, Consumer<List<PeerStatus>> answer) {
    GroupSlot slot = slots.get(groupId);
    answer.accept(slot == null ? List.of() : slot.peers());
  }

  Optional<ReplicaMemory> memory(long groupId, List<Long> indexes) {
    return Optional.ofNullable(slots.getOrDefault(groupId, held.get(groupId)))
        .map(slot -> slot.applier().memory(indexes));
  }

  /** Saves a checkpoint if the next start would have to replay this damaged entry. */
  void saveStatePast(long groupId, long index) {
    GroupSlot slot = slots.get(groupId);
    if (slot != null && slot.applier().savedIndex() < index) {
      slot.saveState();
    }
  }

  void connected(int brokerId) {
    context.outboxes.connected(
        brokerId,
        slots.values().stream().filter(GroupSlot::leads).map(GroupSlot::leadership).toList());
    tellAll(new RaftInput.PeerReachable(brokerId));
  }

  void disconnected(int brokerId) {
    context.outboxes.disconnected(brokerId);
    tellAll(new RaftInput.PeerUnreachable(brokerId));
  }

  void tellAll(RaftInput ofBroker) {
    slots.values().forEach(slot -> slot.inputOfBroker(ofBroker));
  }

  void setDisks(IntFunction<DiskState> disks) {
    context.disks = disks;
    slots.values().forEach(GroupSlot::followDisks);
    shedding.restart();
    if (!context.holdsRequests()) {
      context.roomMade();
    }
  }

  void hear(Leadership news, int fromBroker) {
    GroupSlot slot = slots.get(news.groupId());
    if (slot != null) {
      slot.hear(news, fromBroker);
    }
  }

  /** Fails everything that waits. What was appended has an unknown fate: a peer may commit it. */
  void stop() {
    if (stopped) {
      return;
    }
    drainRequestsForStop();
    slots.values().forEach(GroupSlot::saveState);
    handOverLast();
    slots.values().forEach(slot -> slot.close(ProposalFailure.STOPPING));
    slots.clear();
    held.values().forEach(slot -> slot.close(ProposalFailure.STOPPING));
    held.clear();
    creating.values().forEach(CreatingGroup::close);
    creating.clear();
    deferred.clear();
    targets.clear();
    int frames = context.outboxes.flush();
    assert frames >= 0;
    mailbox.abandon();
    stopped = true;
  }

  private void drainRequestsForStop() {
    for (ShardMailbox.Request request = mailbox.pollRequest();
        request != null;
        request = mailbox.pollRequest()) {
      mailbox.release(request);
      request.fail(ProposalFailure.STOPPING);
    }
  }
}
