// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Punches and finds holes with Linux's system calls, for which Java has no methods. Any thread. */
final class SparseFiles {
  private static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int O_WRONLY_CLOEXEC = 0x80001;
  private static final int SEEK_HOLE = 4;
  private static final int PUNCH_HOLE_KEEP_SIZE = 3;
  private static final int ENOSPC = 28;

  /** Bytes of a file. */
  record Range(long position, long bytes) {}

  private SparseFiles() {}

  /**
   * Gives the blocks of these ranges back to the file system. They then read as zeros.
   *
   * @throws IOException also if the system or the file system has no holes
   */
  static void punch(Path file, List<Range> ranges) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      Call fallocate =
          new Call(
              arena,
              "fallocate",
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG));
      try (OpenFile open = new OpenFile(arena, file, O_WRONLY_CLOEXEC)) {
        for (Range range : ranges) {
          long _ =
              fallocate.run(open.descriptor, PUNCH_HOLE_KEEP_SIZE, range.position(), range.bytes());
        }
      }
    }
    // A file system may count the blocks as free only after its next commit.
    try (FileChannel channel = FileChannel.open(file)) {
      SafeFiles.sync(channel, true);
    }
  }

  /** Whether a file has a hole, or that cannot be found out. Only Linux gets holes punched. */
  static boolean mayHaveHoles(Path file) {
    if (!IS_LINUX) {
      return false;
    }
    try (Arena arena = Arena.ofConfined();
        OpenFile open = new OpenFile(arena, file, O_RDONLY_CLOEXEC)) {
      Call lseek =
          new Call(arena, "lseek", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_INT));
      long bytes = Files.size(file);
      // The end of a file counts as its last hole.
      return bytes > 0 && lseek.run(open.descriptor, 0L, SEEK_HOLE) < bytes;
    } catch (IOException _) {
      return true;
    }
  }

  private static final class OpenFile implements AutoCloseable {
    private final Call close;
    private final int descriptor;

    OpenFile(Arena arena, Path file, int flags) throws IOException {
      Call open = new Call(arena, "open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
      close = new Call(arena, "close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
      descriptor = Math.toIntExact(open.run(arena.allocateFrom(file.toString()), flags));
    }

    @Override
    public void close() throws IOException {
      long _ = close.run(descriptor);
    }
  }

  /** A function of the C library that returns -1 and sets errno if it fails. */
  private static final class Call {
    private final String name;
    private final MethodHandle handle;
    private final MemorySegment errno;

    @SuppressWarnings("restricted")
    Call(Arena arena, String name, FunctionDescriptor type) throws IOException {
      this.name = name;
      try {
        Linker linker = Linker.nativeLinker();
        handle =
            linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name),
                type,
                Linker.Option.captureCallState("errno"));
        errno = arena.allocate(Linker.Option.captureStateLayout());
      } catch (RuntimeException e) {
        throw new IOException(name + " cannot be called: " + e, e);
      }
    }

    long run(Object... arguments) throws IOException {
      List<Object> all = new ArrayList<>(List.of(arguments));
      all.addFirst(errno);
      long result;
      try {
        result = ((Number) handle.invokeWithArguments(all)).longValue();
      } catch (Throwable e) {
        throw new IllegalStateException("the call of " + name + " failed", e);
      }
      if (result >= 0) {
        return result;
      }
      // On Linux, errno is the only state that a call can capture.
      int code = errno.get(JAVA_INT, 0);
      String what = name + " failed with errno " + code;
      throw code == ENOSPC ? FullDisk.failure(what) : new IOException(what);
    }
  }
}
