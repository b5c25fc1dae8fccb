// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Effects;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.LogMark;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.RaftCore;
import dev.almadia.raft.core.RaftInput;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.SteadyState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.core.log.StateName;
import dev.almadia.raft.link.Leadership;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Drives one Raft group on its shard: feeds the core and carries out its effects. Shard thread
 * only.
 *
 * <p>A turn handles inputs such as load results, then messages, ticks and requests. It then carries
 * out all their effects together. Messages come before ticks, so that a queued heartbeat still
 * prevents an election timeout.
 *
 * <p>{@link SlotRequests} answers clients, {@link SlotLeadership} tracks leadership, {@link
 * Applier} feeds the state machine, {@link SlotLoads} reads entries back, {@link SlotSleep} stops
 * the ticks of an idle group, and {@link SlotView} publishes the state. Tick counting stays here,
 * so that an idle group touches few objects.
 */
final class GroupSlot implements RoundOwner, TickWheel.Sleeper {
  /** One group's share of a turn; the rest waits for the next turn, after the other groups. */
  private static final int MESSAGES_PER_TURN_MAX = 64;

  private static final long MESSAGE_BYTES_PER_TURN_MAX = 1024 * 1024;

  /** Messages to the replica itself cause new effects; each drain advances an election one step. */
  private static final int DRAINS_PER_TURN_MAX = 8;

  private final ShardContext context;
  private final long groupId;
  private final int selfId;
  private final boolean isVital;
  private final RaftCore core;
  private final SteadyState steady;
  private final TailCache.GroupTail tail;
  private final SlotLoads loads;
  private final Applier applier;
  private final SlotView view;
  private final SlotLeadership leadership;
  private final SlotRequests requests;
  private final SlotSleep sleep;

  /** Local inputs for the next turn, in order; never dropped while the slot is open. */
  private final ArrayDeque<RaftInput> inputs = new ArrayDeque<>();

  /** Peer messages in order of arrival; they still count against the mailbox's bound. */
  private final ArrayDeque<Message> messages = new ArrayDeque<>();

  private final PendingForce force = new PendingForce();

  /** Whether acknowledgements of entries wait for fsync. */
  private boolean synced;

  /** Whether the slot is queued for a turn; it is queued at most once. */
  private boolean isReady;

  /** Whether the slot has inputs, and waits in the shard's {@link WakeQueue}. */
  private boolean isWaking;

  /** Whether the replica has forgotten its vote. It gets no ticks, so it never campaigns. */
  private boolean isHeld;

  /** Whether the replica has stopped; never cleared. */
  private boolean closed;

  /** Whether the last turn applied all committed entries, or left them to the {@link LoadQueue}. */
  private boolean mayRest;

  /** Last shard tick that the core has counted; lags the shard's clock while the group is idle. */
  private long passedTick;

  /** Shard tick of the next wake-up, 0 for none; wake-ups at other ticks are stale. */
  private long wakeTick;

  /** Newest read round sent by earlier drains. Heartbeats of a newer round are sent at once. */
  private long sentReadRound;

  /** Newest read round sent so far; becomes sentReadRound at the end of a drain. */
  private long newReadRound;

  GroupSlot(ShardContext context, GroupSpec spec, RestoredLog restored) {
    this.context = context;
    this.groupId = spec.groupId();
    this.synced = spec.synced();
    this.selfId = restored.selfId();
    NodeContext parts = context.parts;
    this.core =
        new RaftCore(
            parts.config().core(groupId, selfId), restored, parts.services().environment()::random);
    core.setDisks(context.disks);
    this.steady = core.steady();
    this.tail = parts.cache().open(groupId);
    restored.tail().forEach(tail::append);
    this.loads = new SlotLoads(this, context, tail);
    this.applier = new Applier(this, spec.machine(), tail, restored);
    AckQueue acks = new AckQueue();
    this.leadership = new SlotLeadership(context, groupId, core, applier, acks);
    this.requests = new SlotRequests(context, core, spec.machine(), leadership, acks);
    this.sleep = new SlotSleep(context, groupId, core, spec.machine().isVital());
    this.isVital = spec.machine().isVital();
    core.setCompleteness(
        replica -> leadership.isApplied() && spec.machine().isComplete(replica, core.term()));
    core.inSync().setAdmission(replica -> spec.machine().hasCopied(replica, core.term()));
    applier.advance(core.commitIndex());
    core.applied(applier.appliedIndex());
    this.view =
        new SlotView(
            parts, spec, restored, core, Math.min(applier.appliedIndex(), core.commitIndex()));
    this.passedTick = context.ticks.now();
    steady.skip(passedTick);
  }

