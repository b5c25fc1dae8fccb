// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a directory's identity in two files, because even an intact store cannot open without it.
 * The copy is used only if the first file is damaged or missing. Version 0.1 ignores the copy, so
 * it may be stale; it is then rewritten.
 */
final class IdentityFiles {
  static final String NAME = "almadia-broker.properties";
  private static final String COPY = NAME + ".copy";

  /** A directory without an identity may have these files. */
  static final Set<String> WITHOUT_IDENTITY = Set.of(NAME + ".tmp", COPY, COPY + ".tmp");

  private static final Logger LOG = LoggerFactory.getLogger(IdentityFiles.class);

  private IdentityFiles() {}

  static boolean areIn(Path directory) {
    return Files.exists(directory.resolve(NAME)) || Files.exists(directory.resolve(COPY));
  }

  /**
   * Reads the identity, and mends the file that is not as it should be.
   *
   * @return null if the directory has none
   * @throws StoreException CORRUPT if neither file can be used; INACCESSIBLE
   */
  static @Nullable DirectoryIdentity read(Path directory, CrashPoints points) throws IOException {
    Path file = directory.resolve(NAME);
    Path copy = directory.resolve(COPY);
    DirectoryIdentity identity;
    try {
      identity = Files.exists(file) ? DirectoryIdentity.decode(Files.readAllBytes(file)) : null;
    } catch (FileSystemException e) {
      throw StoreErrors.of(e, "cannot open", file);
    } catch (IOException | IllegalArgumentException e) {
      identity = restore(copy, file, points);
      if (identity == null) {
        throw new StoreException(
            Reason.CORRUPT,
            file + " is damaged (" + e.getMessage() + "); " + DataDirectory.RESEED,
            e);
      }
    }
    if (identity == null) {
      return restore(copy, file, points);
    }
    if (DirectoryIdentity.isKnown(identity.format())) {
      keepCopy(copy, identity.encode(), points);
    }
    return identity;
  }

  /** Reads the identity, and changes no file. Null if neither file can be used. */
  static @Nullable DirectoryIdentity peek(Path directory) {
    for (String name : List.of(NAME, COPY)) {
      try {
        return DirectoryIdentity.decode(Files.readAllBytes(directory.resolve(name)));
      } catch (IOException | IllegalArgumentException e) {
        LOG.debug("cannot use {} in {}: {}", name, directory, e.toString());
      }
    }
    return null;
  }

  /** Updates the copy. A failure is only logged, because a full disk must not stop the broker. */
  private static void keepCopy(Path copy, byte[] content, CrashPoints points) {
    try {
      if (!Files.exists(copy) || !Arrays.equals(FileContent.of(copy).toArray(), content)) {
        SafeFiles.replace(copy, content, points);
      }
    } catch (IOException e) {
      LOG.warn("cannot write {}: {}", copy, e.toString());
    }
  }

  /**
   * Restores the identity from its copy; null if that cannot be used. A copy from before the broker
   * joined a cluster is refused, because a stale one could make the broker vote twice. After the
   * join, only the security mark changes.
   */
  private static @Nullable DirectoryIdentity restore(Path copy, Path file, CrashPoints points)
      throws IOException {
    if (!Files.exists(copy)) {
      return null;
    }
    DirectoryIdentity identity;
    try {
      identity = DirectoryIdentity.decode(Files.readAllBytes(copy));
    } catch (FileSystemException e) {
      throw StoreErrors.of(e, "cannot open", copy);
    } catch (IOException | IllegalArgumentException e) {
      return null;
    }
    if (!identity.ready() || identity.clusterId().isEmpty()) {
      return null;
    }
    SafeFiles.replace(file, identity.encode(), points);
    LOG.warn("{} was damaged or missing; it was restored from {}", file, copy);
    return identity;
  }

  static void write(Path directory, DirectoryIdentity identity, CrashPoints points)
      throws IOException {
    SafeFiles.replace(directory.resolve(NAME), identity.encode(), points);
    keepCopy(directory.resolve(COPY), identity.encode(), points);
  }
}
