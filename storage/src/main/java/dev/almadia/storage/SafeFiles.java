// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes small files so that a crash leaves the old or the new content, never an empty file. */
final class SafeFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SafeFiles.class);
  private static final int BLOCK_BYTES = 4096;

  private SafeFiles() {}

  /**
   * Replaces a file: writes a temporary file, syncs it, renames it, and syncs the directory.
   * Without the first sync, the rename may reach the disk before the content. Without the last, a
   * crash may undo the rename.
   */
  static void replace(Path file, byte[] content, CrashPoints points) throws IOException {
    replace(file, ByteBuffer.wrap(content), points);
  }

  static void replace(Path file, ByteBuffer content, CrashPoints points) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null) {
      throw new IOException("no directory: " + file);
    }
    Path temporary = directory.resolve(file.getFileName() + ".tmp");
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING),
            permissions(temporary, "rw-------"))) {
      points.before(DurableStep.FILE_WRITE);
      writeFully(channel, content, 0);
      points.after(DurableStep.FILE_WRITE);
      points.before(DurableStep.FILE_SYNC);
      sync(channel, true);
      points.after(DurableStep.FILE_SYNC);
    }
    points.before(DurableStep.FILE_RENAME);
    Files.move(
        temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    points.after(DurableStep.FILE_RENAME);
    points.before(DurableStep.DIRECTORY_SYNC);
    syncDirectory(directory);
    points.after(DurableStep.DIRECTORY_SYNC);
  }

  /**
   * Renames a file, unless the new name is taken. An atomic move alone would replace that file. The
   * directory's lock keeps others from taking the name meanwhile.
   */
  static void rename(Path from, Path to) throws IOException {
    if (Files.exists(to, LinkOption.NOFOLLOW_LINKS)) {
      throw new FileAlreadyExistsException(
          from.toString(), to.toString(), "the new name is taken, so nothing was renamed");
    }
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  /**
   * Creates a directory that only its owner can enter, which also hides the files that RocksDB
   * creates in it. An existing directory keeps its permissions.
   */
  static void createPrivateDirectory(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !Files.exists(parent)) {
      Files.createDirectories(parent);
    }
    Files.createDirectories(directory, permissions(directory, "rwx------"));
  }

  private static FileAttribute<?>[] permissions(Path path, String posix) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(posix))
        }
        : new FileAttribute<?>[0];
  }

  /** The regular files of a folder; none if it is missing. */
  static List<Path> filesIn(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(folder)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }

  /** Makes creations, renames and deletions in a directory survive a crash. */
  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      sync(channel, true);
    }
  }

  /** Syncs a file. A failure has its own type, so that nobody takes it for a repeatable write. */
  static void sync(FileChannel channel, boolean withMetadata) throws SyncFailedException {
    try {
      channel.force(withMetadata);
    } catch (IOException e) {
      SyncFailedException failure = new SyncFailedException(String.valueOf(e.getMessage()));
      failure.initCause(e);
      throw failure;
    }
  }

  /** Truncates a file and syncs it. */
  static void cut(Path file, long bytes, CrashPoints points) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      points.before(DurableStep.LOG_CUT);
      FileChannel _ = channel.truncate(bytes);
      points.after(DurableStep.LOG_CUT);
      points.before(DurableStep.LOG_CUT_SYNC);
      sync(channel, true);
      points.after(DurableStep.LOG_CUT_SYNC);
    }
  }

  static void writeFully(FileChannel channel, ByteBuffer content, long place) throws IOException {
    long at = place;
    while (content.hasRemaining()) {
      at += channel.write(content, at);
    }
  }

  /** Opens a file for direct writes, which must cover whole blocks, in the file and in memory. */
  static FileChannel openForDirectWrites(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.WRITE, UncachedReads.DIRECT);
  }

  /** Whether this directory supports direct I/O for writes. */
  static boolean takesDirectWrites(Path directory) throws IOException {
    Path probe = directory.resolve("direct.tmp");
    try (FileChannel channel = openForDirectWrites(Files.write(probe, new byte[0]))) {
      ByteBuffer block = ByteBuffer.allocateDirect(2 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES);
      writeFully(channel, block.limit(BLOCK_BYTES), 0);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      LOG.info(
          "{} does not support direct writes ({}): writing costs more processor time",
          directory,
          e.getMessage());
      return false;
    } finally {

      Files.deleteIfExists(probe);
    }
  }
}
