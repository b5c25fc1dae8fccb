// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.EpochGrowthCounts;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.producer.SequenceCuts;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.PartitionToSeal;
import dev.almadia.internal.v1.SealedPartition;
import dev.almadia.v1.PartitionSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Finds out where the original of a resend went before a topic grew. The answers of sealed
 * partitions are final, so they are cached. Any thread; nothing blocks.
 */
public final class GrownTopics {
  /** Entries of each cache. A miss costs one call to each leading broker. */
  private static final int CACHED_MAX = 10_000;

  /** A partition that is restored in place has lost its seals, and must be asked again. */
  private record Growth(long topicId, int number, List<PartitionSource> restored) {
    Growth(TopicImage topic) {
      this(
          topic.topicId(),
          topic.growthCount(),
          topic.config().getRestoredFrom().getPartitionsList());
    }
  }

  private record Instance(Growth growthCount, String producerId, long epoch) {}

  /**
   * A producer's past.
   *
   * @param maybeEvicted a partition may have forgotten the producer, so the cuts may be too low
   */
  private record Past(SequenceCuts cuts, boolean maybeEvicted) {}

  /**
   * The records of a batch whose originals are looked for.
   *
   * @param hashes of all records; that of a duplicate is replaced by its original's partition
   * @param offsets of all records; that of a duplicate is replaced by its original's offset
   */
  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  record Search(RecordIds ids, int[] hashes, long[] offsets) {
    /** A search that has found nothing yet: all offsets are -1. */
    static Search of(RecordIds ids, int[] hashes) {
      long[] offsets = new long[hashes.length];
      Arrays.fill(offsets, -1);
      return new Search(ids, hashes, offsets);
    }
  }

  private final SealCalls seals;
  private final OpenProducerHandler openings;
  private final Map<Instance, Past> producers = new ConcurrentHashMap<>();

  /** The sealed partitions that hold no record ids from before their seal any more. */
  private final Map<Growth, Set<Integer>> withoutOlderIds = new ConcurrentHashMap<>();

  public GrownTopics(SealCalls seals, OpenProducerHandler openings) {
    this.seals = seals;
    this.openings = openings;
  }

  /** Completes when the partition knows the epoch that the producer had before it was added. */
  CompletableFuture<?> introduce(
      TopicImage topic, ProducerClaim claim, int partition, CallContext call) {
    return partition < topic.partitionsAt(EpochGrowthCounts.opening(claim.epoch()))
        ? CompletableFuture.completedFuture(null)
        : pastOf(topic, claim, call);
  }

  /** The producer's cuts. All brokers get the same ones. */
  CompletableFuture<SequenceCuts> cutsOf(TopicImage topic, ProducerClaim claim, CallContext call) {
    return pastOf(topic, claim, call)
        .thenApply(past -> {
          if (past.maybeEvicted()) {
            throw new BrokerException(ProducerErrors.evicted(claim, topic.name()));
          }
          return past.cuts();
        });
  }

  private CompletableFuture<Past> pastOf(TopicImage topic, ProducerClaim claim, CallContext call) {
    Instance instance = new Instance(new Growth(topic), claim.producerId(), claim.epoch());
    Past cached = producers.get(instance);
    if (cached != null) {
      return CompletableFuture.completedFuture(cached);
    }
    return seals
        .askProducer(
            topic,
            claim.producerId(),
            IntStream.range(0, olderPartitions(topic)).boxed().toList(),
            call)
        .thenCompose(reports ->
            inheritEpoch(topic, claim.producerId(), reports, call)
                .thenApply(done -> cache(producers, instance, merge(topic, reports))));
  }

  private static Past merge(TopicImage topic, List<SealedPartition> reports) {
    List<Long> last =
        IntStream.range(0, topic.growthCount())
            .mapToObj(growth ->
                reports.stream()
                    .limit(topic.partitionsAt(growth))
                    .mapToLong(report -> report.getLastSequences(growth))
                    .max()
                    .orElse(0))
            .toList();
    return new Past(
        new SequenceCuts(last), reports.stream().anyMatch(SealedPartition::getMaybeEvicted));
  }

  /**
   * Added partitions take the epoch that has reached all original ones, so a fenced instance stays
   * fenced.
   */
  private CompletableFuture<?> inheritEpoch(
      TopicImage topic, String producerId, List<SealedPartition> reports, CallContext call) {
    SealedPartition lowest =
        reports.stream()
            .limit(topic.partitionsAt(0))
            .filter(report -> !report.getMaybeEvicted())
            .min(Comparator.comparingLong(SealedPartition::getEpoch))
            .orElse(SealedPartition.getDefaultInstance());
    return lowest.getEpoch() == 0
        ? CompletableFuture.completedFuture(null)
        : openings.inherit(
            topic,
            new ProducerEpochEntry(producerId, lowest.getEpoch(), lowest.getSession()),
            call);
  }