  @Override
  public long groupId() {
    return groupId;
  }

  @Override
  public long commitIndex() {
    return core.notedCommitIndex();
  }

  long durableIndex() {
    return core.durableIndex();
  }

  long lastIndex() {
    return core.last().index();
  }

  EntryLoader.Anchor logStart() {
    return new EntryLoader.Anchor(core.logStart(), core.logStartOffset());
  }

  long termAt(long index) {
    return core.termAt(index);
  }

  GroupLimits limits() {
    return context.parts.config().groupLimits();
  }

  /** Reports a problem of this replica to the operator. */
  void problem(String what) {
    context.parts.views().problem(groupId, what);
  }

  /** Suspends this replica before its next turn, because it needs a newer version. */
  void newer(String found) {
    context.mailbox.post(shard -> shard.suspend(groupId, found));
  }

  /** Whether a message is addressed to this replica and is not from an earlier term. */
  boolean isAddressee(int to, long messageTerm) {
    return to == selfId && messageTerm >= core.term();
  }

  @Nullable Entry entryInMemory(long index) {
    return core.entryInMemory(index);
  }

  boolean isClosed() {
    return closed;
  }

  Applier applier() {
    return applier;
  }

  SlotLoads loads() {
    return loads;
  }

  void setSynced(boolean synced) {
    this.synced = synced;
  }

  /** Returns whether it was not marked before; the turn unmarks it. */
  boolean markReady() {
    boolean marked = !isReady && !closed;
    isReady = true;
    return marked;
  }

  void receive(Message message) {
    if (message instanceof Message.ResetLog reset && !isComplete(reset)) {
      context.mailbox.release(message);
      return;
    }
    if (message.kind() != Message.Kind.HEARTBEAT_RESPONSE) {
      sleep.noteWork();
    }
    messages.addLast(message);
    context.ready(this);
  }

  /** Whether the core can take the reset now. If it only names its state, that is fetched first. */
  private boolean isComplete(Message.ResetLog reset) {
    StateName name = reset.stateName();
    if (name == null) {
      return canTake(reset);
    }
    // The core only answers a reset below its commit index, and needs no state for that.
    boolean isStale = reset.start().index() <= core.commitIndex();
    if (!isStale && isAddressee(reset.to(), reset.term())) {
      context.fetches.want(this, reset, name, context.turnNanos);
    }
    return isStale;
  }

  /** Takes a reset whose state has been fetched. */
  void receiveFetched(Message.ResetLog reset) {
    if (canTake(reset)) {
      input(new RaftInput.PeerMessage(reset));
    }
  }

  /** False for a state that cannot be read here. */
  private boolean canTake(Message.ResetLog reset) {
    try {
      return applier.canTake(reset);
    } catch (NewerVersionException e) {
      if (isAddressee(reset.to(), reset.term())) {
        newer(e.found());
      }
      return false;
    }
  }

  void input(RaftInput input) {
    inputs.addLast(input);
    context.ready(this);
  }

  /** Takes news of a broker. Groups that are awake act on it before those that sleep. */
  void inputOfBroker(RaftInput input) {
    if (!sleep.isAsleep()) {
      input(input);
      return;
    }
    inputs.addLast(input);
    if (!isWaking) {
      isWaking = true;
      context.waking.add(this);
    }
  }

  /** Keeps a restored replica from campaigning until it has a message, or its turn in the queue. */
  void startAsleep() {
    if (!isVital) {
      sleep.hold();
      context.waking.add(this);
    }
  }

  void hold() {
    isHeld = true;
  }

  boolean isHeld() {
    return isHeld;
  }

  void leaveWakeQueue() {
    sleep.endHold();
    context.ready(this);
  }

