// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;

/** The process's standard input. Java 17's bulk reads seek, which fails on a pipe; these do not. */
final class StandardInput extends FileInputStream {
  StandardInput() {
    super(FileDescriptor.in);
  }

  @Override
  public byte[] readNBytes(int length) throws IOException {
    return new DataInputStream(this).readNBytes(length);
  }

  @Override
  public byte[] readAllBytes() throws IOException {
    return readNBytes(Integer.MAX_VALUE);
  }
}
