// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.record.KeySplitter;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.Murmur2;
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
          && (claim.isNamed() || !TopicDedup.isSwitchedOff(topic));
    }

    /** Whether its record ids may be duplicates of those in other partitions. */
    boolean seeksOriginals(CallContext call) {
      return !isStaged
          && !expectsOffset
          && call.hop() != Hop.FORWARDED
          && !TopicDedup.isSwitchedOff(topic);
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

    /** Whether it has ids, and names no other partition than that of its keys. */
    boolean hasIdsPlacedByKey(@Nullable Integer named, int partitions) {
      return batch.ids().size() > 0 && (named == null || isAllIn(named, partitions));
    }
  }

  private record Split(Hashed all, List<BatchParts.Part> parts) {}

  private final Leaders leaders;
  private final BrokerContext broker;
  private final GrownTopics grown;
  private final CheckedTopics checkedTopics;

  public BatchRouter(Leaders leaders, GrownTopics grown, CheckedTopics checkedTopics) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.grown = grown;
    this.checkedTopics = checkedTopics;
  }

  /** Passes the parts on, ascending by partition: once, on any thread. */
  void route(Request request, CallContext call, Consumer<Decision<List<BatchParts.Part>>> next) {
    if (!CheckedTopics.applies(request.topic(), call)) {
      routeWithoutSchemas(request, call, next);
      return;
    }
    routeWithoutSchemas(
        request,
        call,
        parts ->
            Async.whenDone(
                Async.ifAccepted(parts, sound -> checkedTopics.check(request, sound, call)),
                ok -> next.accept(parts),
                error -> next.accept(Decision.refuse(error))));
  }

  /** As {@link #route}, whatever the topic says about schemas. */
  void routeWithoutSchemas(
      Request request, CallContext call, Consumer<Decision<List<BatchParts.Part>>> next) {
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
          grown.introduce(topic, claim, partition, call).thenApply(done -> partition),
          named ->
              splitNumbered(request, call, batch -> BatchParts.whole(batch, named), false, next),
          next);
    } else if (claim.isNamed()) {
      after(
          grown.cutsOf(topic, claim, call),
          cuts ->
              splitNumbered(
                  request,
                  call,
                  batch -> BatchParts.acrossCuts(batch, topic, claim, cuts),
                  cuts.growthCountOf(claim.firstSequence()) < topic.growthCount(),
                  next),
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
    check(request, call, batch -> partsOf(batch, partition, count, keyless), next);
  }

  private static List<BatchParts.Part> partsOf(
      ProducedBatch batch, @Nullable Integer named, int count, int keyless) {
    return named == null
        ? BatchParts.of(
            batch, KeySplitter.split(batch.plainRecords(), batch.count(), count, keyless))
        : BatchParts.whole(batch, named);
  }

  /**
   * Splits a batch with sequences on a topic that has grown. Its ids must not choose the
   * partitions: they expire, and a resend would then go elsewhere. So a duplicate stays in its
   * part, and is marked.
   *
   * @param isLate whether it has sequences that are routed as before the last growth
   */
  private void splitNumbered(
      Request request,
      CallContext call,
      Function<ProducedBatch, List<BatchParts.Part>> split,
      boolean isLate,
      Consumer<Decision<List<BatchParts.Part>>> next) {
    TopicImage topic = request.topic();
    if (!request.seeksOriginals(call) || !(isLate || grown.mayHoldOlderIds(topic))) {
      check(request, call, split, next);
      return;
    }
    Integer named = request.partition();
    check(
        request,
        call,
        batch -> new Split(Hashed.of(batch, true, named == null ? 0 : named), split.apply(batch)),
        checked -> {
          if (checked.isRefused()
              || !checked.value().all().hasIdsPlacedByKey(named, topic.partitions().size())) {
            next.accept(checked.map(Split::parts));
            return;
          }
          Hashed all = checked.value().all();
          var search = GrownTopics.Search.of(all.batch().ids(), all.hashes());
          after(
              grown
                  .findOutside(topic, search, checked.value().parts(), call)
                  .thenApply(done -> checked.value().parts()),
              parts ->
                  next.accept(
                      Decision.accept(
                          parts.stream()
                              .map(part -> OutsideOriginals.mark(part, search))
                              .toList())),
              next);
        });
  }

  /** A batch is looked up only if it has ids, and names no other partition than its keys'. */
  private void splitByOriginals(
      Request request, CallContext call, Consumer<Decision<List<BatchParts.Part>>> next) {
    int count = request.topic().partitions().size();
    Integer named = request.partition();
    int keyless = named == null ? keyless(request, count) : named;
    check(
        request,
        call,
        batch ->
            batch.ids().size() == 0
                ? new Split(Hashed.of(batch, true, keyless), partsOf(batch, named, count, keyless))
                : new Split(Hashed.of(batch, named != null, keyless), List.of()),
        checked -> {
          if (checked.isRefused() || !checked.value().parts().isEmpty()) {
            next.accept(checked.map(Split::parts));
            return;
          }
          Hashed all = checked.value().all();
          if (named != null && !all.isAllIn(named, count)) {
            next.accept(Decision.accept(BatchParts.whole(all.batch(), named)));
          } else {
            after(
                grown
                    .findOriginals(
                        request.topic(),
                        GrownTopics.Search.of(all.batch().ids(), all.hashes()),
                        call)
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
    Function<ProducedBatch, Decision<T>> ifObeyed =
        batch ->
            batch.ids().size() > 0 && TopicDedup.refusesIds(request.topic(), broker.image())
                ? Decision.refuse(TopicDedup.idsOff(request.topic(), batch.ids().position(0)))
                : Decision.accept(step.apply(batch));
    new BatchChecker<>(() -> broker.readPool().of(call.caller()), request, ifObeyed)
        .run(leaders.budget(call.deadline()), checked -> next.accept(checked.then(done -> done)));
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
