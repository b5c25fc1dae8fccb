// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.codec.text.RecordInput;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Leaves out the records that begin before a line. They are still parsed, as is a header. */
record LaterLines(RecordInput source, long firstLine) implements RecordInput {
  @Override
  public @Nullable Item next() throws IOException {
    Item item = source.next();
    while (item != null && item.number() < firstLine) {
      item = source.next();
    }
    return item;
  }

  @Override
  public boolean hasBuffered() {
    return source.hasBuffered();
  }

  @Override
  public List<String> remarks() {
    return source.remarks();
  }
}
