// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.record.KeySplitter;
import dev.almadia.broker.partition.core.record.Murmur2;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks a batch and divides it among partitions. On a topic that has grown, a resend goes where
 * its original went ({@link GrownTopics}). Any thread; nothing blocks.
 */
public final class BatchRouter {
  /**
   * A batch to route.
   *
   * @param partition as the caller named it, null if it did not
   * @param isStaged whether it belongs to a transaction
   * @param expectsOffset whether it has an expected next offset
   * @param keylessKey places the records without key and id; empty for a random partition
   * @param forwardedScan replaces the inflation of a forwarded batch
   */
  record Request(
      TopicImage topic,
      @Nullable Integer partition,
      OpaqueRecordBatch batch,
      ProducerClaim claim,
      boolean isStaged,
      boolean expectsOffset,
      ByteString keylessKey,
      RecordSetScanner.Scan.@Nullable Sound forwardedScan) {
    /** Whether the broker chooses the partitions of records whose resends are recognized. */
    boolean isDeduplicated() {
      return partition == null
          && !isStaged
          && (claim.isNamed() || topic.config().getDedupWindowMs() > 0);
    }

    /** Whether its record ids may be duplicates of those in other partitions. */
    boolean seeksOriginals(CallContext call) {
      return !isStaged
          && !expectsOffset
          && call.hop() != Hop.FORWARDED
          && topic.config().getDedupWindowMs() > 0;
    }

    /** The growth count that sealed partitions compare with theirs. */
    int growthCount() {
      return isDeduplicated() ? topic.growthCount() : AppendConditions.ANY_GROWTH_COUNT;
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  private record Hashed(ProducedBatch batch, int[] hashes) {
    /** Hashes nothing if the batch names its partition and has no ids. */
    static Hashed of(ProducedBatch batch, boolean isNamed, int keyless) {
      return new Hashed(
          batch,
          isNamed && batch.ids().size() == 0
              ? new int[0]
              : KeySplitter.hashes(batch.plainRecords(), batch.count(), keyless));
    }

    boolean isAllIn(int partition, int partitions) {
      return Arrays.stream(hashes).allMatch(hash -> hash % partitions == partition);
    }
  }

  private final Leaders leaders;
  private final BrokerContext broker;
  private final GrownTopics grown;

  public BatchRouter(Leaders leaders, GrownTopics grown) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.grown = grown;
  }

  /** Passes the parts on, ascending by partition: once, on any thread. */
  void route(Request request, CallContext call, Consumer<Decision<List<BatchParts.Part>>> next) {
    TopicImage topic = request.topic();
    Integer partition = request.partition();
    ProducerClaim claim = request.claim();
    int count = topic.partitions().size();
    if (partition != null && (partition < 0 || partition >= count)) {
      next.accept(Decision.refuse(Errors.partitionNotFound(topic.name(), partition, count)));
    } else if (topic.growthCount() == 0 || claim.check(1).isRefused()) {
      split(request, count, call, next);
    } else if (claim.isNamed() && partition != null) {
      after(
          grown.introduce(topic, claim, partition, call).thenApply(done -> count),
          among -> split(request, among, call, next),
          next);
    } else if (claim.isNamed()) {
      after(
          grown.cutsOf(topic, claim, call),
          cuts ->
              check(request, call, batch -> BatchParts.acrossCuts(batch, topic, claim, cuts), next),
          next);
    } else if (request.seeksOriginals(call) && grown.mayHoldOlderIds(topic)) {
      splitByOriginals(request, call, next);
    } else {
      split(request, count, call, next);
    }
  }

  private void split(
      Request request,
      int count,
      CallContext call,
      Consumer<Decision<List<BatchParts.Part>>> next) {
    Integer partition = request.partition();
    int keyless = keyless(request, count);
    check(
        request,
        call,
        batch ->
            partition == null
                ? BatchParts.of(
                    batch, KeySplitter.split(batch.plainRecords(), batch.count(), count, keyless))
                : BatchParts.whole(batch, partition),
        next);
  }

  /** A batch that names another partition than that of its keys is not looked up. */
  private void splitByOriginals(
      Request request, CallContext call, Consumer<Decision<List<BatchParts.Part>>> next) {
    int count = request.topic().partitions().size();
    Integer named = request.partition();
    int keyless = named == null ? keyless(request, count) : named;
    check(
        request,
        call,
        batch -> Hashed.of(batch, named != null, keyless),
        checked -> {
          if (checked.isRefused()) {
            next.accept(Decision.refuse(checked.error()));
            return;
          }
          Hashed all = checked.value();
          if (named != null && (all.hashes().length == 0 || !all.isAllIn(named, count))) {
            next.accept(Decision.accept(BatchParts.whole(all.batch(), named)));
          } else {
            after(
                grown
                    .findOriginals(request.topic(), all.batch().ids(), all.hashes(), call)
                    .thenApply(done -> all),
                found -> splitAsFound(request, found, call, next),
                next);
          }
        });
  }

  private void splitAsFound(
      Request request,
      Hashed found,
      CallContext call,
      Consumer<Decision<List<BatchParts.Part>>> next) {
    int count = request.topic().partitions().size();
    Integer named = request.partition();
    if (named != null && found.isAllIn(named, count)) {
      next.accept(Decision.accept(BatchParts.whole(found.batch(), named)));
    } else {
      check(
          request,
          call,
          batch ->
              BatchParts.of(batch, KeySplitter.split(batch.plainRecords(), found.hashes(), count)),
          next);
    }
  }

  /** A lookup may end on a shard's thread, which must not scan a batch. */
  private <T> void after(
      CompletableFuture<T> lookup,
      Consumer<T> step,
      Consumer<Decision<List<BatchParts.Part>>> next) {
    Async.whenDone(
        lookup,
        lookup.isDone() ? step : found -> offShard(() -> step.accept(found)),
        error -> next.accept(Decision.refuse(error)));
  }

  private void offShard(Runnable step) {
    if (!broker.readPool().maybeRun(step)) {
      Async.schedule(broker, step, 0);
    }
  }

  private <T> void check(
      Request request,
      CallContext call,
      Function<ProducedBatch, T> step,
      Consumer<Decision<T>> next) {
    new BatchChecker<>(broker, request, step).run(leaders.budget(call.deadline()), next);
  }

  /**
   * The partition for records without key and id. A named producer's resend must reach the same
   * one, and a repeated ProduceAtomic must name the partitions of the first call in its answer.
   */
  private int keyless(Request request, int partitions) {
    byte[] name =
        request.claim().isNamed()
            ? request.claim().producerId().getBytes(StandardCharsets.UTF_8)
            : request.keylessKey().toByteArray();
    return name.length == 0
        ? broker.random(partitions)
        : Murmur2.partition(name, 0, name.length, partitions);
  }
}
