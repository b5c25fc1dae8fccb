// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The real disk content under pages whose sync failed, as recorded by {@code faults.c}. */
final class LostPages {
  private static final int PAGE_BYTES = 4096;

  /** A file is identified by its inode, because it may be renamed. */
  private record Place(long inode, long startByte) {}

  private final Map<Place, byte[]> onDisk = new HashMap<>();

  private LostPages(ByteBuffer notes) {
    while (notes.remaining() >= 4 * Long.BYTES) {
      long inode = notes.getLong();
      long startByte = notes.getLong();
      long endByte = startByte + notes.getLong();
      int beforeBytes = (int) notes.getLong();
      int beforeAt = notes.position();
      for (long at = startByte; at < endByte; at += PAGE_BYTES) {
        Place place = new Place(inode, at);
        if (beforeBytes < 0) {
          onDisk.remove(place);
        } else if (!onDisk.containsKey(place)) {
          int from = (int) Math.min(beforeBytes, at - startByte);
          byte[] page = new byte[PAGE_BYTES];
          notes.get(beforeAt + from, page, 0, Math.min(PAGE_BYTES, beforeBytes - from));
          onDisk.put(place, page);
        }
      }
      notes.position(beforeAt + Math.max(0, beforeBytes));
    }
  }

  /**
   * Puts them back into the files below a directory that nobody uses, and ends the notes. Sizes of
   * files stay: they are no data.
   */
  static void putBack(Path notes, Path directory) throws IOException {
    if (!Files.exists(notes)) {
      return;
    }
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(notes)).order(ByteOrder.nativeOrder());
    LostPages pages = new LostPages(content);
    List<Path> files;
    try (Stream<Path> all = Files.walk(directory)) {
      files = all.filter(Files::isRegularFile).toList();
    }
    for (Path file : files) {
      pages.putBack(file);
    }
    Files.delete(notes);
  }

  private void putBack(Path file) throws IOException {
    long inode = (long) Files.getAttribute(file, "unix:ino");
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      long bytes = channel.size();
      Iterator<Map.Entry<Place, byte[]>> pages = onDisk.entrySet().iterator();
      while (pages.hasNext()) {
        Map.Entry<Place, byte[]> page = pages.next();
        Place place = page.getKey();
        if (place.inode() == inode) {
          long leftBytes = Math.max(0, bytes - place.startByte());
          ByteBuffer before = ByteBuffer.wrap(page.getValue());
          before.limit((int) Math.min(PAGE_BYTES, leftBytes));
          int _ = channel.write(before, place.startByte());
          pages.remove();
        }
      }
    }
  }
}
