// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The file of {@link DiskProbe}. Nothing reads it. It is overwritten in place, so a probe needs no
 * free space and changes one block. One thread.
 */
final class ProbeFile {
  static final String NAME = "almadia.probe";

  private final Path file;
  private long probes;

  ProbeFile(Path dataDirectory) {
    file = dataDirectory.resolve(NAME);
  }

  void writeAndSync() throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      int _ = channel.write(ByteBuffer.allocate(Long.BYTES).putLong(0, ++probes), 0);
      channel.force(false);
    }
  }
}
