// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Steps that the admin handlers share. */
public final class AdminRequests {
  /** An event loop runs queued tasks for up to a second before it polls its sockets again. */
  private static final int PARTS_PER_TURN = 16;

  private AdminRequests() {}

  /**
   * Runs the parts of a request one after the other, so a large request has one call under way.
   * Each part fails alone. The loop's other connections are served in between.
   */
  public static <P, R> CompletableFuture<List<R>> eachPart(
      RequestContext context,
      Collection<P> parts,
      Function<P, CompletableFuture<R>> run,
      BiFunction<P, ApiError, R> refuse) {
    List<R> results = new ArrayList<>();
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    Executor afterPoll =
        task -> {
          var _ = context.executor().schedule(task, 0, TimeUnit.MILLISECONDS);
        };
    int count = 0;
    for (P part : parts) {
      Executor executor = ++count % PARTS_PER_TURN == 0 ? afterPoll : context.executor();
      last =
          last.thenComposeAsync(previous -> run.apply(part), executor)
              .handle((result, thrown) ->
                  results.add(thrown == null ? result : refuse.apply(part, errorOf(thrown))));
    }
    return last.thenApply(done -> results);
  }

  /** Admin clients retry at another broker after NOT_CONTROLLER. */
  private static ApiError errorOf(Throwable thrown) {
    ApiError error = KafkaErrors.of(thrown);
    if (error.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
      return new ApiError(Errors.NOT_CONTROLLER, error.message());
    }
    BrokerError cause = Statuses.errorOf(thrown);
    return switch (cause == null ? "" : cause.metadata().getOrDefault("field", "")) {
      case "topic.partitions" -> new ApiError(Errors.INVALID_PARTITIONS, error.message());
      case "topic.labels", "dead_letter_topic" ->
          new ApiError(Errors.INVALID_CONFIG, error.message());
      case "assignments" -> new ApiError(Errors.INVALID_REPLICA_ASSIGNMENT, error.message());
      default -> error;
    };
  }

  /**
   * The keys that more than one part has. Keys must be comparable, because a hash set is otherwise
   * quadratic for equal hash codes.
   */
  public static <P, K extends Comparable<K>> Set<K> duplicates(
      Collection<P> parts, Function<P, K> keyOf) {
    Set<K> seen = new HashSet<>();
    return parts.stream().map(keyOf).filter(key -> !seen.add(key)).collect(Collectors.toSet());
  }

  /** The first part of each key. */
  static <P, K extends Comparable<K>> List<P> distinct(Collection<P> parts, Function<P, K> keyOf) {
    Set<K> seen = new HashSet<>();
    return parts.stream().filter(part -> seen.add(keyOf.apply(part))).toList();
  }

  static void requireAccess(RequestContext context, Permission permission, String topic) {
    if (!context.allows(permission, topic)) {
      throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
    }
  }

  public static void requireClusterAccess(RequestContext context, Permission permission) {
    if (!context.allows(permission, "")) {
      throw Errors.CLUSTER_AUTHORIZATION_FAILED.exception();
    }
  }

  static PartitionOfTopic requirePartition(MetadataImage image, TopicPartition name) {
    TopicImage topic = TopicNames.isInternal(name.topic()) ? null : image.topic(name.topic());
    if (topic == null || name.partition() < 0 || name.partition() >= topic.partitions().size()) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    return new PartitionOfTopic(topic, topic.partitions().get(name.partition()));
  }

  static void requireValidName(String topic) {
    Decision<?> check = TopicNames.check("topic", topic);
    if (check.isRefused()) {
      throw new InvalidTopicException(check.error().message());
    }
  }
}