  /** Takes another broker's announcement. */
  void hear(Leadership news, int fromBroker) {
    passTicks();
    sleep.hear(news, fromBroker);
    if (news.leaderBrokerId() != 0) {
      core.inSync().hear(news.term(), news.inSync());
    }
    if (news.sleepIndex() != 0 && news.term() < core.term()) {
      refuseFormerLeader(news);
    }
    wakeLater();
  }

  /**
   * A sleeping leader sends no heartbeats, so nothing else tells it that it was replaced. Its
   * announcement counts as a heartbeat here, which the core refuses with the current term.
   */
  private void refuseFormerLeader(Leadership news) {
    GroupConfig config = core.groupConfig();
    Stream.of(config.voters(), config.outgoing(), config.learners())
        .flatMap(List::stream)
        .filter(replica -> ReplicaId.broker(replica) == news.leaderBrokerId())
        .distinct()
        .map(replica -> new Message.Heartbeat(replica, selfId, news.term(), 0, 0))
        .forEach(heartbeat -> input(new RaftInput.PeerMessage(heartbeat)));
  }

  /** Takes the shard's new view of the brokers' disks. */
  void followDisks() {
    passTicks();
    core.setDisks(context.disks);
  }

  /** Begins to hand over, if the core finds a voter with a better disk. */
  void shed() {
    if (closed) {
      return;
    }
    passTicks();
    core.shed();
    leadership.update();
    if (core.isTransferring() || core.hasEffects()) {
      context.ready(this);
    }
  }

  boolean isAsleep() {
    return sleep.isAsleep();
  }

  /** Repeats a leader's announcement. Wakes a follower that has not had one for long. */
  void repeatNews() {
    if (leads()) {
      // A follower's disk or its answers can recover without a turn of this group.
      passTicks();
      core.inSync().update();
      if (leadership.hasNews()) {
        context.ready(this);
      }
      leadership.announce(sleep.index());
    } else if (sleep.isUnconfirmed()) {
      context.ready(this);
    }
  }

  /** Hands leadership to the voter on that broker: the newest life, should two of them vote. */
  void transferTo(int brokerId) {
    core.groupConfig().voters().stream()
        .filter(voter -> ReplicaId.broker(voter) == brokerId)
        .max(Comparator.comparingInt(ReplicaId::life))
        .filter(voter -> !loads.isBehindDamage(voter))
        .ifPresent(voter -> input(new RaftInput.TransferTo(voter)));
  }

  /**
   * Loads the entry's header, then asks the core to trim up to it. Does nothing if the state
   * machine needs the whole log, or a follower is fetching an older state.
   */
  void advanceLogStart(long index) {
    if (!applier.keepsLog()
        && leads()
        && !context.offers.holdsBack(groupId, index, context.turnNanos)) {
      loads.header(
          index,
          header ->
              input(
                  new RaftInput.AdvanceLogStart(
                      index, header.nextOffset(), header.maxTimestampMs())));
    }
  }

  void forceConfig(List<Integer> voters, CompletableFuture<ForceResult> answer) {
    passTicks();
    sleep.endHold();
    force.start(core, voters, answer);
    if (isHeld && core.isForcing()) {
      isHeld = false;
      passedTick = context.ticks.now();
    }
    if (core.isForcing() && applier.endAt(core.last())) {
      core.applied(applier.appliedIndex());
      context.rounds.save(this, applier.takeCheckpoint());
    }
    context.ready(this);
  }

  void request(ShardMailbox.Request request) {
    sleep.noteWork();
    requests.add(request);
    context.ready(this);
  }

  /**
   * Handles a steady message on the fast path; returns false if it must be queued. It is queued
   * whenever other work waits, so that a peer's messages stay in order.
   */
  boolean takeSteady(Message message) {
    if (isReady || isWaking || closed || !steady.is(message)) {
      return false;
    }
    passTicks();
    Message answer = steady.take(message);
    if (answer != null) {
      context.outboxes.hold(groupId, message.from(), answer);
    }
    return true;
  }

  @Override
  public void wake(long tick) {
    if (closed || tick != wakeTick) {
      return;
    }
    wakeTick = 0;
    if (sleep.isAsleep() && mayRest) {
      return;
    }
    boolean isSpare = context.ticks.now() - passedTick <= spareTicks();
    if (mayRest && (isSpare || maybeRepeatHeartbeats())) {
      wakeLater();
    } else {
      context.ready(this);
    }
  }

