// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The shared control values that {@code faults.c} reads in a broker. Changes take effect
 * immediately. Any thread.
 */
final class FaultPage {
  /** {@code faults.c} describes each of these. */
  enum Harm {
    CLOCK_MILLIS(0),
    STALLED(1),
    SLOW_MICROS(2),
    SYNC_ERROR(3),
    WRONG_READS_PER_MILLION(4),
    NOTING(5),
    READ_ERROR(6);

    private final int place;

    Harm(int place) {
      this.place = place;
    }
  }

  private final Path file;
  private final MappedByteBuffer numbers;

  private FaultPage(Path file, MappedByteBuffer numbers) {
    this.file = file;
    this.numbers = numbers;
  }

  static FaultPage create(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long bytes = (long) Harm.values().length * Long.BYTES;
      MappedByteBuffer numbers = channel.map(FileChannel.MapMode.READ_WRITE, 0, bytes);
      numbers.order(ByteOrder.nativeOrder());
      return new FaultPage(file, numbers);
    }
  }

  Path file() {
    return file;
  }

  /** Where {@code faults.c} notes what failed syncs have not written. */
  Path notes() {
    return file.resolveSibling(file.getFileName() + ".lost");
  }

  void set(Harm harm, long value) {
    var _ = numbers.putLong(harm.place * Long.BYTES, value);
  }
}
