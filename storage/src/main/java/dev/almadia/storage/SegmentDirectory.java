// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a data directory: {@code DIR/segments/GROUP/NAME.segment}. A file is written
 * under another name, synced and renamed, so every segment that a crash leaves is whole.
 *
 * <p>A read opens its file and closes it again, so a file that has vanished is noticed at once.
 * Files are not mapped, because a disk error would then kill the process.
 */
public final class SegmentDirectory implements SegmentFiles {
  private static final String SUFFIX = ".segment";
  private static final String UNFINISHED_SUFFIX = ".tmp";
  private static final Pattern NAME = Pattern.compile("[0-9a-f-]{1,64}");
  private static final Pattern GROUP = Pattern.compile("[0-9]{1,18}");

  /** A new file is synced in steps of this size, so the journal's syncs wait behind little. */
  private static final int UNSYNCED_BYTES_MAX = 1 << 20;

  /** Multiples of this lie evenly spread within those bytes. */
  private static final long GOLDEN_STEP = (long) (0.618 * UNSYNCED_BYTES_MAX);

  private final DataDirectory directory;
  private final Path top;

  private final Map<Long, Map<String, Long>> found = new TreeMap<>();

  private SegmentDirectory(DataDirectory directory) {
    this.directory = directory;
    this.top = directory.path().resolve("segments");
  }

  /** Lists the segments, and deletes unfinished files. */
  public static SegmentDirectory open(DataDirectory directory) {
    SegmentDirectory opened = new SegmentDirectory(directory);
    if (Files.exists(opened.top)) {
      opened.list();
    }
    return opened;
  }

  @Override
  public Map<Long, Map<String, Long>> restore() {
    return found;
  }

