// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.primitives.Longs;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the clusters, folders and manifests in a store. All calls block; they need no broker. */
public final class Backups {
  private static final int NAMED_MAX = 10;

  private Backups() {}

  /**
   * One manifest of a partition; an empty one if it has none. {@link SavedCluster} also knows of
   * histories and of lost manifests.
   *
   * @param key empty for the one with the highest number
   */
  public static Manifest manifest(
      ObjectStore store, ObjectKeys keys, long raftGroupId, String key) {
    String folder = key.isEmpty() ? keys.manifests(raftGroupId) : ObjectKeys.folderOf(key);
    Document found =
        Documents.list(store, folder).stream()
            .filter(item -> key.isEmpty() || key.equals(item.key()))
            .reduce((older, newer) -> newer)
            .orElse(null);
    if (found == null && !key.isEmpty()) {
      throw ObjectStoreException.notFound(key);
    }
    if (found == null) {
      return new Manifest(keys, raftGroupId, "", SegmentList.EMPTY);
    }
    SegmentList list = Documents.readManifest(store, found);
    if (list == null) {
      throw ObjectStoreException.damaged(found.key(), "no copy of it is intact");
    }
    return new Manifest(keys, raftGroupId, found.key(), list);
  }

  /** The first few clusters with a catalog or a partition's folder. */
  public static List<String> clusters(ObjectStore store) {
    return foldersIn(store, "")
        .filter(ObjectKeys::isClusterId)
        .filter(name ->
            !Documents.list(store, new ObjectKeys(name).catalogs()).isEmpty()
                || !folders(store, new ObjectKeys(name)).isEmpty())
        .limit(NAMED_MAX)
        .toList();
  }

  /** The error for a topic that has uploaded nothing. */
  public static BrokerException notSaved(String name) {
    return notSaved(name, "only a topic with tiering=on uploads them, after tiering.lag");
  }

  /** The error for a topic of which the store has nothing. */
  public static BrokerException notSaved(String name, String why) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
            "The object store has no records of topic '" + name + "'; " + why,
            "topic",
            name));
  }

  /** The Raft groups of a cluster that have a folder, in ascending order. */
  static List<Long> folders(ObjectStore store, ObjectKeys keys) {
    return foldersIn(store, keys.top())
        .map(Longs::tryParse)
        .filter(Objects::nonNull)
        .sorted()
        .toList();
  }

  private static Stream<String> foldersIn(ObjectStore store, String folder) {
    return store.list(folder).stream()
        .map(Item::name)
        .filter(name -> name.endsWith("/"))
        .map(name -> name.substring(0, name.length() - 1));
  }
}
