// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import dev.almadia.storage.objects.ObjectStore.Item;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Keeps objects as files in a directory, which it creates with the first one. A directory that has
 * vanished is created again only on request: its mount may be gone, and the disk beneath is the
 * wrong place.
 */
final class ObjectDirectory implements ObjectStore {
  /** The valid keys. Keys come from manifests too, and must not lead out of the directory. */
  private static final Pattern KEY = Pattern.compile("([\\w-][\\w.-]*+/?)*+");

  /** Unfinished files begin with it, and no key does. */
  private static final String UNFINISHED = ".";

  private static final long UNFINISHED_MS_MAX = TimeUnit.DAYS.toMillis(1);

  /** Reads go in pieces of this size, so that a slow network share still shows progress. */
  private static final int PIECE_BYTES = 256 << 10;

  private final Path top;

  // Set by any thread that finds the directory.
  private volatile boolean hasExisted;

  ObjectDirectory(Path top) {
    this.top = top.toAbsolutePath();
  }

  private Path pathOf(String key) {
    if (!KEY.matcher(key).matches()) {
      throw ObjectStoreException.unavailable("a key has a character that no key may have");
    }
    return top.resolve(key);
  }

  @Override
  public void create() {
    try {
      createTop();
    } catch (IOException e) {
      throw failure("create", top, e);
    }
  }

  private void createTop() throws IOException {
    if (!Files.isDirectory(top)) {
      sync(Objects.requireNonNull(Files.createDirectories(top).getParent()));
    }
    hasExisted = true;
  }

  @Override
  public void put(String key, Content content) {
    MessageDigest digest = Content.newMd5();
    write(
        key,
        unfinished -> {
          try (InputStream in = new DigestInputStream(content.open(), digest);
              OutputStream out = Files.newOutputStream(unfinished)) {
            in.transferTo(out);
          }
          if (!Base64.getEncoder().encodeToString(digest.digest()).equals(content.md5())) {
            throw new IOException("the content has changed while it was read");
          }
        });
  }

  @Override
  public void copy(String fromKey, String toKey) {
    Path from = pathOf(fromKey);
    if (Files.notExists(from)) {
      throw ObjectStoreException.notFound(fromKey);
    }
    write(
        toKey,
        unfinished -> {
          try (OutputStream out = Files.newOutputStream(unfinished)) {
            Files.copy(from, out);
          }
        });
  }

  private interface Filler {
    void fill(Path file) throws IOException;
  }

  private void write(String key, Filler filler) {
    Path file = pathOf(key);
    try {
      Path unfinished = begin(Objects.requireNonNull(file.getParent()));
      try {
        filler.fill(unfinished);
        sync(unfinished);
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(unfinished);
      }
      for (Path folder = file.getParent();
          folder != null && folder.startsWith(top);
          folder = folder.getParent()) {
        sync(folder);
      }
    } catch (IOException e) {
      throw failure("write", file, e);
    }
  }

  /**
   * Creates a folder and a temporary file in it, under the lock: a deletion removes empty folders.
   */
  private synchronized Path begin(Path folder) throws IOException {
    if (!hasExisted) {
      createTop();
    } else if (!Files.isDirectory(top)) {
      throw new IOException(top + " has vanished; mount it again");
    }
    return Files.createTempFile(Files.createDirectories(folder), UNFINISHED, "");
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  @Override
  public byte[] get(String key, long position, int length) {
    return get(key, position, length, () -> {});
  }

  @Override
  public byte[] get(String key, long position, int length, Runnable onBytes) {
    Path file = pathOf(key);
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try (FileChannel channel = FileChannel.open(file)) {
      hasExisted = true;
      while (bytes.position() < length) {
        bytes.limit(bytes.position() + Math.min(length - bytes.position(), PIECE_BYTES));
        if (channel.read(bytes, position + bytes.position()) < 0) {
          throw ObjectStoreException.damaged(key, "it is too short");
        }
        onBytes.run();
      }
      return bytes.array();
    } catch (NoSuchFileException e) {
      throw ObjectStoreException.notFound(key);
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  @Override
  public List<Item> list(String folder) {
    Path path = pathOf(folder);
    List<Item> items = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
      for (Path file : files) {
        add(file, items);
      }
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException | DirectoryIteratorException e) {
      throw failure("list", path, e);
    }
    items.sort(Comparator.comparing(Item::name));
    return Collections.unmodifiableList(items);
  }

  /** Adds a file to a listing. It deletes an old unfinished file, which a crash has left. */
  private static void add(Path file, List<Item> items) throws IOException {
    BasicFileAttributes found;
    try {
      found = Files.readAttributes(file, BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      return; // deleted meanwhile
    }
    String name = file.getFileName().toString();
    long writtenMs = found.lastModifiedTime().toMillis();
    if (!name.startsWith(UNFINISHED)) {
      items.add(
          found.isDirectory()
              ? new Item(name + "/", 0, 0)
              : new Item(name, found.size(), writtenMs));
    } else if (name.matches("\\.\\d+")
        && System.currentTimeMillis() - writtenMs > UNFINISHED_MS_MAX) {
      boolean _ = file.toFile().delete();
    }
  }

  @Override
  public synchronized void delete(String key) {
    Path file = pathOf(key);
    try {
      Files.deleteIfExists(file);
      Path folder = file.getParent();
      while (folder != null && !folder.equals(top) && folder.toFile().delete()) {
        folder = folder.getParent();
      }
    } catch (IOException e) {
      throw failure("delete", file, e);
    }
  }

  private static ObjectStoreException failure(String what, Path path, Exception cause) {
    return ObjectStoreException.unavailable(
        "cannot "
            + what
            + " "
            + path
            + ": "
            + (cause instanceof AccessDeniedException ? "no permission" : cause.getMessage()));
  }
}
