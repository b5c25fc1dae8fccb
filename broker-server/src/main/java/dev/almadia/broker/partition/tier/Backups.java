// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.ErrorReason;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/** Finds the manifests and catalogs. All calls block; they need no broker. */
public final class Backups {

  private static final int NAMED_MAX = 10;

  private Backups() {}

  private static <M extends Message> M read(
      ObjectStore store, Document document, Parser<M> parser) {
    M message = Documents.read(store, document, parser);
    if (message == null) {
      throw ObjectStoreException.damaged(document.key(), "no copy of it is intact");
    }
    return message;
  }

  /**
   * A partition's manifest; an empty one if it has none.
   *
   * @param key empty for the newest
   */
  public static Manifest manifest(
      ObjectStore store, ObjectKeys keys, long raftGroupId, String key) {
    String folder = keys.manifests(raftGroupId);
    Document found =
        Documents.list(store, folder).stream()
            .filter(item -> key.isEmpty() || key.equals(folder + item.name()))
            .reduce((older, newer) -> newer)
            .orElse(null);
    if (found == null && !key.isEmpty()) {
      throw ObjectStoreException.notFound(key);
    }
    return found == null
        ? new Manifest(keys, raftGroupId, "", SegmentList.EMPTY)
        : new Manifest(
            keys,
            raftGroupId,
            folder + found.name(),
            new SegmentList(read(store, found, SegmentListState.parser())));
  }

  /** A cluster's newest catalog; an empty one, without a time, if it has none. */
  public static Catalog newestCatalog(ObjectStore store, ObjectKeys keys) {
    List<Document> all = Documents.list(store, keys.catalogs());
    return all.isEmpty()
        ? Catalog.getDefaultInstance()
        : ReplacedPartitions.resolve(
            store, keys, read(store, all.get(all.size() - 1), Catalog.parser()));
  }

  /**
   * The newest catalog of a cluster that a user has named. The refusal lists the clusters in the
   * store.
   */
  public static Catalog catalogOf(ObjectStore store, String field, String clusterId) {
    Catalog catalog =
        ObjectKeys.isClusterId(clusterId)
            ? newestCatalog(store, new ObjectKeys(clusterId))
            : Catalog.getDefaultInstance();
    if (catalog.getTimeMs() == 0) {
      List<String> known = clusters(store);
      throw new BrokerException(
          Errors.invalid(
              field,
              clusterId,
              "the object store has no catalog of that cluster; it has "
                  + (known.isEmpty() ? "no cluster at all" : String.join(", ", known))));
    }
    return catalog;
  }

  /** The first few clusters with a catalog. */
  public static List<String> clusters(ObjectStore store) {
    return store.list("").stream()
        .map(Item::name)
        .filter(name -> name.endsWith("/"))
        .map(name -> name.substring(0, name.length() - 1))
        .filter(
            name ->
                ObjectKeys.isClusterId(name)
                    && !Documents.list(store, new ObjectKeys(name).catalogs()).isEmpty())
        .limit(NAMED_MAX)
        .toList();
  }

  /** Finds NAME or NAME@TOPIC_ID. A name alone must be that of one topic, deleted or not. */
  public static CatalogTopic topicOf(Catalog catalog, String field, String name) {
    List<CatalogTopic> found =
        catalog.getTopicsList().stream()
            .filter(one -> name.equals(one.getTopic().getTopic()) || name.equals(fullName(one)))
            .toList();
    if (found.isEmpty()) {
      throw notSaved(name);
    }
    if (found.size() > 1) {
      throw new BrokerException(
          Errors.invalid(
              field,
              name,
              "several topics had that name; choose one of "
                  + found.stream()
                      .limit(NAMED_MAX)
                      .map(
                          one ->
                              fullName(one)
                                  + (one.getDeletedMs() == 0
                                      ? ""
                                      : " (deleted "
                                          + Instant.ofEpochMilli(one.getDeletedMs())
                                          + ")"))
                      .collect(Collectors.joining(", "))));
    }
    return found.get(0);
  }

  /** The error for a topic of which the store has nothing. */
  public static BrokerException notSaved(String name) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
            "The object store has no records of topic '"
                + name
                + "'; only a topic with tiering=on uploads them, after tiering.lag",
            "topic",
            name));
  }

  private static String fullName(CatalogTopic topic) {
    return topic.getTopic().getTopic() + "@" + topic.getTopic().getTopicId();
  }
}
