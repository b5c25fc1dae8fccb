// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's data directory. It records its owner and admits one process at a time.
 *
 * <pre>
 * DIR/almadia-broker.properties   format, broker id, incarnation, cluster id; a copy beside it
 * DIR/almadia.lock                locked while in use; holds the process id
 * DIR/synced.mark                 see SyncedMark
 * DIR/journal/                    see Journal
 * DIR/store/                      RocksDB
 * DIR/segments/                   see SegmentDirectory
 * </pre>
 *
 * <p>Any thread may call it.
 */
public final class DataDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
  private static final String LOCK_FILE = "almadia.lock";

  /**
   * The directories that are open in this process. It is checked before the lock file is opened,
   * because closing a second channel of a locked file releases the first one's lock (POSIX).
   */
  private static final Set<Path> OPEN_HERE = ConcurrentHashMap.newKeySet();

  private final Path path;
  private final FileChannel lockChannel;
  private final FileLock lock;
  private final CrashPoints points;

  // Replaced under the lock. Readers take none, because a write may hang with the disk.
  private volatile DirectoryIdentity identity;

  private boolean closed;

  private DataDirectory(
      Path path,
      FileChannel lockChannel,
      FileLock lock,
      CrashPoints points,
      DirectoryIdentity identity) {
    this.path = path;
    this.lockChannel = lockChannel;
    this.lock = lock;
    this.points = points;
    this.identity = identity;
  }

  /**
   * Opens a broker's directory, and makes it if it is missing or empty.
   *
   * @throws StoreException LOCKED, WRONG_DIRECTORY, CORRUPT or IO, with one line for people
   */
  public static DataDirectory open(Path directory, int brokerId) {
    return openLocked(directory, brokerId, CrashPoints.NONE);
  }

  /**
   * Opens any broker's directory, for tools and tests. A new directory belongs to broker 1.
   *
   * @throws StoreException as {@link #open}
   */
  public static DataDirectory openAny(Path directory) {
    return openAny(directory, CrashPoints.NONE);
  }

  /**
   * Opens the directory of whichever broker has used it, and makes none.
   *
   * @throws StoreException NOT_FOUND if it is no data directory; otherwise as {@link #open}
   */
  public static DataDirectory openExisting(Path directory) {
    if (Files.isDirectory(directory) && !Files.isReadable(directory)) {
      throw new StoreException(
          Reason.IO, "no permission for " + directory + ": run this as the broker's user");
    }
    if (!IdentityFiles.areIn(directory)) {
      throw new StoreException(
          Reason.NOT_FOUND,
          directory + " is not a broker's data directory: it has no " + IdentityFiles.NAME);
    }
    return openAny(directory);
  }

  /** Opens the directory with crash points, for tests that kill the process midway. */
  static DataDirectory openAny(Path directory, CrashPoints points) {
    return openLocked(directory, 0, points);
  }

  private static DataDirectory openLocked(Path directory, int brokerId, CrashPoints points) {
    Path path;
    try {
      SafeFiles.createPrivateDirectory(directory);
      path = directory.toRealPath();
    } catch (IOException e) {
      throw new StoreException(
          Reason.IO, "cannot make the data directory " + directory + ": " + why(e), e);
    }
    if (!OPEN_HERE.add(path)) {
      throw new StoreException(
          Reason.LOCKED, "data directory " + path + " is in use by this process already");
    }
    FileChannel channel = null;
    try {
      channel =
          FileChannel.open(
              path.resolve(LOCK_FILE),
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE);
      FileLock lock = channel.tryLock();
      if (lock == null) {
        throw new StoreException(Reason.LOCKED, lockedBy(path, channel));
      }
      // Each of the next steps may write, so a full disk needs its reserve now.
      SpareFile.maybeGiveUp(path);
      writeProcessId(path, channel);
      SetAside.finish(path);
      syncNames(path, points);
      return new DataDirectory(path, channel, lock, points, identityOf(path, brokerId, points));
    } catch (IOException e) {
      release(path, channel);
      throw new StoreException(
          Reason.IO, "cannot use the data directory " + path + ": " + why(e), e);
    } catch (StoreException e) {
      release(path, channel);
      throw e;
    }
  }

  private static final java.nio.charset.Charset UTF_8 = StandardCharsets.UTF_8;

  /**
   * Writes the process id into the lock file. A failure is only logged: just a message needs it.
   */
  private static void writeProcessId(Path path, FileChannel channel) {
    try {
      FileChannel _ = channel.truncate(0);
      SafeFiles.writeFully(
          channel, ByteBuffer.wrap((ProcessHandle.current().pid() + "\n").getBytes(UTF_8)), 0);
    } catch (IOException e) {
      LOG.warn("cannot write the process id to {}: {}", path.resolve(LOCK_FILE), e.toString());
    }
  }

  /**
   * Syncs the directory before anything is read. A process that ended between a file's rename and
   * the directory's sync leaves a name that a power loss could still undo.
   */
  private static void syncNames(Path path, CrashPoints points) throws IOException {
    points.before(DurableStep.DIRECTORY_SYNC);
    SafeFiles.syncDirectory(path);
    points.after(DurableStep.DIRECTORY_SYNC);
  }

  private static String lockedBy(Path path, FileChannel channel) throws IOException {
    String pid = FileContent.of(channel::read, ByteBuffer.allocate(32)).text().strip();
    return "data directory "
        + path
        + " is in use by another process"
        + (pid.matches("[0-9]+") ? " (pid " + pid + ")" : "")
        + "; stop that process, or set another data directory";
  }

  private static void release(Path path, @Nullable FileChannel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot close the lock of " + path + ": " + e, e);
    } finally {
      OPEN_HERE.remove(path);
    }
  }

  private static DirectoryIdentity identityOf(Path path, int brokerId, CrashPoints points)
      throws IOException {
    DirectoryIdentity found = IdentityFiles.read(path, points);
    if (found == null) {
      return create(path, brokerId == 0 ? 1 : brokerId, points);
    }
    if (found.format() > DirectoryIdentity.FORMAT_REPAIRED) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          ("data directory " + path + " has format " + found.format())
              + (", this version knows up to " + DirectoryIdentity.FORMAT_REPAIRED)
              + ": start the newer version that wrote it");
    }
    if (found.format() < DirectoryIdentity.FORMAT) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          ("data directory " + path + " has format " + found.format())
              + (" of an early version, this one knows only " + DirectoryIdentity.FORMAT)
              + ": give the broker an empty directory");
    }
    if (brokerId != 0 && found.brokerId() != brokerId) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          ("data directory " + path + " belongs to broker " + found.brokerId())
              + (", this is broker " + brokerId)
              + ": give each broker a directory of its own, or correct broker-id");
    }
    return found;
  }

  /** Explains a failure in words, because the messages of these exceptions are only a file name. */
  private static String why(IOException e) {
    if (e instanceof FileAlreadyExistsException) {
      return e.getMessage() + " is a file, not a directory";
    }
    if (e instanceof AccessDeniedException) {
      return "no permission for " + e.getMessage();
    }
    if (e instanceof NoSuchFileException) {
      return e.getMessage() + " cannot be made there";
    }
    return String.valueOf(e.getMessage());
  }

  /** Tells an operator what to do with a directory that cannot be trusted. */
  static final String RESEED =
      "if the other brokers have all of its data, move the directory away and start the broker with"
          + " an empty one";

  private static DirectoryIdentity create(Path path, int brokerId, CrashPoints points)
      throws IOException {
    try (Stream<Path> found = Files.list(path)) {
      for (Path other : found.toList()) {
        String name = other.getFileName().toString();
        boolean ours = name.equals(LOCK_FILE) || IdentityFiles.WITHOUT_IDENTITY.contains(name);
        if (!ours && !SetAside.stays(name)) {
          throw new StoreException(
              Reason.WRONG_DIRECTORY,
              ("data directory " + path + " has no " + IdentityFiles.NAME + " but is not empty (")
                  + (name + " is there): give an empty directory, or the right one"));
        }
      }
    }
    DirectoryIdentity made =
        new DirectoryIdentity(
            DirectoryIdentity.FORMAT, brokerId, UUID.randomUUID(), "", new TreeMap<>(), false, 0);
    IdentityFiles.write(path, made, points);
    return made;
  }

  /** The directory's path, with symbolic links resolved. */
  public Path path() {
    return path;
  }

  /** The broker that it belongs to. */
  public int brokerId() {
    return identity.brokerId();
  }

  /** The random id given to the directory at its creation; a new disk has a new one. */
  public UUID incarnation() {
    return identity.incarnation();
  }

  /** The cluster that the broker belongs to; empty as long as that is not known. */
  public String clusterId() {
    return identity.clusterId();
  }

  /**
   * Keeps the cluster's id for ever; on stable storage when it returns.
   *
   * @throws StoreException WRONG_DIRECTORY if it has another one already
   */
  public synchronized void setClusterId(String clusterId) {
    if (identity.clusterId().equals(clusterId)) {
      return;
    }
    if (clusterId.isEmpty() || clusterId.lines().count() != 1) {
      throw new IllegalArgumentException("not a cluster id: " + clusterId);
    }
    if (!identity.clusterId().isEmpty()) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          ("data directory " + path + " belongs to cluster " + identity.clusterId())
              + (", this is cluster " + clusterId));
    }
    save(identity.withClusterId(clusterId));
  }

  /** Brokers that this one formed its cluster with and their incarnations; empty if it has not. */
  public SortedMap<Integer, String> formedWith() {
    return new TreeMap<>(identity.formedWith());
  }

  /** Keeps who formed the cluster; on stable storage when it returns. */
  public synchronized void setFormedWith(SortedMap<Integer, String> incarnations) {
    save(identity.withFormedWith(incarnations));
  }

  /** A metadata revision at which the cluster enforced security; 0 if it does not enforce it. */
  public long securedRevision() {
    return identity.securedRevision();
  }

  /** Stores the security mark durably. The first mark raises the directory's format for good. */
  public synchronized void setSecuredRevision(long revision) {
    if (revision != identity.securedRevision()) {
      save(identity.withSecuredRevision(revision));
    }
  }

  /**
   * The note stored under this name; null if none. An unreadable one is a single zero byte, so that
   * its reader treats it as damaged.
   *
   * @param name lower-case letters
   */
  public byte @Nullable [] note(String name) {
    Path file = path.resolve("almadia-" + name + ".note");
    try {
      if (!Files.exists(file)) {
        return null;
      }
      FileContent content = FileContent.of(file);
      if (!content.isWhole()) {
        LOG.warn("the device cannot read {}: check the disk", file);
        return new byte[1];
      }
      return content.toArray();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot read " + file + ": " + why(e), e);
    }
  }

  /** Replaces a small note durably. One thread at a time. */
  public void keepNote(String name, byte[] content) {
    Path file = path.resolve("almadia-" + name + ".note");
    try {
      SafeFiles.replace(file, content, CrashPoints.NONE);
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot write " + file, e);
    }
  }

  /** Stores a file of a replaced replica durably, in a set-aside folder. */
  public void keepReplaced(String name, byte[] content) {
    Path folder = path.resolve(SetAside.REPLICAS);
    try {
      SafeFiles.createPrivateDirectory(folder);
      SafeFiles.syncDirectory(path);
      SafeFiles.replace(folder.resolve(name), content, CrashPoints.NONE);
    } catch (IOException e) {
      throw new StoreException(
          Reason.IO, "cannot write " + folder.resolve(name) + ": " + e.getMessage(), e);
    }
  }

  /**
   * Moves the directory's content into a subfolder, so that the next start is empty and has a new
   * incarnation. The store must be closed, and only {@link #close} may follow.
   *
   * @param name distinguishes the folder from earlier ones
   * @return the folder
   */
  public Path setAside(String name) {
    try {
      return SetAside.all(path, name);
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot set aside what is in " + path + ": " + e, e);
    }
  }

  /**
   * What the directory holds now, and what it has set aside.
   *
   * @param bytes size of the files that are not set aside
   * @param asideFolders folders of earlier content, and of repairs
   */
  public record Usage(long bytes, long freeBytes, int asideFolders) {}

  /** Looks at all files, so the store should be closed. */
  public Usage usage() {
    try {
      return SetAside.usage(path);
    } catch (IOException | UncheckedIOException e) {
      throw new StoreException(Reason.IO, "cannot list " + path + ": " + e, e);
    }
  }

  /** The test hook for all durable steps in this directory. */
  CrashPoints points() {
    return points;
  }

  /** Whether the store was completely made before. */
  synchronized boolean isReady() {
    return identity.ready();
  }

  synchronized boolean hasPayloadFiles() {
    return identity.format() >= DirectoryIdentity.FORMAT_PAYLOAD_FILES;
  }

  /** Raises the format for good, so that versions without payload files refuse the directory. */
  void setPayloadFiles() {
    raiseFormat(DirectoryIdentity.FORMAT_PLACED_HEADERS);
  }

  /** Raises the format for good, so that versions without segments refuse the directory. */
  void setSegments() {
    raiseFormat(DirectoryIdentity.FORMAT_SEGMENTS);
  }

  /** Raises the format for good, so that versions without held replicas refuse the directory. */
  void setRepaired() {
    raiseFormat(DirectoryIdentity.FORMAT_REPAIRED);
  }

  private synchronized void raiseFormat(int format) {
    if (identity.format() < format) {
      save(identity.withFormat(format));
    }
  }

  /** Records that the store is complete. From now on, a missing store counts as damage. */
  synchronized void setReady() {
    save(identity.withReady());
  }

  private void save(DirectoryIdentity changed) {
    try {
      IdentityFiles.write(path, changed, points);
      identity = changed;
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot write the identity of " + path, e);
    }
  }

  /** Lets another process use it. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      lock.release();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot unlock " + path + ": " + e, e);
    } finally {
      release(path, lockChannel);
    }
  }
}
