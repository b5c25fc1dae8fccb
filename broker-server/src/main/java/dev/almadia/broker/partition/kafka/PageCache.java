// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import com.google.common.base.Throwables;
import dev.almadia.internal.v1.KafkaFileRange;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Asks the kernel whether ranges of a file are in memory. Any thread. */
final class PageCache {
  /** Null if this JVM cannot unmap a file. */
  private static final @Nullable MethodHandle UNMAP = findUnmap();

  /** A system call filter may forbid mincore. */
  private static final AtomicBoolean IS_REFUSED = new AtomicBoolean();

  private PageCache() {}

  /** Java 17 has no public way. */
  private static @Nullable MethodHandle findUnmap() {
    try {
      Class<?> unsafe = Class.forName("sun.misc.Unsafe");
      Field instance = unsafe.getDeclaredField("theUnsafe");
      instance.setAccessible(true);
      MethodHandle unmap =
          MethodHandles.lookup()
              .unreflect(unsafe.getMethod("invokeCleaner", ByteBuffer.class))
              .bindTo(instance.get(null));
      unmap.invoke(ByteBuffer.allocateDirect(1));
      return unmap;
    } catch (Throwable e) {
      LoggerFactory.getLogger(PageCache.class)
          .info("sendfile is not used, because this JVM cannot unmap a file: {}", e.toString());
      return null;
    }
  }

  /**
   * Whether all pages of these ranges are in the page cache; false if that is not known. The
   * question is mincore(2), which needs a mapping. Nothing reads through it, so it loads no page.
   */
  static boolean holds(String file, List<KafkaFileRange> ranges) {
    if (UNMAP == null || IS_REFUSED.get()) {
      return false;
    }
    long start = Long.MAX_VALUE;
    long end = 0;
    for (KafkaFileRange range : ranges) {
      start = Math.min(start, range.getPosition());
      end = Math.max(end, range.getPosition() + range.getBytes());
    }
    MappedByteBuffer mapped;
    try (FileChannel channel = FileChannel.open(Path.of(file))) {
      mapped = channel.map(FileChannel.MapMode.READ_ONLY, start, end - start);
    } catch (IOException e) {
      return false;
    }
    try {
      for (KafkaFileRange range : ranges) {
        if (!mapped.slice((int) (range.getPosition() - start), range.getBytes()).isLoaded()) {
          return false;
        }
      }
      return true;
    } catch (Exception e) { // isLoaded throws an IOException that it does not declare.
      if (!IS_REFUSED.getAndSet(true)) {
        LoggerFactory.getLogger(PageCache.class)
            .warn("sendfile is not used, because the system call mincore fails: {}", e.toString());
      }
      return false;
    } finally {
      unmap(UNMAP, mapped);
    }
  }

  /** Until a garbage collection unmaps it, a deleted file would keep its disk space. */
  private static void unmap(MethodHandle unmap, ByteBuffer mapped) {
    try {
      unmap.invoke(mapped);
    } catch (Throwable e) {
      Throwables.throwIfUnchecked(e);
      throw new IllegalStateException(e);
    }
  }
}
