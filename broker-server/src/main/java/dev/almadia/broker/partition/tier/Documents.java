// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.CheckedObject;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps manifests, their pages and catalogs, each as two objects with a checksum. All calls block;
 * they need no broker.
 */
public final class Documents {
  static final int COPIES = 2;

  private Documents() {}

  public static void write(ObjectStore store, String key, Message message) {
    Content checked = Content.of(checked(message));
    store.put(key, checked);
    store.put(key + ObjectKeys.COPY, checked);
  }

  /** The bytes of a document's objects. */
  static byte[] checked(Message message) {
    ByteString content = message.toByteString();
    return CheckedObject.newBuilder()
        .setContent(content)
        .setCrc32C(ByteSlices.of(content).crc32c())
        .build()
        .toByteArray();
  }

  /** The documents in a folder, by their numbers. Within one history, the oldest is first. */
  public static List<Document> list(ObjectStore store, String folder) {
    Map<String, List<Item>> copies = new LinkedHashMap<>();
    Set<String> names = new HashSet<>();
    for (Item item : store.list(folder)) {
      String name =
          item.name().endsWith(ObjectKeys.COPY)
              ? item.name().substring(0, item.name().length() - ObjectKeys.COPY.length())
              : item.name();
      names.add(name);
      if (ObjectKeys.isNumbered(name)) {
        copies.computeIfAbsent(name, _ -> new ArrayList<>()).add(item);
      }
    }
    return copies.entrySet().stream()
        .map(one ->
            new Document(
                folder,
                one.getKey(),
                one.getValue(),
                names.contains(one.getKey() + ObjectKeys.NOTE)))
        .sorted(Comparator.comparing(Document::name, ObjectKeys.BY_AGE))
        .toList();
  }

  /** Reads an intact copy; null if there is none. It refuses what a newer version has written. */
  public static <M extends Message> @Nullable M read(
      ObjectStore store, Document document, Parser<M> parser) {
    M message = readKnownFields(store, document, parser);
    if (message != null && NewerFields.hasAny(message)) {
      throw ObjectStoreException.unavailable("a newer version has written " + document.key());
    }
    return message;
  }

  /** As {@link #read}, for a caller that loses nothing by newer fields. */
  static <M extends Message> @Nullable M readKnownFields(
      ObjectStore store, Document document, Parser<M> parser) {
    for (Item copy : document.copies()) {
      CheckedObject object = intact(store, document.folder(), copy);
      if (object != null) {
        try {
          return parser.parseFrom(object.getContent());
        } catch (InvalidProtocolBufferException e) {
          return null;
        }
      }
    }
    return null;
  }

  /**
   * A manifest's list; null if it is damaged: it or one of its pages has no intact copy, or the
   * list is malformed.
   */
  public static @Nullable SegmentList readManifest(ObjectStore store, Document manifest) {
    return readManifest(store, manifest, name -> null);
  }

  /** As {@link #readManifest(ObjectStore, Document)}, but it reads no page that is known. */
  public static @Nullable SegmentList readManifest(
      ObjectStore store, Document manifest, Function<String, @Nullable SegmentListState> known) {
    SegmentListState state = read(store, manifest, SegmentListState.parser());
    return state == null
        ? null
        : ManifestPages.join(
            state,
            name -> {
              SegmentListState page = known.apply(name);
              return page != null ? page : ManifestPages.read(store, manifest, name);
            });
  }

  static List<Item> intactCopies(ObjectStore store, Document document) {
    return document.copies().stream()
        .filter(copy -> intact(store, document.folder(), copy) != null)
        .toList();
  }

  private static @Nullable CheckedObject intact(ObjectStore store, String folder, Item item) {
    try {
      CheckedObject object =
          CheckedObject.parseFrom(
              store.get(folder + item.name(), 0, (int) Math.max(1, item.bytes())));
      return !object.getContent().isEmpty()
              && ByteSlices.of(object.getContent()).crc32c() == object.getCrc32C()
          ? object
          : null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    } catch (ObjectStoreException e) {
      if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
        throw e;
      }
      return null;
    }
  }

  /** Reads both copies. If only one is intact, it writes the other again and returns true. */
  public static boolean repair(ObjectStore store, Document document) {
    List<Item> intact = intactCopies(store, document);
    if (intact.isEmpty() || intact.size() == COPIES) {
      return false;
    }
    String from = document.folder() + intact.get(0).name();
    store.copy(from, from.equals(document.key()) ? from + ObjectKeys.COPY : document.key());
    return true;
  }

  /** Notes for all later leaders that a document without an epoch is of another history. */
  public static void note(ObjectStore store, Document document) {
    store.put(
        document.key() + ObjectKeys.NOTE,
        Content.of("It is of another history.\n".getBytes(StandardCharsets.UTF_8)));
  }

  /** Deletes both copies and then the note, so that a leftover copy still counts as foreign. */
  public static void delete(ObjectStore store, Document document) {
    // Both keys are deleted, because a repair may have added a copy since the listing.
    store.delete(document.key());
    store.delete(document.key() + ObjectKeys.COPY);
    if (document.isNoted()) {
      store.delete(document.key() + ObjectKeys.NOTE);
    }
  }
}
