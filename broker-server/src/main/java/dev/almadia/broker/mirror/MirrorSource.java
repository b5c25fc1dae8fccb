// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.Topic;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A mirror's source, which it only reads. Any thread may call, and nothing blocks.
 *
 * <p>Every future ends in bounded time, and fails only with {@link MirrorErrors#ofSource}. If the
 * mirror names a cluster id, no answer comes from another cluster.
 */
public interface MirrorSource extends AutoCloseable {
  /** A source's identity, and its topics by name. Its internal topics are left out. */
  record Description(String clusterId, SortedMap<String, SourceTopic> topics) {}

  /** One partition of a fetch. */
  record Read(SourcePartition partition, long offset) {}

  /**
   * A topic's configs that can follow.
   *
   * @param differences what a person should know about the others
   */
  record Configs(Map<String, String> values, List<String> differences) {}

  /** What a source is. */
  enum Kind {
    KAFKA,
    ALMADIA
  }

  /** Fails with SOURCE_REFUSED for an Almadia cluster that is older than 0.6.0. */
  default CompletableFuture<Kind> kind() {
    return CompletableFuture.completedFuture(Kind.KAFKA);
  }

  /**
   * Calls a method that only reads, on a source of the kind ALMADIA. A refusal is the source's own
   * answer.
   */
  default <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    return CompletableFuture.failedFuture(
        MirrorErrors.ofSource(MirrorCode.SOURCE_REFUSED.note("the source is not Almadia")));
  }

  /**
   * Describes one unfinished gRPC transaction for each of these topics that has any. Only a source
   * of the kind ALMADIA shows them. Without the right, it fails with SOURCE_REFUSED.
   */
  default CompletableFuture<Map<String, String>> openTransactions(Collection<String> topics) {
    SourceLists lists = new SourceLists(this, Set.copyOf(topics));
    return kind()
        .thenCompose(kind ->
            kind == Kind.ALMADIA
                ? lists.openTransactions()
                : CompletableFuture.completedFuture(Map.of()));
  }

  /** Describes those of the named topics that exist; all topics for null. */
  CompletableFuture<Description> describe(@Nullable Collection<String> topics);

  /**
   * Fetches partitions of one leader, and answers in their order. The first batch may exceed the
   * limit.
   *
   * @param waitMs how long the source may wait for records. Only the fetcher waits, and others pass
   *     0
   */
  CompletableFuture<List<Fetched>> fetch(List<Read> reads, int bytesMax, int waitMs);

  /** The ranges of those partitions whose leaders answer. */
  CompletableFuture<Map<SourcePartition, SourceRange>> ranges(List<SourcePartition> partitions);

  /** The configs of those topics that the source lets the mirror see. */
  CompletableFuture<Map<String, Configs>> configs(List<String> topics);

  /** A topic with the settings and labels that these configs stand for. */
  Topic withConfigs(Topic topic, Configs configs, long batchBytesMax);

  /** The offsets of all groups in these topics. */
  CompletableFuture<SourceGroups> groups(Set<String> topics);

  /** The names of the share groups that the source lists. */
  default CompletableFuture<List<String>> shareGroups() {
    return CompletableFuture.completedFuture(List.of());
  }

  /** One share group, listed or not. A refusal that will last has the code QUEUES_NOT_COPIED. */
  default CompletableFuture<SourceQueues> shareGroup(String name) {
    return CompletableFuture.completedFuture(SourceQueues.ABSENT);
  }

  /** Asks one group's coordinator. A group that does not exist has an empty list of offsets. */
  default CompletableFuture<SourceGroups> group(String name, Set<String> topics) {
    return groups(topics);
  }

  /** What the source has that will not follow, or that differs from this broker's settings. */
  CompletableFuture<List<MirrorNote>> differences();

  /** Fails the calls that still run. */
  @Override
  void close();
}