  /**
   * Sends the heartbeats without a turn if this tick needs nothing else; returns whether it did.
   */
  private boolean maybeRepeatHeartbeats() {
    if (isReady) {
      return false;
    }
    passTicks();
    if (context.ticks.now() - passedTick != 1 || !steady.isNextTickTheSameBeat()) {
      return false;
    }
    List<Message> said = context.effects.sendNow();
    context.effects.clear();
    steady.beat(said);
    passedTick++;
    said.forEach(this::send);
    return true;
  }

  /** Skips ticks unless this replica leads. */
  void skipTicks(int ticks) {
    if (!sleep.isAsleep() && !leads()) {
      steady.skip(ticks);
      passedTick += ticks;
    }
  }

  /** Gives the core the outstanding ticks that only count. */
  private void passTicks() {
    long waiting = context.ticks.now() - passedTick;
    if (sleep.isAsleep()) {
      steady.sleep(waiting);
      passedTick += waiting;
    } else if (waiting > 0) {
      int ticks = (int) Math.min(waiting, steady.spareTicks());
      steady.pass(ticks);
      passedTick += ticks;
    }
  }

  /** An entry that could not be applied is tried again with each tick. */
  private int spareTicks() {
    return mayRest ? steady.spareTicks() : 0;
  }

  private void wakeLater() {
    if (sleep.update() || leadership.hasNews()) {
      leadership.announce(sleep.index());
    }
    if ((sleep.isAsleep() || isHeld) && mayRest) {
      return;
    }
    long tick = context.ticks.within(passedTick + spareTicks() + 1);
    if (wakeTick == 0 || tick < wakeTick) {
      wakeTick = tick;
      context.ticks.wakeAt(tick, this);
    }
  }

  boolean leads() {
    return core.role() == Role.LEADER;
  }

  boolean leadsIn(long term) {
    return !closed && leads() && core.term() == term;
  }

  Leadership leadership() {
    return leadership.news(sleep.index());
  }

  List<PeerStatus> peers() {
    passTicks();
    return core.peers();
  }

  /** One turn; returns how much was done. */
  int runTurn() {
    if (closed) {
      return 0;
    }
    isReady = false;
    isWaking = false;
    passTicks();
    core.setFull(context.parts.room().isFull() && !isVital);
    int work = stepInputs() + stepMessages() + tick() + requests.serve(this);
    settle();
    wakeLater();
    if (!messages.isEmpty() || !inputs.isEmpty()) {
      context.ready(this);
    }
    return work;
  }

  private int stepInputs() {
    int work = inputs.size();
    for (int i = 0; i < work; i++) {
      step(inputs.removeFirst());
    }
    return work;
  }

  private int stepMessages() {
    int work = 0;
    long bytes = 0;
    while (!messages.isEmpty()
        && work < MESSAGES_PER_TURN_MAX
        && bytes < MESSAGE_BYTES_PER_TURN_MAX) {
      Message message = messages.removeFirst();
      bytes += ShardMailbox.costBytes(message);
      context.mailbox.release(message);
      step(new RaftInput.PeerMessage(message));
      work++;
    }
    return work;
  }

  private int tick() {
    int ticks = isHeld ? 0 : (int) (context.ticks.now() - passedTick);
    passedTick = context.ticks.now();
    for (int i = 0; i < ticks; i++) {
      core.tick();
      leadership.update();
    }
    return ticks;
  }

  private void step(RaftInput input) {
    core.step(input);
    leadership.update();
  }

  /** Carries out what the core wants; then applies, publishes and answers. */
  private void settle() {
    for (int i = 0; core.hasEffects(); i++) {
      if (i == DRAINS_PER_TURN_MAX) {
        context.ready(this);
        break;
      }
      drain();
    }
    apply();
    // After a reset the machine may know what its log is still to get.
    view.publish(leadership.isConfirmed(), Math.min(applier.appliedIndex(), core.commitIndex()));
    force.settle(core, leadership.isConfirmed());
    requests.complete(applier.appliedIndex(), view.get());
  }

