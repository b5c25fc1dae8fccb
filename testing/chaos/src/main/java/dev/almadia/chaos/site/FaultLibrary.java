// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compiles {@code faults.c} for this machine. Preloaded into a broker, it injects disk and clock
 * faults.
 */
final class FaultLibrary {
  private static final String SOURCE = "faults.c";

  private final @Nullable Path library;
  private final String missing;

  private FaultLibrary(@Nullable Path library, String missing) {
    this.library = library;
    this.missing = missing;
  }

  /** Compiles it into a directory, if this machine can. */
  static FaultLibrary compile(Path directory) {
    if (!Files.exists(Path.of("/proc/self/fd"))) {
      return new FaultLibrary(null, "needs Linux");
    }
    if (!Shell.has("cc")) {
      return new FaultLibrary(null, "needs a C compiler, cc (Debian: apt install gcc libc6-dev)");
    }
    Path source = directory.resolve(SOURCE);
    Path library = directory.resolve("faults.so");
    try (InputStream input = FaultLibrary.class.getResourceAsStream(SOURCE)) {
      if (input == null) {
        throw new IllegalStateException("no " + SOURCE + " beside this class");
      }
      Files.write(source, input.readAllBytes());
      Shell.run(
          "cc",
          "-O2",
          "-shared",
          "-fPIC",
          "-o",
          library.toString(),
          source.toString(),
          "-ldl",
          "-pthread");
      return new FaultLibrary(library, "");
    } catch (SiteException e) {
      return new FaultLibrary(
          null, "needs a C compiler that works (Debian: apt install gcc libc6-dev)");
    } catch (IOException e) {
      throw new SiteException("cannot write to " + directory, e);
    }
  }

  /** Why there is none, with what would help. */
  Optional<String> missing() {
    return library == null ? Optional.of(missing) : Optional.empty();
  }

  /** The environment variables that apply the page's faults to this data directory. */
  Map<String, String> environment(FaultPage page, Path data) throws IOException {
    if (library == null) {
      return Map.of();
    }
    String others = System.getenv().getOrDefault("LD_PRELOAD", "");
    return Map.of(
        "LD_PRELOAD", library + (others.isEmpty() ? "" : ":" + others),
        "CHAOS_PAGE", page.file().toString(),
        "CHAOS_LOST", page.notes().toString(),
        // As the system names open files.
        "CHAOS_DATA", data.toRealPath().toString());
  }
}
