// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.storage.SegmentFiles;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The segment files on a simulated disk. A finished file is durable, an unfinished one is never
 * seen, and a power loss may bring back a deleted one.
 */
public final class SimSegments implements SegmentFiles {
  /** Hears what the broker does with its files. */
  public interface Watcher {
    void finished(long groupId, String name, byte[] bytes);

    void deleted(long groupId, String name, byte[] bytes);
  }

  /** The name of a file. */
  public record Name(long groupId, String name) {}

  /** A byte that the device refuses to read. */
  private record BadByte(int position, Flaw flaw) {}

  private static final Comparator<Name> ORDER =
      Comparator.comparingLong(Name::groupId).thenComparing(Name::name);

  private final SimRandom random;
  private final LongSupplier freeBytes;
  private final SortedMap<Name, byte[]> files = new TreeMap<>(ORDER);
  private final SortedMap<Name, byte[]> deleted = new TreeMap<>(ORDER);
  private final List<Watcher> watchers = new ArrayList<>();
  private final Map<Long, Runnable> atNextFile = new TreeMap<>();
  private final Map<Name, BadByte> badBytes = new TreeMap<>(ORDER);
  private final Set<Name> setAside = new TreeSet<>(ORDER);
  private long bytes;
  private int refusalsLeft;

  SimSegments(SimRandom random, LongSupplier freeBytes) {
    this.random = random;
    this.freeBytes = freeBytes;
  }

  public void watch(Watcher watcher) {
    watchers.add(watcher);
  }

  /** Runs an action once, when the broker begins its next file for a Raft group. */
  public void atNextFile(long groupId, Runnable action) {
    atNextFile.put(groupId, action);
  }

  @Override
  public Map<Long, Map<String, Long>> restore() {
    deleted.clear();
    Map<Long, Map<String, Long>> sizes = new TreeMap<>();
    files.forEach((file, content) ->
        sizes
            .computeIfAbsent(file.groupId(), _ -> new TreeMap<>())
            .put(file.name(), (long) content.length));
    return sizes;
  }

  @Override
  public Output create(long groupId, String name) {
    if (refusalsLeft > 0) {
      refusalsLeft--;
      throw new StoreException(StoreException.Reason.IO, "the device has refused a new file");
    }
    Optional.ofNullable(atNextFile.remove(groupId)).ifPresent(Runnable::run);
    return new Unfinished(new Name(groupId, name));
  }

  private final class Unfinished implements Output {
    private Name name;
    private byte[] content = new byte[0];
    private int size;
    private boolean isOver;

    Unfinished(Name name) {
      this.name = name;
    }

    @Override
    public void write(byte[] more, int offset, int length) {
      if (size + length > freeBytes.getAsLong()) {
        throw new StoreException(StoreException.Reason.IO, "no space left on the disk");
      }
      if (size + length > content.length) {
        content = Arrays.copyOf(content, 2 * size + length);
      }
      System.arraycopy(more, offset, content, size, length);
      size += length;
    }

    @Override
    public void truncate(long smaller) {
      size = (int) smaller;
    }

    @Override
    public void read(long position, ByteBuffer into) {
      if (isOver || position + into.remaining() > size) {
        throw new StoreException(StoreException.Reason.NOT_FOUND, name + " lacks that range");
      }
      into.put(into.position(), content, (int) position, into.remaining());
    }

    @Override
    public void rename(String finalName) {
      name = new Name(name.groupId(), finalName);
    }

    @Override
    public void finish() {
      byte[] whole = Arrays.copyOf(content, size);
      isOver = true;
      put(name, whole);
      badBytes.remove(name);
      watchers.forEach(watcher -> watcher.finished(name.groupId(), name.name(), whole));
    }

    @Override
    public void close() {
      isOver = true;
    }
  }

  private void put(Name name, byte[] content) {
    byte[] before = files.put(name, content);
    bytes += content.length - (before == null ? 0 : before.length);
  }

  @Override
  public byte[] read(long groupId, String name, long position, int length) {
    byte[] content = files.get(new Name(groupId, name));
    if (content == null || position + length > content.length) {
      throw new StoreException(
          content == null ? StoreException.Reason.NOT_FOUND : StoreException.Reason.CORRUPT,
          name + " lacks that range");
    }
    BadByte bad = badBytes.get(new Name(groupId, name));
    if (bad != null && bad.position() >= position && bad.position() < position + length) {
      throw bad.flaw().failure(name);
    }
    return Arrays.copyOfRange(content, (int) position, (int) position + length);
  }

  @Override
  public void setAside(long groupId, String name) {
    Name file = new Name(groupId, name);
    if (files.containsKey(file)) {
      setAside.add(file);
    }
  }

  public boolean isSetAside(Name name) {
    return setAside.contains(name);
  }

  @Override
  public void delete(long groupId, String name) {
    byte[] content = files.remove(new Name(groupId, name));
    if (content != null) {
      bytes -= content.length;
      deleted.put(new Name(groupId, name), content);
      watchers.forEach(watcher -> watcher.deleted(groupId, name, content));
    }
  }

  /** Whether the disk has this segment with its right bytes. */
  public boolean hasIntact(long groupId, Segment segment) {
    byte[] content = files.get(new Name(groupId, segment.getName()));
    BadByte bad = badBytes.get(new Name(groupId, segment.getName()));
    return content != null
        && (bad == null || bad.flaw() == Flaw.PASSING_ERROR)
        && ByteSlice.of(content).crc32c() == segment.getCrc32C();
  }

  /** Makes the next so many new files fail. */
  public void refuseFiles(int count) {
    refusalsLeft = count;
  }

  /** Changes one bit of a file. */
  public void flipBit(long groupId, String name) {
    Name file = new Name(groupId, name);
    flip(
        file,
        random.below(Objects.requireNonNull(files.get(file)).length),
        random.below(Byte.SIZE));
  }

  private void flip(Name file, int position, int bit) {
    byte[] content = Objects.requireNonNull(files.get(file)).clone();
    content[position] ^= (byte) (1 << bit);
    put(file, content);
  }

  /**
   * Damages one byte of a file, in the same way on each disk. A file has at most one place with
   * read errors: the first.
   */
  public void damage(long groupId, String name, int position, Flaw flaw) {
    Name file = new Name(groupId, name);
    if (flaw == Flaw.WRONG_BYTES) {
      flip(file, position, position % Byte.SIZE);
    } else {
      badBytes.putIfAbsent(file, new BadByte(position, flaw));
    }
  }

  void endPassingErrors() {
    badBytes.values().removeIf(bad -> bad.flaw() == Flaw.PASSING_ERROR);
  }

  public Set<Name> names() {
    return Collections.unmodifiableSet(files.keySet());
  }

  long bytes() {
    return bytes;
  }

  void powerLoss() {
    deleted.forEach((name, content) -> {
      if (random.chance(0.5) && !files.containsKey(name)) {
        put(name, content);
      }
    });
    deleted.clear();
  }

  Map<Name, byte[]> backup() {
    return new TreeMap<>(files);
  }

  /** Replaces all files. */
  void putBack(Map<Name, byte[]> backup) {
    files.clear();
    badBytes.clear();
    deleted.clear();
    bytes = 0;
    backup.forEach(this::put);
  }
}
