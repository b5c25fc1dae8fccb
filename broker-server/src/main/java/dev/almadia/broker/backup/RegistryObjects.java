// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.RegistryCopy;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a schema registry as an object with a second copy. All calls block; they need no broker.
 *
 * <p>The object is a series of frames, so nobody holds it whole in memory. A frame is its length,
 * the CRC32C of its position and content, and a RecordSet. An empty frame ends the object.
 */
public final class RegistryObjects {
  /** A frame has at most this many bytes of rows, or one row. */
  private static final int FRAME_BYTES = 1 << 20;

  /** The largest valid frame. A single row is no larger, because it has fitted into a batch. */
  private static final int FRAME_BYTES_MAX = 10 << 20;

  private static final int HEAD_BYTES = 2 * Integer.BYTES;

  private RegistryObjects() {}

  /** The rows of a frame; empty at the end of the object. */
  record Frame(List<Record> rows, long nextPosition) {}

  /**
   * Reads the registry of a cluster's chosen history. It is empty if that cluster has saved none,
   * or if none can be read.
   *
   * @param problems gets a sentence if schemas may be lacking
   * @throws ObjectStoreException if the store is unavailable, or a newer version wrote the object
   */
  public static Registry read(ObjectStore store, SavedCluster cluster, Consumer<String> problems) {
    String key =
        find(store, new ObjectKeys(cluster.clusterId()), cluster.newestCatalog(), problems);
    Registry registry = Registry.EMPTY;
    if (key == null) {
      return registry;
    }
    for (Frame frame = frame(store, key, 0);
        !frame.rows().isEmpty();
        frame = frame(store, key, frame.nextPosition())) {
      try {
        registry = registry.with(frame.rows());
      } catch (IllegalArgumentException e) {
        throw ObjectStoreException.unavailable(newer(key, e));
      }
    }
    return registry;
  }

  static String newer(String key, IllegalArgumentException cause) {
    return "a newer version has written " + key + ": " + cause.getMessage();
  }

  /**
   * The key of the catalog's registry, or else of the newest earlier one that can be read; null if
   * there is none.
   */
  static @Nullable String find(
      ObjectStore store, ObjectKeys keys, Catalog catalog, Consumer<String> problems) {
    if (!catalog.hasRegistry()) {
      return null;
    }
    String named = keys.registries() + catalog.getRegistry().getName();
    if (isReadable(store, List.of(named, named + ObjectKeys.COPY))) {
      return named;
    }
    String lost = "the saved schema registry " + named + " cannot be read, so ";
    Lineage lineage = new Lineage(catalog.getLineage());
    for (Document older : Lists.reverse(Documents.list(store, keys.registries()))) {
      if (older.parsed().isIn(lineage)
          && !older.key().equals(named)
          && isReadable(store, copiesOf(older.key()))) {
        problems.accept(
            lost + "changes after " + Instant.ofEpochMilli(older.writtenMs()) + " are lacking");
        return older.key();
      }
    }
    problems.accept(lost + "all its schemas are lacking");
    return null;
  }

  /** Whether both copies are whole. */
  static boolean isIntact(ObjectStore store, String key) {
    return copiesOf(key).stream().allMatch(copy -> isReadable(store, List.of(copy)));
  }

  private static List<String> copiesOf(String key) {
    return List.of(key, key + ObjectKeys.COPY);
  }

  private static boolean isReadable(ObjectStore store, List<String> copies) {
    Frame frame = intactFrame(store, copies, 0);
    while (frame != null && !frame.rows().isEmpty()) {
      frame = intactFrame(store, copies, frame.nextPosition());
    }
    return frame != null;
  }

  /** Reads a frame from either copy. */
  static Frame frame(ObjectStore store, String key, long position) {
    Frame frame = intactFrame(store, copiesOf(key), position);
    if (frame == null) {
      throw ObjectStoreException.damaged(key, "no copy is intact at byte " + position);
    }
    return frame;
  }

  private static @Nullable Frame intactFrame(
      ObjectStore store, List<String> copies, long position) {
    for (String copy : copies) {
      Frame frame = intactFrame(store, copy, position);
      if (frame != null) {
        return frame;
      }
    }
    return null;
  }

  private static @Nullable Frame intactFrame(ObjectStore store, String key, long position) {
    try {
      ByteBuffer head = ByteBuffer.wrap(store.get(key, position, HEAD_BYTES));
      int length = head.getInt();
      if (length < 0 || length > FRAME_BYTES_MAX) {
        return null;
      }
      byte[] content = length == 0 ? new byte[0] : store.get(key, position + HEAD_BYTES, length);
      return head.getInt() == crcOf(position, content)
          ? new Frame(RecordSet.parseFrom(content).getRecordsList(), position + HEAD_BYTES + length)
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

  /** A frame's checksum. It covers the position, so zeros or a misplaced frame do not pass. */
  private static int crcOf(long position, byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(position).array());
    crc.update(content);
    return (int) crc.getValue();
  }

  /** Writes both copies, and returns the size of one. */
  static long write(ObjectStore store, String key, Registry registry) {
    Frames frames = new Frames(registry);
    long bytes = frames.bytes();
    store.put(key, new Content(frames, bytes));
    store.copy(key, key + ObjectKeys.COPY);
    return bytes;
  }

  /** Makes the frames anew for each pass over them. */
  private static final class Frames implements Content.Source {
    private final Registry registry;
    private PeekingIterator<Record> rows;
    private byte[] frame = new byte[0];
    private long framePosition;

    Frames(Registry registry) {
      this.registry = registry;
      this.rows = Iterators.peekingIterator(RegistryCopy.rowsOf(registry));
    }

    synchronized long bytes() {
      while (frame.length != HEAD_BYTES) {
        next();
      }
      return framePosition + HEAD_BYTES;
    }

    @Override
    public synchronized byte[] read(long position, int length) {
      if (position < framePosition) {
        rows = Iterators.peekingIterator(RegistryCopy.rowsOf(registry));
        frame = new byte[0];
        framePosition = 0;
      }
      ByteBuffer range = ByteBuffer.allocate(length);
      while (range.hasRemaining()) {
        long from = position + range.position() - framePosition;
        if (from >= frame.length) {
          next();
        } else {
          range.put(frame, (int) from, (int) Math.min(range.remaining(), frame.length - from));
        }
      }
      return range.array();
    }

    private void next() {
      RecordSet.Builder set = RecordSet.newBuilder();
      long bytes = 0;
      while (rows.hasNext()) {
        bytes += CodedOutputStream.computeMessageSize(RecordSet.RECORDS_FIELD_NUMBER, rows.peek());
        if (bytes > FRAME_BYTES && set.getRecordsCount() > 0) {
          break;
        }
        set.addRecords(rows.next());
      }
      byte[] content = set.build().toByteArray();
      framePosition += frame.length;
      frame =
          ByteBuffer.allocate(HEAD_BYTES + content.length)
              .putInt(content.length)
              .putInt(crcOf(framePosition, content))
              .put(content)
              .array();
    }
  }
}
