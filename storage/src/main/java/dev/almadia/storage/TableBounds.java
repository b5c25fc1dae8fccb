// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Reads from a table file what the manifest says about it. RocksDB's reader for Java hides
 * deletions and sequence numbers, so this parses the blocks that follow the rows, in format 5.
 */
final class TableBounds {
  private static final int PUT = 1;

  private TableBounds() {}

  /** Describes a file, in level 0; null if it is unfinished or damaged. */
  static RocksManifest.@Nullable Table read(Path file, long number) throws IOException {
    RocksLibrary.load();
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.toString());
      return parse(new DeviceBytes(file), number);
    } catch (RocksDBException e) {
      StoreException error = Recovery.doesNotOpen(file, e);
      if (error.reason() != Reason.CORRUPT) {
        throw error;
      }
      return null;
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      return null;
    }
  }

  /** The files that RocksDB cannot open, in the given order. It reads the end of each one. */
  static List<Long> damaged(Stream<Path> files) {
    return files
        .filter(TableBounds::isDamaged)
        .map(file -> DamagedTable.numberOf(file.getFileName().toString()))
        .toList();
  }

  private static boolean isDamaged(Path file) {
    try {
      return read(file, 0) == null;
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot read " + file + ": " + e, e);
    }
  }

  private static RocksManifest.Table parse(DeviceBytes file, long number) throws IOException {
    TableBlocks table = new TableBlocks(file);
    Map<String, ByteBuffer> blocks = byName(table.list());
    Map<String, ByteBuffer> properties = byName(table.rowsAt(valueOf(blocks, "properties")));
    boolean hasUserKeys = Varints.get(valueOf(properties, "index.key.is.user.key")) != 0;
    TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    for (TableBlocks.Block block : table.index()) {
      byte[] last = RoundRecord.bytes(block.lastKey());
      keys.add(hasUserKeys ? last : userKey(last));
      keys.add(userKey(RoundRecord.bytes(block.firstKey())));
    }

    if (blocks.containsKey("rocksdb.range_del")) {
      forEach(
          table.rowsAt(valueOf(blocks, "range_del")),
          (from, to) -> keys.addAll(List.of(userKey(from), to)));
    }
    long sequence = Varints.get(valueOf(properties, "key.largest.seqno"));
    // The smallest key gets the highest sequence number, because among equal keys that sorts first.
    return new RocksManifest.Table(
        (int) Varints.get(valueOf(properties, "column.family.id")),
        0,
        number,
        file.size(),
        internalKey(keys.first(), ((sequence + 1) << Byte.SIZE) | PUT),
        internalKey(keys.last(), 0),
        0,
        sequence);
  }

  private static void forEach(ByteBuffer block, BiConsumer<byte[], byte[]> reader) {
    byte[] key = new byte[0];
    while (block.hasRemaining()) {
      int shared = (int) Varints.get(block);
      long ownBytes = Varints.get(block);
      long valueBytes = Varints.get(block);
      key = joined(key, shared, Varints.take(block, ownBytes));
      reader.accept(key, Varints.take(block, valueBytes));
    }
  }

  /** A key, from the bytes that it shares with the previous one and its own. */
  private static byte[] joined(byte[] previous, int shared, byte[] own) {
    return ByteBuffer.allocate(shared + own.length).put(previous, 0, shared).put(own).array();
  }

  private static Map<String, ByteBuffer> byName(ByteBuffer block) {
    Map<String, ByteBuffer> rows = new TreeMap<>();
    forEach(
        block,
        (key, value) ->
            rows.put(new String(key, StandardCharsets.US_ASCII), ByteBuffer.wrap(value)));
    return rows;
  }

  private static ByteBuffer valueOf(Map<String, ByteBuffer> rows, String name) {
    return rows.getOrDefault("rocksdb." + name, ByteBuffer.allocate(0));
  }

  static byte[] userKey(byte[] internalKey) {
    return Arrays.copyOfRange(internalKey, 0, internalKey.length - Long.BYTES);
  }

  private static byte[] internalKey(byte[] key, long suffix) {
    return ByteBuffer.allocate(key.length + Long.BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(key)
        .putLong(suffix)
        .array();
  }
}
