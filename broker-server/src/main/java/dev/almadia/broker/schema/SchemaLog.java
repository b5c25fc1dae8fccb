// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.schema.core.Change;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.transport.grpc.CallContext;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Follows the topic {@code .schemas} into memory, and appends changes to it. Nothing runs until the
 * metadata has that topic. Any thread.
 */
public final class SchemaLog implements MetadataListener, AutoCloseable {
  private final SchemaPartition partition;
  private final SchemaFollower follower;
  private final SchemaWriter writer;
  private final long bytesMax;

  /** The limit is the setting {@code schema-memory-bytes}. */
  public SchemaLog(Leaders leaders, ControlParts parts, long bytesMax) {
    this.partition = new SchemaPartition(leaders, parts);
    this.follower = new SchemaFollower(leaders.broker(), partition);
    this.writer = new SchemaWriter(leaders.broker(), partition, follower);
    this.bytesMax = bytesMax;
    MeterRegistry meters = leaders.broker().meters();
    Metric.SCHEMAS.read(meters, follower, one -> totalsOf(one).schemas());
    Metric.SCHEMA_SUBJECTS.read(meters, follower, one -> totalsOf(one).subjects());
    Metric.SCHEMA_BYTES.read(meters, follower, one -> (double) totalsOf(one).bytes());
    Metric.SCHEMA_LIMIT_BYTES.read(meters, follower, one -> (double) bytesMax);
  }

  private static Registry.Totals totalsOf(SchemaFollower follower) {
    return Objects.requireNonNullElse(follower.known(), LogState.NO_TOPIC).registry().totals();
  }

  /**
   * The newest state that this broker has, which may be stale. It is empty while the broker knows
   * no such topic. Null until it has reached the end once, and while it has to start over.
   */
  public @Nullable Registry known() {
    LogState known = follower.known();
    return known == null ? null : known.registry();
  }

  /**
   * A state with every change that was acknowledged before this call. It is empty if the cluster
   * provably has no such topic. Concurrent calls share their requests.
   *
   * @return fails with a retryable error within seconds, and before the deadline; with
   *     DATA_CORRUPTION if this version cannot read the topic
   */
  public CompletableFuture<Registry> current(@Nullable Deadline deadline) {
    return follower.current(deadline).thenApply(LogState::registry);
  }

  /** As {@link #current}, with the place in the log. */
  CompletableFuture<LogState> currentState(@Nullable Deadline deadline) {
    return follower.current(deadline);
  }

  /** As {@link #known}, with the place in the log. */
  public @Nullable LogState knownState() {
    return follower.known();
  }

  /**
   * Decides on the current state, and appends the records directly after that state. If another
   * change came first, it decides again. The first change with records creates the topic, or fails
   * below feature level 3. This broker's changes take turns, and a bounded number of them wait.
   *
   * @return the result, when the records are committed and {@link #known} has them. It fails with
   *     OUTCOME_UNKNOWN if they may have been applied
   */
  public <T> CompletableFuture<T> change(
      Function<Registry, CompletableFuture<Change<T>>> decide, @Nullable Deadline deadline) {
    return writer.change(Caller.SYSTEM.principal(), Context.ROOT, decide, deadline);
  }

  /** Makes a client's change. Principals take turns. */
  <T> CompletableFuture<T> change(
      CallContext call, Function<Registry, CompletableFuture<Change<T>>> decide) {
    return writer.change(call.caller().principal(), call.context(), decide, call.deadline());
  }

  /** The setting {@code schema-memory-bytes}. */
  public long bytesMax() {
    return bytesMax;
  }

  /** The service for the internal port. */
  public ServerServiceDefinition forBrokers() {
    return partition.forBrokers();
  }

  @Override
  public void imageChanged(ImageDiff diff) {
    if (SchemaPartition.raftGroupOf(diff.after()) != 0) {
      follower.startWatching();
    }
  }

  @Override
  public void close() {
    follower.close();
  }
}
