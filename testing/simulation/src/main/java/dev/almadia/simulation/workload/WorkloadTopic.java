// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.v1.Record;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The topic of a workload's clients. They have it to themselves, or share it with the clients of
 * other workloads.
 */
public final class WorkloadTopic {
  /** The id of a cluster's first schema, which the records of shared topics name. */
  public static final int SCHEMA_ID = 1;

  /** Many clients share a topic, so each makes fewer calls. */
  private static final int SLOWDOWN = 5;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final String name;
  private final @Nullable Set<Trait> drawn;
  private final Set<Trait> seen = EnumSet.noneOf(Trait.class);
  private boolean isResting;

  private WorkloadTopic(
      ClientWorld world, SimCluster cluster, String name, @Nullable Set<Trait> drawn) {
    this.world = world;
    this.cluster = cluster;
    this.name = name;
    this.drawn = drawn;
  }

  public static WorkloadTopic own(ClientWorld world, SimCluster cluster, String name) {
    return new WorkloadTopic(world, cluster, name, null);
  }

  public static WorkloadTopic shared(
      ClientWorld world, SimCluster cluster, String name, Set<Trait> drawn) {
    return new WorkloadTopic(world, cluster, name, drawn);
  }

  public ClientWorld world() {
    return world;
  }

  public SimCluster cluster() {
    return cluster;
  }

  public String name() {
    return name;
  }

  public boolean isShared() {
    return drawn != null;
  }

  /** Keeps the names and values of this topic's clients apart from those of other topics. */
  public String prefix() {
    return isShared() ? name + "." : "";
  }

  /** The topic must exist. */
  public TopicImage image() {
    return Objects.requireNonNull(cluster.image().topic(name));
  }

  public SegmentLedger log(int partition) {
    return cluster
        .world()
        .invariants()
        .segments()
        .of(image().partitions().get(partition).raftGroupId());
  }

  public List<SegmentLedger> logs() {
    return IntStream.range(0, image().partitions().size()).mapToObj(this::log).toList();
  }

  /** Whether clients may use a feature here. */
  public boolean allows(Trait trait) {
    return drawn == null || drawn.contains(trait);
  }

  /** Notes that a feature had an effect here. */
  public void noteIf(boolean hadEffect, Trait trait) {
    if (hadEffect) {
      seen.add(trait);
    }
  }

  public List<Trait> seen() {
    return List.copyOf(seen);
  }

  /** A client's pause, from the one that it makes on a topic of its own. */
  public long pauseMillis(long aloneMillis) {
    return isShared() && !world.isStopping() ? SLOWDOWN * aloneMillis : aloneMillis;
  }

  /** The clients hold their calls back while they rest, so that the partitions fall asleep. */
  public void rest(boolean rests) {
    isResting = rests;
  }

  public boolean isResting() {
    return isResting && !world.isStopping();
  }

  public Caller newCaller() {
    Caller caller = world.newCaller();
    caller.holdWhile(this::isResting);
    return caller;
  }

  /** Names the schema in a header, so that the record passes the check of a shared topic. */
  public Record.Builder withSchema(Record.Builder record) {
    if (isShared()) {
      record
          .addHeadersBuilder()
          .setKey("__value_schema_id")
          .setValue(ByteString.copyFrom(ByteBuffer.allocate(5).putInt(1, SCHEMA_ID)));
    }
    return record;
  }
}
