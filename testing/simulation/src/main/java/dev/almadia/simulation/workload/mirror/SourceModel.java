// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.TopicConfig;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The source cluster: its topics and groups, and what happens to them. */
final class SourceModel {
  /** A group that runs only on the source. */
  static final String STAYS = "m-stays";

  /** A group that may also commit on the copy. */
  static final String MOVES = "m-moves";

  /** A group that the source deletes now and then. */
  static final String LEAVES = "m-leaves";

  /** A queue group or share group. Its commit is its oldest unfinished job. */
  static final String JOBS = "m-jobs";

  /** The consumer groups. */
  static final List<String> GROUPS = List.of(STAYS, MOVES, LEAVES);

  private static final int PARTITIONS_MAX = 3;
  private static final int LARGE_BYTES = 64 << 10;

  final MirrorSource.Kind kind;
  final SourceClock clock;
  final SourceRegistry registry = new SourceRegistry();
  private final SimRandom random;

  /** The present topics, by name. */
  final SortedMap<String, ModelTopic> topics = new TreeMap<>();

  private final Map<String, ModelTopic> topicsById = new HashMap<>();

  /** The topics whose clients have stopped. */
  final Set<String> quiet = new HashSet<>();

  /** Whether it truncates logs, and creates topics again. */
  boolean losesRecords;

  /** Whether it has a queue, and as Almadia also schemas. */
  boolean hasJobsAndSchemas;

  /** Its whole site is down. */
  boolean isLost;

  private int downSteps;

  /** Each outage breaks all connections. */
  int outages;

  SourceModel(Caller caller, MirrorSource.Kind kind) {
    this.kind = kind;
    random = caller.random().split("source");
    clock = new SourceClock(caller.process());
  }

  /** Creates a topic with some records. Without compression, they exceed its limit on bytes. */
  void add(String name, TopicConfig config) {
    ModelTopic topic = create(name, config);
    SourceLog log = grow(topic);
    // A mirror joins batches into entries of up to half the limit, and only whole ones are trimmed.
    for (long left = config.getRetentionBytes() * 3 / 2; left > 0; left -= LARGE_BYTES) {
      log.writeLarge(LARGE_BYTES);
    }
    for (int steps = random.below(20); steps > 0; steps--) {
      changeLog(topic);
    }
  }

  /** Creates a topic without partitions, in place of any other of its name. */
  ModelTopic create(String name, TopicConfig config) {
    ModelTopic topic = new ModelTopic("id-" + topicsById.size(), config, clock.nowMs());
    topics.put(name, topic);
    topicsById.put(topic.id, topic);
    return topic;
  }

  SourceLog grow(ModelTopic topic) {
    SourceLog log = new SourceLog(random, clock);
    topic.logs.add(log);
    topic.changedMs = clock.nowMs();
    return log;
  }

  List<String> names() {
    return List.copyOf(topics.keySet());
  }

  ModelTopic topic(String name) {
    return Objects.requireNonNull(topics.get(name));
  }

  ModelTopic topicOfId(String id) {
    return Objects.requireNonNull(topicsById.get(id));
  }

  boolean isDown() {
    return isLost || downSteps > 0;
  }

  /** Makes one change. The source's own clients go on while the mirror cannot reach it. */
  void step() {
    downSteps--;
    if (random.chance(0.003)) {
      downSteps = random.between(0, 50);
      outages++;
    }
    String name = random.pick(names());
    if (quiet.contains(name)) {
      return;
    }
    ModelTopic topic = topic(name);
    if (losesRecords && random.chance(0.002)) {
      grow(create(name, topic.config));
    } else if (losesRecords && !topic.isCompacted() && random.chance(0.015)) {
      SourceLog log = random.pick(topic.logs);
      log.truncate();
      IntStream.range(0, random.below(12)).forEach(_ -> log.write());
    } else if (topic.logs.size() < PARTITIONS_MAX && random.chance(0.01)) {
      grow(topic);
    } else if (random.chance(0.01)) {
      topic.config =
          topic.config.toBuilder().setMaxBatchBytes(topic.config.getMaxBatchBytes() - 1).build();
      topic.changedMs = clock.nowMs();
    } else if (random.chance(0.01)) {
      topics.values().forEach(one -> commit(one, LEAVES, null));
    } else if (hasJobsAndSchemas && kind == MirrorSource.Kind.ALMADIA && random.chance(0.03)) {
      registry.register(name, clock.nowMs());
    } else if (hasJobsAndSchemas && random.chance(0.05)) {
      commit(topic, JOBS, random.chance(0.2) ? null : topic.logs.get(0).range().stableEnd());
    } else {
      changeLog(topic);
    }
  }

  private void changeLog(ModelTopic topic) {
    SourceLog log = random.pick(topic.logs);
    log.write();
    if (topic.isCompacted() && random.chance(0.4)) {
      log.compact();
    }
    // A trim would take the large records, which come first.
    if (topic.config.getRetentionBytes() < 0 && random.chance(0.02)) {
      log.trim();
    }
    if (random.chance(0.03)) {
      log.epoch++;
    }
    long end = topic.logs.get(0).end();
    if (random.chance(0.5)) {
      commit(topic, MOVES, end);
      commit(
          topic,
          STAYS,
          topic.config.getRetentionGroup().isEmpty() ? end : Math.min(end, topic.heldFrom + 1));
    }
    if (random.chance(0.03)) {
      commit(topic, LEAVES, end);
    }
  }

  /** Null deletes the group's offset. */
  void commit(ModelTopic topic, String group, @Nullable Long offset) {
    topic.commits.put(group, new ModelTopic.Commit(offset, clock.nowMs()));
    if (offset != null && group.equals(STAYS)) {
      topic.heldFrom = Math.max(topic.heldFrom, offset);
    }
  }

  /** Ends the outage and all transactions. */
  void heal() {
    isLost = false;
    downSteps = 0;
    for (ModelTopic topic : topics.values()) {
      topic.hasStaged = false;
      topic.logs.forEach(SourceLog::decideAll);
    }
  }
}
