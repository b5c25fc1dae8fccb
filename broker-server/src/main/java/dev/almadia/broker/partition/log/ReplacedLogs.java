// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.ReplacedLog;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the readable entries that an unsafe recovery replaces into the set-aside folder, one line
 * of JSON each. Any thread; one file at a time is made on the read pool.
 */
public final class ReplacedLogs {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedLogs.class);
  private static final int FILE_BYTES = 4 << 20;

  /** A step passes over so many unreadable entries before it frees its thread. */
  private static final int SKIPPED_MAX = 100;

  /** A longer copy goes on after the call, and the next recovery finds it. */
  private static final long WAIT_MS = 10_000;

  private final LocalPartitions partitions;
  private final BrokerContext broker;
  private final BrokerIdentity disk;
  private List<ReplacedLog> logs = List.of();
  private CompletableFuture<Ok> copy = CompletableFuture.completedFuture(Ok.OK);

  public ReplacedLogs(LocalPartitions partitions, BrokerIdentity disk) {
    this.partitions = partitions;
    this.broker = partitions.broker;
    this.disk = disk;
  }

  /**
   * Completes when these logs are on stable storage; fails if that takes more than a few seconds.
   */
  public synchronized CompletableFuture<Ok> setAside(List<ReplacedLog> wanted) {
    if (copy.isCompletedExceptionally() || (copy.isDone() && !logs.equals(wanted))) {
      logs = wanted;
      copy = Async.inTurn(broker, wanted, this::copy);
    }
    boolean isWanted = logs.equals(wanted);
    return Async.waitAtMost(broker, copy.thenApply(ok -> isWanted), WAIT_MS, false)
        .thenCompose(isDone ->
            isDone
                ? CompletableFuture.completedFuture(Ok.OK)
                : Async.refused(refusal("it is still copying")));
  }

  private CompletableFuture<Ok> copy(ReplacedLog log) {
    LOG.warn(
        "unsafe: copying entries {} to {} of Raft group {} into the folder set-aside-replicas",
        log.getFromIndex(),
        log.getToIndex(),
        log.getReplica().getGroupId());
    CompletableFuture<Ok> done = new CompletableFuture<>();
    copyFrom(log, log.getFromIndex(), done);
    return done;
  }

  private void copyFrom(ReplacedLog log, long index, CompletableFuture<Ok> done) {
    if (index > log.getToIndex()) {
      done.complete(Ok.OK);
      return;
    }
    Async.onTimer(
        broker,
        broker.readPool().supply(() -> writeFile(log, index)),
        next -> {
          if (next.isRefused()) {
            done.completeExceptionally(new BrokerException(refusal(next.error().message())));
          } else {
            copyFrom(log, next.value(), done);
          }
        });
  }

  /** Returns the next index to copy. */
  private long writeFile(ReplacedLog log, long fromIndex) {
    partitions.checkWritable().require();
    LostReplica replica = log.getReplica();
    try {
      long index = fromIndex;
      for (; index <= log.getToIndex() && index < fromIndex + SKIPPED_MAX; index++) {
        List<Entry> entries = readable(replica.getGroupId(), index, log.getToIndex());
        if (!entries.isEmpty()) {
          disk.setAside(
              String.format(
                  Locale.ROOT,
                  "%d-%d-%019d.jsonl",
                  replica.getGroupId(),
                  ReplicaId.life(replica.getReplicaId()),
                  index),
              entries.stream()
                  .map(ReplacedLogs::lineOf)
                  .collect(Collectors.joining())
                  .getBytes(StandardCharsets.UTF_8));
          return index + entries.size();
        }
      }
      return index;
    } catch (StoreException e) {
      throw new BrokerException(error(String.valueOf(e.getMessage())));
    }
  }

  private List<Entry> readable(long raftGroupId, long fromIndex, long toIndex) {
    try {
      return partitions.parts.store().read(raftGroupId, fromIndex, toIndex, FILE_BYTES);
    } catch (StoreException e) {
      return switch (e.reason()) {
        case CORRUPT, IO, NOT_FOUND -> List.of();
        case INACCESSIBLE, NEWER_VERSION, WRONG_DIRECTORY, LOCKED -> throw e;
      };
    }
  }

  private static String lineOf(Entry entry) {
    return String.format(
            Locale.ROOT,
            "{\"index\":%d,\"term\":%d,\"kind\":\"%s\",\"nextOffset\":%d,\"payload\":\"%s\"}",
            entry.index(),
            entry.term(),
            entry.kind(),
            entry.nextOffset(),
            Base64.getEncoder().encodeToString(entry.payload()))
        + "\n";
  }

  private BrokerError refusal(String why) {
    return error(
        "Broker "
            + broker.brokerId()
            + " has not set aside what the recovery replaces ("
            + why
            + "), so nothing was changed; recover again when that has ended");
  }

  private BrokerError error(String message) {
    return ClusterErrors.quorumAtRisk(message, "brokers/" + broker.brokerId(), 1);
  }
}
