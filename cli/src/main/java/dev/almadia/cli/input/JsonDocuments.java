// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.FieldType.Form;
import dev.almadia.v1.Record;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads one value per JSON document. A document may span lines. An array is a list of documents,
 * unless the schema takes arrays. Only the current document is in memory. One thread.
 *
 * <p>It only finds where documents end. The broker parses them, so it gets their bytes unchanged.
 */
public final class JsonDocuments implements RecordInput {
  private final InputStream in;
  private final InputSchema schema;
  private final LineWarnings remarks;
  private final byte[] buffer = new byte[64 << 10];
  private int position;
  private int limit;
  private long lineNumber = 1;
  private long number;
  private boolean isInArray;

  public JsonDocuments(InputStream in, InputSchema schema, Consumer<String> notes) {
    this.in = in;
    this.schema = schema;
    this.remarks = new LineWarnings(notes);
  }

  @Override
  public @Nullable Item next() throws IOException {
    if (!findDocument()) {
      return null;
    }
    number = Math.max(lineNumber, number + 1);
    Record record = Record.newBuilder().setValue(document()).build();
    int after = peek();
    if (isInArray && after < 0) {
      throw unclosed();
    }
    if (after == ',') {
      position++;
    }
    return new Item(record, null, null, number, after < 0);
  }

  private boolean findDocument() throws IOException {
    for (int next = peek(); next >= 0; next = peek()) {
      if (next == '[' && !isInArray && isList()) {
        isInArray = true;
      } else if (next == ']' && isInArray) {
        isInArray = false;
      } else if (!isSpace(next)) {
        return true;
      }
      advance();
    }
    if (isInArray) {
      throw unclosed();
    }
    return false;
  }

  private boolean isList() {
    FieldType type = schema.typeOf(null);
    if (type.takes(Form.ARRAY) && type.takes(Form.OBJECT)) {
      remarks.add(
          lineNumber,
          "the schema also takes arrays, so this array is one record; to split it: jq -c '.[]'");
    }
    return !type.takes(Form.ARRAY);
  }

  /** A broken document ends where that is evident, so that it does not swallow the next ones. */
  private ByteString document() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int depth = 0;
    int previous = ',';
    boolean isInString = false;
    boolean isEscaped = false;
    for (int next = peek(); next >= 0; next = peek()) {
      boolean isLineEnd = next == '\n' || next == '\r';
      if (isInString) {
        if (isLineEnd) {
          break;
        }
        isInString = isEscaped || next != '"';
        isEscaped = !isEscaped && next == '\\';
      } else {
        boolean opens = next == '{' || next == '[';
        boolean ends = isInArray ? next == ',' || next == ']' : isLineEnd;
        if (depth <= 0 ? ends : opens && ":,[".indexOf(previous) < 0) {
          break;
        }
        depth += opens ? 1 : next == '}' || next == ']' ? -1 : 0;
        isInString = next == '"';
        previous = isSpace(next) ? previous : next;
      }
      bytes.write(next);
      advance();
      LineReader.checkLength(number, bytes.size());
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }

  private BadInputException unclosed() {
    return new BadInputException(lineNumber, "the input ends within an array", true);
  }

  private static boolean isSpace(int next) {
    return next == ' ' || next == '\t' || next == '\n' || next == '\r';
  }

  /** The next byte; -1 at the end. */
  private int peek() throws IOException {
    while (position == limit) {
      position = 0;
      limit = in.read(buffer);
    }
    return limit < 0 ? -1 : buffer[position] & 0xff;
  }

  private void advance() {
    lineNumber += buffer[position++] == '\n' ? 1 : 0;
  }

  @Override
  public boolean hasBuffered() {
    return position < limit;
  }

  @Override
  public List<String> remarks() {
    return remarks.all();
  }
}
