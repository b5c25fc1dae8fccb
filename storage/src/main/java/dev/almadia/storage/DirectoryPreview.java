// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a data directory shows before it is opened. Reading it takes no lock and changes nothing, so
 * it works beside a running broker. Any thread.
 */
public final class DirectoryPreview {
  private final Set<String> names;
  private final @Nullable DirectoryIdentity identity;

  private DirectoryPreview(Set<String> names, @Nullable DirectoryIdentity identity) {
    this.names = names;
    this.identity = identity;
  }

  /**
   * Reads a directory, which need not exist. A damaged identity counts as none; {@link
   * DataDirectory#open} reports it.
   *
   * @throws IOException if the directory cannot be listed
   */
  public static DirectoryPreview of(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return new DirectoryPreview(
          files.map(file -> file.getFileName().toString()).collect(Collectors.toSet()),
          IdentityFiles.peek(directory));
    } catch (NoSuchFileException _) {
      return new DirectoryPreview(Set.of(), null);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Whether a broker has used it, even if it has set all its data aside since. */
  public boolean isUsed() {
    return names.stream()
        .anyMatch(
            name -> name.startsWith(IdentityFiles.NAME) || name.startsWith(SetAside.FOLDER_PREFIX));
  }

  /** Whether its broker has begun or joined a cluster with it. */
  public boolean hasEntered() {
    return identity != null
        && (!identity.clusterId().isEmpty() || !identity.formedWith().isEmpty());
  }

  /** Whether its cluster enforced security when the broker last ran. */
  public boolean isSecured() {
    return identity != null && hasEntered() && identity.securedRevision() > 0;
  }

  /** Whether it has a {@linkplain DataDirectory#note note} of this name. */
  public boolean hasNote(String name) {
    return names.contains("almadia-" + name + ".note");
  }
}
