// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.WorkloadClient;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group member that receives records, commits them and releases partitions. It leaves or
 * crashes, and returns in time or too late, with the same or a new id. It may also rejoin while its
 * old stream continues as a zombie.
 */
public final class GroupMemberClient implements WorkloadClient, MemberStream.Owner {
  private static final long REOPEN_MILLIS_MAX = 500;
  private static final long AWAY_MILLIS_MAX = 8_000;

  /** Two streams of one member are enough of a fight. */
  private static final int STREAMS_MAX = 2;

  /**
   * How it works.
   *
   * @param hasName joins with an id of its own, else the broker gives it one
   * @param creditRecords records that it allows at a time
   * @param creditBytes bytes that it allows at a time
   * @param slowness share of the messages after which it does not read for a while
   * @param turning share of the messages after which it seeks or pauses; and of the partitions that
   *     it lets go before it commits
   * @param dying share of the messages with records after which it dies at once
   * @param commitMillisMax what it got is committed within so long
   * @param revokeMillisMax lets a partition go within so long
   * @param revokeTimeoutMillis what the broker allows for that; 0 for the usual
   * @param resumeWindowMillis the group waits for it so long
   * @param streamMillisMax a stream of it lasts at most so long; 0: until it is stopped
   */
  public record Style(
      boolean hasName,
      long creditRecords,
      long creditBytes,
      double slowness,
      double turning,
      double dying,
      long commitMillisMax,
      long revokeMillisMax,
      int revokeTimeoutMillis,
      int resumeWindowMillis,
      long streamMillisMax) {
    /** This member follows all rules and never leaves. */
    static final Style STEADY = new Style(true, 10_000, 1 << 20, 0, 0, 0, 1, 1, 0, 0, 0);

    public static Style draw(SimRandom random) {
      return new Style(
          random.chance(0.6),
          random.pick(List.of(1L, 20L, 1_000L)),
          random.pick(List.of(1L, 2_000L, 1L << 20)),
          random.pick(List.of(0.0, 0.0, 0.02, 0.1)),
          random.pick(List.of(0.0, 0.02, 0.1)),
          random.pick(List.of(0.0, 0.0, 0.01, 0.05)),
          random.pick(List.of(1L, 100L, 3_000L, 10_000L)),
          random.pick(List.of(1L, 300L, 3_000L)),
          random.pick(List.of(500, 30_000)),
          random.pick(List.of(0, 500, 3_000)),
          random.pick(List.of(5_000L, 20_000L, 60_000L)));
    }
  }

  private final Caller caller;
  private final GroupTerms terms;
  private final Style style;
  private final IntSupplier broker;
  private final List<MemberStream> streams = new ArrayList<>();
  private String memberId;
  private boolean stopped;

  /**
   * A member that has not begun.
   *
   * @param broker where to open the next stream
   */
  public GroupMemberClient(Caller caller, GroupTerms terms, Style style, IntSupplier broker) {
    this.caller = caller;
    this.terms = terms;
    this.style = style;
    this.broker = broker;
    this.memberId = style.hasName() ? "client" + caller.client() : "";
  }

  @Override
  public void start() {
    openWithin(REOPEN_MILLIS_MAX);
  }

  @Override
  public void stop() {
    stopped = true;
    List.copyOf(streams).forEach(MemberStream::goAway);
  }

  @Override
  public boolean isIdle() {
    return streams.isEmpty();
  }

  private void openWithin(long millisMax) {
    var _ = caller.process().afterMillis(caller.random().between(1, millisMax), this::open);
  }

  private void open() {
    if (stopped || streams.size() >= STREAMS_MAX) {
      return;
    }
    MemberStream opened = new MemberStream(caller, terms, style, broker.getAsInt(), this);
    streams.add(opened);
    opened.open(
        terms
            .open()
            .setMemberId(memberId)
            .setResumeWindowMs(style.resumeWindowMillis())
            .setRevokeTimeoutMs(style.revokeTimeoutMillis())
            .setProgressIntervalMs(caller.random().between(500, 2_000))
            .build());
    turnLater(opened);
  }

  private void turnLater(MemberStream stream) {
    if (style.streamMillisMax() > 0) {
      long lastsMillis = caller.random().between(500L, style.streamMillisMax());
      var _ = caller.process().afterMillis(lastsMillis, () -> turn(stream));
    }
  }

  /** A stream has lasted long enough: it ends, or another one takes its place while it lives. */
  private void turn(MemberStream stream) {
    if (!streams.contains(stream)) {
      return;
    }
    if (caller.random().chance(0.25)) {
      open();
      turnLater(stream);
    } else {
      stream.goAway();
    }
  }

  @Override
  public void joined(String id) {
    memberId = id;
  }

  @Override
  public void ended(MemberStream stream, @Nullable CallError problem) {
    streams.remove(stream);
    if (!streams.isEmpty()) {
      return;
    }
    if (!style.hasName() && caller.random().chance(0.3)) {
      memberId = "";
    }
    openWithin(caller.random().chance(0.2) ? AWAY_MILLIS_MAX : REOPEN_MILLIS_MAX);
  }
}
