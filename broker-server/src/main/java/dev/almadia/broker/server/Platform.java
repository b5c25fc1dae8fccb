// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.StateTransfers;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.transport.peer.PeerContext;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.raft.link.PeerInbox;
import dev.almadia.raft.shard.RaftAgent;
import dev.almadia.raft.shard.RaftNodeConfig;
import dev.almadia.raft.shard.ShardEnvironment;
import dev.almadia.raft.shard.Waker;
import dev.almadia.v1.Mirror;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The machine under a broker: clocks, random numbers, executors, agent threads and connections to
 * other brokers. {@link SystemPlatform} is the real one. The simulator runs the same broker code on
 * a platform with virtual time and no threads.
 */
public interface Platform extends AutoCloseable {
  /** Clocks and random numbers; any thread. */
  ShardEnvironment environment();

  /** Unpredictable bytes, for secrets; any thread. */
  byte[] secureRandom(int bytes);

  /** Returns the monotonic clock in the form that gRPC's deadlines need. */
  Deadline.Ticker ticker();

  /** Runs reads that may block; bounded, refuses by {@code RejectedExecutionException}. */
  Executor reads();

  /** A single thread for short scheduled tasks. */
  ScheduledExecutorService timers();

  /** A separate timer thread for links, so that no other task can delay a reconnect. */
  ScheduledExecutorService linkTimers();

  /** A single thread that makes and deletes segments. Its tasks may block. */
  ScheduledExecutorService segmentThread();

  /** A single thread that measures the disk's space. Its tasks may block. */
  ScheduledExecutorService spaceThread();

  /** A single thread for small synced writes. Each caller has at most one task waiting. */
  Executor noteThread();

  /** Writes and syncs a few bytes on the disk of the data directory. Note thread only. */
  void probeDisk() throws IOException;

  /**
   * The share of the time in which the processors of the machine or container have lately worked.
   * It is 0 or less if that is unknown, as in the simulator.
   */
  default double processorLoad() {
    return 0;
  }

  /** The way to the object store. */
  ObjectRequests objects();

  /** The way to a mirror's source. It connects at its first use. */
  MirrorSource openSource(Mirror mirror);

  /** The sizes and times of segments; the simulator makes them small. */
  default SegmentLimits segmentLimits() {
    return SegmentLimits.DEFAULT;
  }

  /** When streams share their polls; the simulator lets small streams do so. */
  default SharedPolls.Limits sharedPollLimits() {
    return SharedPolls.Limits.DEFAULT;
  }

  /** Wakes the agent of this name, which may not have been started yet. */
  Waker waker(String agent);

  /** Runs the agents from now on. */
  void start(List<RaftAgent> agents);

  /** The broker's certificate; the simulator has none. */
  default BrokerTls tls() {
    return BrokerTls.NONE;
  }

  /** A channel for forwarded calls to another broker's internal port. */
  ManagedChannel channel(Endpoint address);

  /**
   * Raft's limits on this machine; the simulator makes them small, so that rare paths are common.
   */
  default RaftNodeConfig limits(RaftNodeConfig configured) {
    return configured;
  }

  /** The size above which a checkpoint travels in pieces; the simulator makes it small. */
  default int statePieceBytes() {
    return StateTransfers.PIECE_BYTES;
  }

  /** The number of entries that a trim of the metadata log leaves; the simulator makes it small. */
  default int metadataEntriesKept() {
    return 500;
  }

  /**
   * How long a broker with an empty disk waits before it forms a cluster. The members of a cluster
   * that already has its id call it within that time.
   */
  default long listensBeforeFormingMs() {
    return 0;
  }

  /** The links of Raft; called once. */
  PeerNetwork links(PeerContext peerContext, PeerInbox inbox);

  /** Ends agents after their present turn, and executors; nothing runs afterwards. */
  @Override
  void close();
}