  private void list() {
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(top, Files::isDirectory)) {
      for (Path folder : folders) {
        String group = folder.getFileName().toString();
        if (GROUP.matcher(group).matches()) {
          found.put(Long.parseLong(group), restore(folder));
        }
      }
      SafeFiles.syncDirectory(top);
    } catch (IOException | DirectoryIteratorException e) {
      throw new StoreException(Reason.IO, "cannot list the segments in " + top + ": " + e, e);
    }
  }

  private static Map<String, Long> restore(Path folder) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        String full = file.getFileName().toString();
        String name = full.substring(0, Math.max(0, full.lastIndexOf('.')));
        if (full.endsWith(UNFINISHED_SUFFIX)) {
          Files.delete(file);
        } else if (full.endsWith(SUFFIX) && NAME.matcher(name).matches()) {
          sizes.put(name, Files.size(file));
        }
      }
    }
    // The folder is synced, because the last process may have ended between a rename and its sync.
    SafeFiles.syncDirectory(folder);
    return sizes;
  }

  @Override
  public Output create(long groupId, String name) {
    Path unfinished = pathOf(groupId, name, UNFINISHED_SUFFIX);
    directory.setSegments();
    try {
      createFolder(top, directory.path());
      createFolder(folderOf(groupId), top);
      return new FileOutput(groupId, name, unfinished);
    } catch (IOException e) {
      throw StoreErrors.of(e, "cannot create", unfinished);
    }
  }

  /** Creates a folder and syncs its parent, so that the folder survives a crash. */
  private static void createFolder(Path folder, Path parent) throws IOException {
    if (!Files.isDirectory(folder)) {
      try (FileChannel names = FileChannel.open(parent)) {
        SafeFiles.createPrivateDirectory(folder);
        sync(names);
      }
    }
  }

  /** Syncs a file. A failure ends the process, because nobody knows then what is on the disk. */
  private static void sync(FileChannel channel) throws IOException {
    try {
      channel.force(false);
    } catch (ClosedChannelException e) {
      throw e; // the broker stops, and has interrupted this thread
    } catch (IOException e) {
      throw new IOError(e);
    }
  }

  @Override
  public byte[] read(long groupId, String name, long position, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    read(groupId, name, position, bytes);
    return bytes.array();
  }

  @Override
  public void read(long groupId, String name, long position, ByteBuffer into) {
    read(pathOf(groupId, name, SUFFIX), position, into);
  }

  private void read(Path path, long position, ByteBuffer into) {
    read(
        path,
        file -> {
          try (FileChannel channel = FileChannel.open(file)) {
            return KeptFiles.fill(channel, position, into.slice());
          }
        });
  }

  @Override
  public byte[] readUncached(long groupId, String name, long position, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    read(pathOf(groupId, name, SUFFIX), file -> UncachedReads.fill(file, position, bytes));
    return bytes.array();
  }

  private interface Read {
    /** Returns false if the file ends too early. */
    boolean from(Path file) throws IOException;
  }

  private void read(Path file, Read read) {
    try {
      if (!read.from(file)) {
        throw new StoreException(Reason.CORRUPT, file + " ends at byte " + Files.size(file));
      }
    } catch (NoSuchFileException e) {
      throw new StoreException(Reason.NOT_FOUND, file + " does not exist", e);
    } catch (IOException e) {
      throw StoreErrors.of(e, "cannot read", file);
    }
  }

  @Override
  public void setAside(long groupId, String name) {
    Path file = pathOf(groupId, name, SUFFIX);
    Path folder = directory.path().resolve(SetAside.SEGMENTS);
    Path link = folder.resolve(groupId + "-" + name + SUFFIX);
    if (Files.notExists(file)) {
      return;
    }
    try {
      createFolder(folder, directory.path());
      try (FileChannel names = FileChannel.open(folder)) {
        Files.deleteIfExists(link);
        Files.createLink(link, file);
        sync(names);
      }
    } catch (IOException e) {
      throw StoreErrors.of(e, "cannot set aside", file);
    }
  }

  @Override
  public void delete(long groupId, String name) {
    Path file = pathOf(groupId, name, SUFFIX);
    try {
      Files.deleteIfExists(file);
      Files.deleteIfExists(folderOf(groupId));
    } catch (DirectoryNotEmptyException e) {
      // The partition has other segments.
    } catch (IOException e) {
      throw StoreErrors.of(e, "cannot delete", file);
    }
  }

  @Override
  public @Nullable Path lend(long groupId, String name) {
    Path file = pathOf(groupId, name, SUFFIX);
    return Files.exists(file) ? file : null;
  }

  private Path folderOf(long groupId) {
    return top.resolve(Long.toString(groupId));
  }

  /** The path of a file. It checks the name, which comes from other brokers and could escape. */
  private Path pathOf(long groupId, String name, String suffix) {
    if (!NAME.matcher(name).matches()) {
      throw new StoreException(Reason.NOT_FOUND, "that is not the name of a segment");
    }
    return folderOf(groupId).resolve(name + suffix);
  }

  private final class FileOutput implements Output {
    private final long groupId;
    private final Path unfinished;
    private final FileChannel channel;
    private String name;
    private long writtenBytes;
    private long syncedBytes;

    FileOutput(long groupId, String name, Path unfinished) throws IOException {
      this.groupId = groupId;
      this.name = name;
      this.unfinished = unfinished;
      this.channel =
          FileChannel.open(unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      // The files of a topic's partitions grow alike, and should not all be synced at once.
      this.syncedBytes = -Math.floorMod(groupId * GOLDEN_STEP, UNSYNCED_BYTES_MAX);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      try {
        SafeFiles.writeFully(channel, ByteBuffer.wrap(bytes, offset, length), writtenBytes);
        writtenBytes += length;
        if (writtenBytes - syncedBytes >= UNSYNCED_BYTES_MAX) {
          sync(channel);
          syncedBytes = writtenBytes;
        }
      } catch (IOException e) {
        throw StoreErrors.of(e, "cannot write", unfinished);
      }
    }

    @Override
    public void truncate(long size) {
      try {
        var _ = channel.truncate(size);
        writtenBytes = size;
        syncedBytes = Math.min(syncedBytes, size);
      } catch (IOException e) {
        throw StoreErrors.of(e, "cannot cut", unfinished);
      }
    }

    @Override
    public void read(long position, ByteBuffer into) {
      SegmentDirectory.this.read(unfinished, position, into);
    }

    @Override
    public void rename(String finalName) {
      name = finalName;
    }

    @Override
    public void finish() {
      CrashPoints points = directory.points();
      try (FileChannel names = FileChannel.open(folderOf(groupId))) {
        points.before(DurableStep.FILE_SYNC);
        sync(channel);
        points.before(DurableStep.FILE_RENAME);
        // This rename replaces a file on purpose: the copy of a damaged segment has its name.
        Files.move(unfinished, pathOf(groupId, name, SUFFIX), StandardCopyOption.ATOMIC_MOVE);
        points.before(DurableStep.DIRECTORY_SYNC);
        sync(names);
      } catch (IOException e) {
        throw StoreErrors.of(e, "cannot finish", unfinished);
      }
    }

    @Override
    public void close() {
      try {
        channel.close();
        if (Files.deleteIfExists(unfinished)) {
          Files.deleteIfExists(folderOf(groupId));
        }
      } catch (DirectoryNotEmptyException e) {
        // The partition has other segments.
      } catch (IOException e) {
        throw StoreErrors.of(e, "cannot discard", unfinished);
      }
    }
  }
}
