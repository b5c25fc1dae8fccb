// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.CheckedObject;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.ErrorReason;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads and writes manifests and catalogs. All calls block; they need no broker. */
public final class Backups {
  private static final Pattern CLUSTER_ID = Pattern.compile("[\\w-]{1,64}");
  private static final int NAMED_MAX = 10;

  private Backups() {}

  public static void write(ObjectStore store, String key, Message message) {
    ByteString content = message.toByteString();
    store.put(
        key,
        Content.of(
            CheckedObject.newBuilder()
                .setContent(content)
                .setCrc32C(ByteSlices.of(content).crc32c())
                .build()
                .toByteArray()));
  }

  private static <M extends Message> M read(
      ObjectStore store, String folder, Item item, Parser<M> parser) {
    String key = folder + item.name();
    try {
      CheckedObject object =
          CheckedObject.parseFrom(store.get(key, 0, (int) Math.max(1, item.bytes())));
      if (object.getContent().isEmpty()
          || ByteSlices.of(object.getContent()).crc32c() != object.getCrc32C()) {
        throw ObjectStoreException.damaged(key, "its checksum is wrong");
      }
      M message = parser.parseFrom(object.getContent());
      if (NewerFields.hasAny(message)) {
        throw ObjectStoreException.unavailable("a newer version has written " + key);
      }
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw ObjectStoreException.damaged(key, "it cannot be parsed");
    }
  }

  /** The manifests or catalogs in a folder, oldest first. */
  public static List<Item> list(ObjectStore store, String folder) {
    return store.list(folder).stream()
        .filter(item -> ObjectKeys.isNumbered(item.name()))
        .sorted(Comparator.comparing(Item::name, ObjectKeys.BY_AGE))
        .toList();
  }

  public static SegmentList readManifest(ObjectStore store, String folder, Item item) {
    return new SegmentList(read(store, folder, item, SegmentListState.parser()));
  }

  /**
   * A partition's manifest; an empty one if it has none.
   *
   * @param key empty for the newest
   */
  public static Manifest manifest(
      ObjectStore store, ObjectKeys keys, long raftGroupId, String key) {
    String folder = keys.manifests(raftGroupId);
    Item found =
        list(store, folder).stream()
            .filter(item -> key.isEmpty() || key.equals(folder + item.name()))
            .reduce((older, newer) -> newer)
            .orElse(null);
    if (found == null && !key.isEmpty()) {
      throw ObjectStoreException.notFound(key);
    }
    return found == null
        ? new Manifest(keys, raftGroupId, "", SegmentList.EMPTY)
        : new Manifest(
            keys, raftGroupId, folder + found.name(), readManifest(store, folder, found));
  }

  /** A cluster's newest catalog; an empty one, without a time, if it has none. */
  public static Catalog newestCatalog(ObjectStore store, ObjectKeys keys) {
    List<Item> all = list(store, keys.catalogs());
    return all.isEmpty()
        ? Catalog.getDefaultInstance()
        : read(store, keys.catalogs(), all.get(all.size() - 1), Catalog.parser());
  }

  /**
   * The newest catalog of a cluster that a user has named. The refusal lists the clusters in the
   * store.
   */
  public static Catalog catalogOf(ObjectStore store, String field, String clusterId) {
    Catalog catalog =
        CLUSTER_ID.matcher(clusterId).matches()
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
                CLUSTER_ID.matcher(name).matches()
                    && !list(store, new ObjectKeys(name).catalogs()).isEmpty())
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

  /**
   * Whether a restored partition of this cluster may still read objects of this cluster that are
   * not its own.
   */
  public static boolean needsSource(ObjectStore store, ObjectKeys keys, long raftGroupId) {
    Manifest newest = manifest(store, keys, raftGroupId, "");
    return !newest.list().state().getRestore().getLast()
        || newest.list().segments().stream()
            .anyMatch(segment -> segment.getSource().startsWith(keys.top()));
  }

  private static String fullName(CatalogTopic topic) {
    return topic.getTopic().getTopic() + "@" + topic.getTopic().getTopicId();
  }
}