  /** Whether a partition may remember record ids from before the last growth. */
  boolean mayHoldOlderIds(TopicImage topic) {
    return withoutOlderIds.getOrDefault(new Growth(topic), Set.of()).size()
        < olderPartitions(topic);
  }

  /** Looks for record ids in the partitions that their records belonged to before each growth. */
  CompletableFuture<?> findOriginals(TopicImage topic, Search search, CallContext call) {
    CompletableFuture<?> done = CompletableFuture.completedFuture(null);
    // Oldest first: a found partition is below all later counts, so its record moves no more.
    for (TopicImage.Growth growth : topic.growths()) {
      done =
          done.thenCompose(previous -> findAmong(topic, growth.partitionsBefore(), search, call));
    }
    return done;
  }

  private CompletableFuture<Void> findAmong(
      TopicImage topic, int count, Search search, CallContext call) {
    RecordIds ids = search.ids();
    int[] hashes = search.hashes();
    Set<Integer> cleared = cache(withoutOlderIds, new Growth(topic), ConcurrentHashMap.newKeySet());
    Map<Integer, List<Integer>> moved = new TreeMap<>();
    for (int id = 0; id < ids.size(); id++) {
      int hash = hashes[ids.position(id)];
      int before = hash % count;
      if (before != hash % topic.partitions().size() && !cleared.contains(before)) {
        moved.computeIfAbsent(before, _ -> new ArrayList<>()).add(id);
      }
    }
    return ask(topic, moved, search, call)
        .thenAccept(reports -> {
          Iterator<SealedPartition> next = reports.iterator();
          for (int partition : moved.keySet()) {
            SealedPartition report = next.next();
            if (!report.getHoldsOlderIds()) {
              cleared.add(partition);
            }
          }
        });
  }

  /**
   * Looks for the ids of numbered parts in all other partitions that their keys have had. Sequences
   * from before a growth go to a key's former partition, while another writer may have stored the
   * id in its present one.
   */
  CompletableFuture<?> findOutside(
      TopicImage topic, Search search, List<BatchParts.Part> parts, CallContext call) {
    int[] targets = new int[search.hashes().length];
    for (BatchParts.Part part : parts) {
      for (int i = 0; i < part.batch().count(); i++) {
        targets[part.indexOf(i)] = part.partition();
      }
    }
    return findOriginals(topic, search, call)
        .thenCompose(done -> {
          Map<Integer, List<Integer>> late = new TreeMap<>();
          for (int id = 0; id < search.ids().size(); id++) {
            int record = search.ids().position(id);
            int present = search.hashes()[record] % topic.partitions().size();
            if (search.offsets()[record] < 0 && present != targets[record]) {
              late.computeIfAbsent(present, _ -> new ArrayList<>()).add(id);
            }
          }
          return ask(topic, late, search, call);
        });
  }

  /**
   * Asks each partition for some of the ids, notes those that it knows, and returns the reports.
   */
  private CompletableFuture<List<SealedPartition>> ask(
      TopicImage topic,
      Map<Integer, List<Integer>> idsByPartition,
      Search search,
      CallContext call) {
    RecordIds ids = search.ids();
    List<PartitionToSeal> asked = new ArrayList<>();
    idsByPartition.forEach((partition, its) -> {
      PartitionToSeal.Builder one = PartitionToSeal.newBuilder().setPartition(partition);
      its.forEach(id -> one.addDigests(ids.high(id)).addDigests(ids.low(id)));
      asked.add(one.build());
    });
    return seals
        .seal(topic, "", asked, call)
        .thenApply(reports -> {
          Iterator<SealedPartition> next = reports.iterator();
          idsByPartition.forEach((partition, its) -> {
            SealedPartition report = next.next();
            for (int i = 0; i < report.getKnownIdsCount(); i++) {
              int record = ids.position(its.get(report.getKnownIds(i)));
              search.hashes()[record] = partition;
              search.offsets()[record] =
                  i < report.getKnownOffsetsCount() ? report.getKnownOffsets(i) : -1;
            }
          });
          return reports;
        });
  }

  private static int olderPartitions(TopicImage topic) {
    return topic.partitionsAt(topic.growthCount() - 1);
  }

  /** Returns the cached value, which is the given one if there was none. */
  private static <K, V> V cache(Map<K, V> cache, K key, V value) {
    if (cache.size() >= CACHED_MAX) {
      cache.clear();
    }
    return cache.computeIfAbsent(key, _ -> value);
  }
}
