// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.broker.transport.core.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The encoded states of named producers, sorted by name. One thread.
 *
 * <p>Names stay for years, so they have no objects of their own. They lie in blocks of bytes, in
 * which each has the length of its name, the name, the length of its state and the state. A change
 * copies one block. Names are ASCII, so bytes and strings sort alike.
 */
final class PackedProducers {
  private static final int BLOCK_BYTES_MAX = 2_048;

  /** The heap of a block's map entry, key and array, without their contents. */
  private static final int BLOCK_OVERHEAD_BYTES = 104;

  /** No block is empty. Its key is at most its first name, and above all earlier names. */
  private final NavigableMap<String, byte[]> blocks = new TreeMap<>();

  private int size;
  private long heapBytes;

  int size() {
    return size;
  }

  long heapBytes() {
    return heapBytes;
  }

  byte @Nullable [] get(String name) {
    Map.Entry<String, byte[]> block = blocks.floorEntry(name);
    if (block == null) {
      return null;
    }
    Cursor cursor = new Cursor(block.getValue());
    return cursor.seek(bytesOf(name)) ? cursor.state() : null;
  }

  void put(String name, byte[] state) {
    byte[] id = bytesOf(name);
    WireWriter entry = new WireWriter(id.length + state.length + 2 * Long.BYTES);
    entry.varint(id.length);
    entry.raw(id, 0, id.length);
    entry.varint(state.length);
    entry.raw(state, 0, state.length);
    replace(name, entry.toByteArray());
  }

  void remove(String name) {
    replace(name, new byte[0]);
  }

  private void replace(String name, byte[] entry) {
    String floor = blocks.floorKey(name);
    // A name before all others joins the first block, and becomes its key.
    byte[] before =
        blocks.isEmpty() ? new byte[0] : take(floor == null ? blocks.firstKey() : floor);
    Cursor cursor = new Cursor(before);
    boolean exists = cursor.seek(bytesOf(name));
    int rest = exists ? cursor.end : cursor.start;
    byte[] after = Arrays.copyOf(before, cursor.start + entry.length + before.length - rest);
    System.arraycopy(entry, 0, after, cursor.start, entry.length);
    System.arraycopy(before, rest, after, cursor.start + entry.length, before.length - rest);
    size += (entry.length > 0 ? 1 : 0) - (exists ? 1 : 0);
    store(floor == null ? name : floor, after);
  }

  private byte[] take(String key) {
    byte[] block = blocks.remove(key);
    if (block == null) {
      throw new IllegalStateException("no block of producers at " + key);
    }
    heapBytes -= heapOf(key, block);
    return block;
  }

  private void store(String key, byte[] block) {
    if (block.length > BLOCK_BYTES_MAX) {
      // No entry fills a block, so both parts have some.
      Cursor middle = new Cursor(block);
      while (middle.start == 0 || middle.end < block.length / 2) {
        middle.next();
      }
      store(key, Arrays.copyOf(block, middle.start));
      store(middle.name(), Arrays.copyOfRange(block, middle.start, block.length));
    } else if (block.length > 0) {
      blocks.put(key, block);
      heapBytes += heapOf(key, block);
    }
  }

  private static long heapOf(String key, byte[] block) {
    return (long) BLOCK_OVERHEAD_BYTES + key.length() + block.length;
  }

  /** Visits all in the order of their names. */
  void forEach(BiConsumer<String, byte[]> visitor) {
    for (byte[] block : blocks.values()) {
      for (Cursor cursor = new Cursor(block); cursor.next(); ) {
        visitor.accept(cursor.name(), cursor.state());
      }
    }
  }

  List<String> namesAfter(String name, int limit) {
    String floor = blocks.floorKey(name);
    List<String> names = new ArrayList<>();
    for (byte[] block : blocks.tailMap(floor == null ? "" : floor, true).values()) {
      for (Cursor cursor = new Cursor(block); names.size() < limit && cursor.next(); ) {
        if (cursor.name().compareTo(name) > 0) {
          names.add(cursor.name());
        }
      }
      if (names.size() == limit) {
        break;
      }
    }
    return names;
  }

  private static byte[] bytesOf(String name) {
    return name.getBytes(StandardCharsets.UTF_8);
  }

  /** Walks the entries of a block. It begins before the first. */
  private static final class Cursor {
    private final byte[] block;
    private final WireReader in;
    private int start;
    private int nameStart;
    private int nameEnd;
    private int stateStart;
    private int end;

    Cursor(byte[] block) {
      this.block = block;
      this.in = WireReader.ofChecked(block, 0);
    }

    boolean next() {
      start = end;
      if (start == block.length) {
        return false;
      }
      in.moveTo(start);
      int nameBytes = in.count(block.length, block.length);
      nameStart = in.at();
      nameEnd = nameStart + nameBytes;
      in.moveTo(nameEnd);
      int stateBytes = in.count(block.length, block.length);
      stateStart = in.at();
      end = stateStart + stateBytes;
      return true;
    }

    /** Moves to the place of a name, and returns whether the name is there. */
    boolean seek(byte[] name) {
      while (next()) {
        int order = Arrays.compareUnsigned(block, nameStart, nameEnd, name, 0, name.length);
        if (order >= 0) {
          return order == 0;
        }
      }
      return false;
    }

    String name() {
      return new String(block, nameStart, nameEnd - nameStart, StandardCharsets.UTF_8);
    }

    byte[] state() {
      return Arrays.copyOfRange(block, stateStart, end);
    }
  }
}
