// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Random;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the latency of a synced append, which every synced record waits for.
 *
 * <p>It measures both cases of a broker's journal: a growing file, where each sync also writes the
 * size, and an overwritten file. A new broker has growing files; later most are overwritten.
 */
@Command(
    name = "disk",
    description = {
      "Measure the latency of sequential appends with fdatasync in a directory. Every"
          + " synced write on that disk waits this long. Needs no broker.",
      "Needs up to 64 MiB, and deletes its file afterwards."
    },
    footer = {
      "  almadia bench disk --dir /var/lib/almadia",
      "  almadia bench disk --dir /var/lib/almadia --bytes 128KiB --duration 10s -o json",
      ""
    })
final class BenchDiskCommand extends ClientCommand {
  /** A broker's journal files have this size too. */
  private static final long FILE_BYTES = 32 << 20;

  private static final long BYTES_MAX = 16 << 20;

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "Directory on the disk to measure")
  private Path directory;

  @Option(
      names = "--bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Size of each append (default 4KiB)")
  private long bytes = 4 << 10;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of each run: growing file, overwritten file (default 5s)")
  private Duration duration = Duration.ofSeconds(5);

  private final JsonArray list = new JsonArray();
  private final Table table =
      new Table("FILE", "APPENDS/S", "MB/S", "P50 MS", "P99 MS", "P99.9 MS", "MAX MS");

  @Override
  public Integer call() {
    if (bytes < 1 || bytes > BYTES_MAX) {
      throw CliException.usage("--bytes must be from 1 to 16MiB");
    }
    if (!Files.isDirectory(directory)) {
      throw CliException.usage("--dir: there is no directory " + directory);
    }
    try {
      Path file = Files.createTempFile(directory, "almadia-bench-disk", ".tmp");
      try {
        measure(file, "growing", true);
        measure(file, "overwritten", false);
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot measure in '" + directory + "': " + Errors.why(e));
    }
    JsonObject tree = new JsonObject();
    tree.addProperty("directory", directory.toString());
    tree.addProperty("bytes", bytes);
    tree.add("files", list);
    output().tree(tree, table);
    return ExitCode.OK;
  }

  private void measure(Path file, String kind, boolean grows) throws IOException {
    byte[] random = new byte[(int) bytes];
    new Random(42).nextBytes(random);
    ByteBuffer data = ByteBuffer.allocateDirect(random.length).put(random).flip();
    Latencies latencies = new Latencies();
    long spentNanos = 0;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      if (!grows) {
        fill(channel, data);
      }
      long position = 0;
      while (spentNanos < duration.toNanos()) {
        if (position + bytes > FILE_BYTES) {
          position = 0;
          if (grows) {
            var _ = channel.truncate(0);
            channel.force(true);
          }
        }
        long startNanos = System.nanoTime();
        write(channel, data, position);
        channel.force(false);
        long tookNanos = System.nanoTime() - startNanos;
        latencies.add(tookNanos);
        spentNanos += tookNanos;
        position += bytes;
      }
    }
    report(kind, latencies, spentNanos / 1e9);
  }

  private void fill(FileChannel channel, ByteBuffer data) throws IOException {
    for (long position = 0; position < FILE_BYTES + bytes; position += bytes) {
      write(channel, data, position);
    }
    channel.force(true);
  }

  private static void write(FileChannel channel, ByteBuffer data, long position)
      throws IOException {
    ByteBuffer left = data.duplicate();
    while (left.hasRemaining()) {
      int _ = channel.write(left, position + left.position());
    }
  }

  private void report(String kind, Latencies latencies, double seconds) {
    double perSecond = latencies.count() / seconds;
    JsonObject item = new JsonObject();
    item.addProperty("file", kind);
    item.addProperty("appendsPerSecond", perSecond);
    item.addProperty("megabytesPerSecond", perSecond * bytes / 1e6);
    item.add("latencyMs", latencies.json());
    list.add(item);
    var _ =
        table.row(
            kind,
            Units.count((long) perSecond),
            String.format(Locale.ROOT, "%.1f", perSecond * bytes / 1e6),
            ms(latencies, 50),
            ms(latencies, 99),
            ms(latencies, 99.9),
            ms(latencies, 100));
  }

  private static String ms(Latencies latencies, double percent) {
    return String.format(Locale.ROOT, "%.3f", latencies.ms(percent));
  }
}
