// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.StoreHistory;
import dev.almadia.v1.Tiering;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the store has of one history of a cluster. All restores, and reads without a broker, begin
 * here. Any thread; calls with a store block.
 *
 * <p>The histories of the catalogs have the first numbers. If a partition has forked on its own,
 * further numbers choose among its other timeline heads. For the catalog and the other partitions,
 * they mean the first history.
 */
public final class SavedCluster {
  private static final int NAMED_MAX = 10;

  /** The most unnamed folders that are checked, because each one costs a listing. */
  private static final int UNNAMED_MAX = 100;

  /** A restore reads at most this much of whole objects, because its caller waits. */
  private static final long WHOLE_BYTES_MAX = 256 << 20;

  private final AtomicLong wholeBytes = new AtomicLong();
  private final String field;
  private final ObjectKeys keys;
  private final List<History> histories;
  private final int number;
  private final History chosen;

  private SavedCluster(String field, ObjectKeys keys, List<History> histories, int number) {
    this.field = field;
    this.keys = keys;
    this.histories = histories;
    this.number = number;
    this.chosen = histories.get(number <= histories.size() ? number - 1 : 0);
  }

  /**
   * Reads the catalogs.
   *
   * @param field of the request that names the source, for errors
   * @param history its number; 0 means 1
   * @param ownLineage null unless that cluster itself asks
   */
  public static SavedCluster read(
      ObjectStore store,
      String field,
      String clusterId,
      int history,
      @Nullable Supplier<Lineage> ownLineage) {
    if (history < 0) {
      throw new BrokerException(
          Errors.invalid("history", String.valueOf(history), "must be 1 or more"));
    }
    if (!ObjectKeys.isClusterId(clusterId)) {
      throw unknown(store, field, clusterId);
    }
    ObjectKeys keys = new ObjectKeys(clusterId);
    return new SavedCluster(
        field, keys, History.all(store, keys, ownLineage), Math.max(1, history));
  }

  private static BrokerException unknown(ObjectStore store, String field, String clusterId) {
    List<String> known = Backups.clusters(store);
    return new BrokerException(
        Errors.invalid(
            field,
            clusterId,
            "the object store has no metadata backup of that cluster; it has "
                + (known.isEmpty() ? "no cluster at all" : String.join(", ", known))));
  }

  public String clusterId() {
    return keys.clusterId();
  }

  /** The number of the chosen history. */
  public int history() {
    return number;
  }

  /** The chosen history's newest readable catalog as it was written; empty if it has none. */
  public Catalog newestCatalog() {
    return chosen.catalog();
  }

