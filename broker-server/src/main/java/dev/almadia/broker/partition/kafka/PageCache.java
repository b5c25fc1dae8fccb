// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.internal.v1.KafkaFileRange;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/** Asks the kernel whether ranges of a file are in memory. Any thread. */
final class PageCache {
  /** A system call filter may forbid mincore. */
  private static final AtomicBoolean IS_REFUSED = new AtomicBoolean();

  private PageCache() {}

  /**
   * Whether all pages of these ranges are in the page cache; false if that is not known. The
   * question is mincore(2), which needs a mapping. Nothing reads through it, so it loads no page.
   */
  static boolean holds(String file, List<KafkaFileRange> ranges) {
    if (IS_REFUSED.get()) {
      return false;
    }
    long start = Long.MAX_VALUE;
    long end = 0;
    for (KafkaFileRange range : ranges) {
      start = Math.min(start, range.getPosition());
      end = Math.max(end, range.getPosition() + range.getBytes());
    }
    // The arena unmaps the file at once, so that a deleted file does not keep its disk space.
    try (Arena arena = Arena.ofConfined();
        FileChannel channel = FileChannel.open(Path.of(file))) {
      MemorySegment mapped = channel.map(FileChannel.MapMode.READ_ONLY, start, end - start, arena);
      for (KafkaFileRange range : ranges) {
        if (!isLoaded(mapped.asSlice(range.getPosition() - start, range.getBytes()))) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isLoaded(MemorySegment pages) {
    try {
      return pages.isLoaded();
    } catch (Exception e) { // It throws an IOException that it does not declare.
      if (!IS_REFUSED.getAndSet(true)) {
        LoggerFactory.getLogger(PageCache.class)
            .warn("sendfile is not used, because the system call mincore fails: {}", e.toString());
      }
      return false;
    }
  }
}