  private void apply() {
    // What is applied is in this round or one before it, unless the core was left with effects.
    boolean isHandedOver = !core.hasEffects();
    boolean goesOn = applier.advance(core.commitIndex());
    mayRest = applier.appliedIndex() >= core.commitIndex() || loads.isWaiting();
    core.applied(applier.appliedIndex());
    if (isHandedOver && applier.isCheckpointDue()) {
      context.rounds.save(this, applier.takeCheckpoint());
      context.lateCheckpoints.remove(this);
    } else if (applier.hasGrownBy(LateCheckpoints.BYTES_MIN) || needsSecondCopy()) {
      context.lateCheckpoints.add(this, context.ticks.now());
    }
    // A start of the log may have waited for that.
    if (goesOn || core.hasEffects()) {
      context.ready(this);
    }
  }

  /**
   * Without a peer or a checkpoint, one damaged entry of a vital group would cost all later ones.
   */
  private boolean needsSecondCopy() {
    return isVital && applier.isChanged() && core.groupConfig().isOnly(selfId);
  }

  /** Saves a checkpoint out of turn, so that the next start need not replay the log. */
  void saveState() {
    if (applier.isChanged() && !core.hasEffects()) {
      context.rounds.save(this, applier.takeCheckpoint());
    }
  }

  private void drain() {
    Effects effects = context.effects;
    effects.clear();
    core.drainTo(effects);
    loads.endRemovedDamage(effects);
    Effects.Reset reset = effects.reset();
    if (reset != null) {
      tail.truncate(0);
      applier.reset(reset);
    }
    LogStart logStart = effects.logStart();
    if (logStart != null) {
      tail.trimTo(logStart.index());
    }
    if (effects.truncateFrom() != 0) {
      tail.truncate(effects.truncateFrom());
    }
    for (Entry entry : effects.appended()) {
      tail.append(entry);
      loads.appended(entry);
    }
    if (effects.configChanged()) {
      view.configChanged();
    }
    boolean releaseAtOnce = context.rounds.add(this, effects, synced);
    if (logStart != null && applier.savedIndex() < applier.checkpointIndexMin(logStart.index())) {
      context.rounds.save(this, applier.takeCheckpoint());
    }
    requests.onReadResults(effects);
    effects.loads().forEach(loads::start);
    effects.sendNow().forEach(this::send);
    sentReadRound = newReadRound;
    if (releaseAtOnce) {
      effects.sendAfterPersist().forEach(this::send);
    }
  }

  private void send(Message message) {
    if (message.to() == selfId) {
      step(new RaftInput.PeerMessage(message));
    } else if (message instanceof Message.Heartbeat beat && beat.readRound() <= sentReadRound) {
      context.outboxes.hold(groupId, beat.to(), beat);
    } else if (message instanceof Message.ResetLog reset) {
      sendReset(reset);
    } else {
      if (message instanceof Message.Heartbeat beat) {
        newReadRound = beat.readRound();
      }
      context.outboxes.add(groupId, message);
    }
  }

  /** Sends nothing if the local state is unusable: another replica must lead. */
  private void sendReset(Message.ResetLog reset) {
    if (applier.appliedIndex() >= reset.start().index()) {
      context.outboxes.add(
          groupId, context.offers.complete(groupId, reset, applier, context.turnNanos));
    }
  }

  @Override
  public void persisted(@Nullable LogMark mark, List<Message> released) {
    if (closed) {
      return;
    }
    if (mark != null) {
      passTicks();
      step(new RaftInput.LogPersisted(mark));
    }
    released.forEach(this::send);
    context.ready(this);
  }

  /** Stops the replica. Appended proposals fail with OUTCOME_UNKNOWN, other requests as given. */
  void close(ProposalFailure notAppended) {
    closed = true;
    messages.forEach(context.mailbox::release);
    messages.clear();
    requests.failAll(notAppended);
    force.end(ForceResult.NO_SUCH_GROUP);
    context.outboxes.forget(groupId);
    context.offers.remove(groupId);
    context.fetches.remove(this);
    context.lateCheckpoints.remove(this);
    leadership.close();
    sleep.close();
    context.parts.cache().close(groupId);
    context.parts.views().close(groupId);
  }
}