  /** The newest readable catalog. The refusal says what can be read without one. */
  public Catalog catalog(ObjectStore store) {
    if (chosen.catalog().getTimeMs() != 0) {
      return ReplacedPartitions.resolve(store, keys, chosen.catalog());
    }
    List<Long> folders = Backups.folders(store, keys);
    if (folders.isEmpty() && chosen.head() == null) {
      throw unknown(store, field, clusterId());
    }
    throw new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "No metadata backup in "
                + keys.catalogs()
                + " can be read"
                + (histories.size() > 1
                    ? " for timeline " + number + " of " + histories.size()
                    : "")
                + ", so the names of the topics are unknown; "
                + (folders.isEmpty()
                    ? "that cluster has no folders of partitions either"
                    : "restore one, or " + byFolder(folders))));
  }

  private String byFolder(List<Long> folders) {
    return "name a partition's folder in place of a topic, as in "
        + clusterId()
        + "/@"
        + folders.get(0)
        + " (folders: "
        + folders.stream().limit(NAMED_MAX).map(String::valueOf).collect(Collectors.joining(", "))
        + (folders.size() > NAMED_MAX ? " and more)" : ")");
  }

  /**
   * Finds NAME, NAME@TOPIC_ID or @GROUP_ID. A name alone must be that of one topic, deleted or not.
   */
  public CatalogTopic topic(ObjectStore store, String name) {
    if (name.startsWith("@")) {
      return folder(store, name);
    }
    // The own cluster may have no catalog yet, and that is no damage: it saves the first one some
    // seconds after it has begun to use the store.
    boolean isNew = chosen.isOwn() && chosen.head() == null;
    List<CatalogTopic> found = named(isNew ? chosen.catalog() : catalog(store), name);
    if (found.isEmpty()) {
      throw Backups.notSaved(name, whyAbsent(store, name));
    }
    if (found.size() > 1) {
      throw new BrokerException(
          Errors.invalid(
              field,
              name,
              "several topics had that name; choose one of "
                  + found.stream()
                      .limit(NAMED_MAX)
                      .map(SavedCluster::described)
                      .collect(Collectors.joining(", "))));
    }
    return found.get(0);
  }

  private static List<CatalogTopic> named(Catalog catalog, String name) {
    return catalog.getTopicsList().stream()
        .filter(one -> name.equals(one.getTopic().getTopic()) || name.equals(fullName(one)))
        .toList();
  }

  private static String fullName(CatalogTopic topic) {
    return topic.getTopic().getTopic() + "@" + topic.getTopic().getTopicId();
  }

  private static String described(CatalogTopic topic) {
    return fullName(topic)
        + (topic.getDeletedMs() == 0
            ? ""
            : " (deleted " + Instant.ofEpochMilli(topic.getDeletedMs()) + ")");
  }

  private String whyAbsent(ObjectStore store, String name) {
    for (int index = 0; index < histories.size(); index++) {
      if (!named(histories.get(index).catalog(), name).isEmpty()) {
        return "it is not in timeline " + number + "; choose timeline " + (index + 1);
      }
    }
    List<String> problems = problems(store);
    return problems.isEmpty()
        ? "no metadata backup names it: check the name. A new topic is saved within a minute,"
            + " and a deleted one stays for object-keep-deleted-ms"
        : String.join("; ", problems);
  }

  /** Describes a folder as a topic. Its settings are unknown, so its retention is unlimited. */
  private CatalogTopic folder(ObjectStore store, String name) {
    List<Long> folders = Backups.folders(store, keys);
    Long raftGroupId = Longs.tryParse(name.substring(1));
    if (raftGroupId == null || !folders.contains(raftGroupId)) {
      throw folders.isEmpty() && chosen.head() == null
          ? unknown(store, field, clusterId())
          : new BrokerException(
              Errors.invalid(
                  field,
                  name,
                  "that cluster has no such folder"
                      + (folders.isEmpty() ? "" : "; " + byFolder(folders))));
    }
    CatalogTopic.Builder topic = CatalogTopic.newBuilder().addGroupIds(raftGroupId);
    topic
        .getTopicBuilder()
        .setTopic(name)
        .setPartitions(1)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setRetentionTimeMs(TopicConfigs.UNLIMITED);
    return topic.build();
  }

  /** What the catalog may lack, each as a sentence. */
  public List<String> problems(ObjectStore store) {
    List<String> problems = new ArrayList<>();
    TimelineHead<Catalog> head = chosen.head();
    if (head != null && head.isNewestLost()) {
      problems.add(
          "the newest metadata backup "
              + head.newest().key()
              + " cannot be read, so topics, partitions, settings and offsets may be lacking that are newer than "
              + Instant.ofEpochMilli(chosen.catalog().getTimeMs()));
    }
    List<Long> unnamed = newerFolders(store);
    if (!unnamed.isEmpty()) {
      problems.add("some partitions are newer than the metadata backup; " + byFolder(unnamed));
    }
    return problems;
  }

  /** The problems that concern one topic: a lost catalog may have given it more partitions. */
  public List<String> problems(ObjectStore store, CatalogTopic topic) {
    TimelineHead<Catalog> head = chosen.head();
    boolean isInCatalog = topic.getTopic().getTopicId() != 0;
    return isInCatalog && head != null && head.isNewestLost() && !newerFolders(store).isEmpty()
        ? problems(store)
        : List.of();
  }

  /** The folders that no catalog names, and that were written to after the newest readable one. */
  private List<Long> newerFolders(ObjectStore store) {
    Set<Long> named =
        histories.stream()
            .flatMap(history -> history.catalog().getTopicsList().stream())
            .flatMap(topic -> topic.getGroupIdsList().stream())
            .collect(Collectors.toSet());
    TimelineHead<Catalog> head = chosen.head();
    TimelineHead.Intact<Catalog> intact = head == null ? null : head.intact();
    long savedMs = intact == null ? 0 : intact.document().writtenMs();
    return Lists.reverse(Backups.folders(store, keys)).stream()
        .filter(id -> !named.contains(id))
        .limit(UNNAMED_MAX)
        .filter(
            id -> store.list(keys.folder(id)).stream().anyMatch(one -> one.writtenMs() >= savedMs))
        .sorted()
        .toList();
  }

  /** Chooses a partition's manifest or rebuilds its list, and checks the sizes of its objects. */
  public SavedPartition partition(ObjectStore store, long raftGroupId) {
    return new PartitionFolder(
            store, keys, raftGroupId, bytes -> wholeBytes.addAndGet(bytes) <= WHOLE_BYTES_MAX)
        .read(histories, number);
  }

  /** The same for a partition of a catalog's topic. */
  public SavedPartition partition(ObjectStore store, CatalogTopic topic, int partition) {
    SavedPartition saved = partition(store, topic.getGroupIds(partition));
    TopicTiering.Source source = TopicTiering.sourceOf(topic.getTopic().getConfig(), partition);
    return source == null || !saved.manifest().key().isEmpty()
        ? saved
        : saved.withDoubt(
            "may lack records: it was itself restored and has no manifest, so read "
                + Pins.clusterOf(source.clusterId())
                + "/@"
                + source.raftGroupId()
                + " too");
  }

  /** Joins the histories that partitions or topics have found with those of the catalogs. */
  public List<StoreHistory> histories(Stream<List<StoreHistory>> found) {
    Map<Integer, Long> writes = new TreeMap<>();
    for (int index = 0; index < histories.size(); index++) {
      writes.put(index + 1, histories.get(index).lastWriteMs());
    }
    found
        .flatMap(List::stream)
        .forEach(one -> writes.merge(one.getNumber(), one.getLastWriteMs(), Math::max));
    return writes.entrySet().stream()
        .map(one ->
            StoreHistory.newBuilder()
                .setNumber(one.getKey())
                .setLastWriteMs(one.getValue())
                .build())
        .toList();
  }

  /** Refuses a number beyond the histories that were found. */
  public void checkHistory(List<StoreHistory> found) {
    if (number > found.size()) {
      throw new BrokerException(
          Errors.invalid(
              "history",
              String.valueOf(number),
              "the object store has only "
                  + (found.size() == 1 ? "one timeline" : found.size() + " timelines")
                  + " of it"));
    }
  }
}
