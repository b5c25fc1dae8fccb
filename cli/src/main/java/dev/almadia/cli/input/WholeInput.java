// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Reads all of an input as the value of one record, byte for byte. One thread. */
public final class WholeInput implements RecordInput {
  private final InputStream in;
  private boolean isRead;

  public WholeInput(InputStream in) {
    this.in = in;
  }

  @Override
  public @Nullable Item next() throws IOException {
    if (isRead) {
      return null;
    }
    isRead = true;
    byte[] bytes = in.readNBytes(LineReader.LINE_BYTES_MAX + 1);
    LineReader.checkLength(0, bytes.length);
    return new Item(
        Record.newBuilder().setValue(ByteString.copyFrom(bytes)).build(), null, null, 1, false);
  }

  @Override
  public boolean hasBuffered() {
    return false;
  }
}
