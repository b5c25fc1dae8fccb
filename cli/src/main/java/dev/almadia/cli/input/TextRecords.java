// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads one record per line: the value, and the key if there is a separator. Likely mistakes get a
 * warning. One thread.
 */
public final class TextRecords implements RecordInput {
  private static final byte[] CARRIAGE_RETURN = {'\r'};

  private final LineReader lines;
  private final byte @Nullable [] separator;
  private final String withoutSeparator;
  private final LineWarnings remarks;
  private final boolean isJson;
  private @Nullable ByteString tombstone;
  private long number;

  /**
   * Lines that are not read yet.
   *
   * @param separator what stands before its first place in a line is the key; null for no keys
   * @param notes hears at once what the user should know
   */
  public TextRecords(LineReader lines, @Nullable String separator, Consumer<String> notes) {
    this(lines, separator, false, notes);
  }

  /** If the values are JSON, empty lines are skipped. */
  public TextRecords(
      LineReader lines, @Nullable String separator, boolean isJson, Consumer<String> notes) {
    this.isJson = isJson;
    this.lines = lines;
    this.separator = separator == null ? null : separator.getBytes(StandardCharsets.UTF_8);
    this.withoutSeparator =
        separator == null
            ? ""
            : String.format(
                Locale.ROOT,
                "it has no '%s', so its record has no key of its own",
                separator.replace("\t", "\\t"));
    this.remarks = new LineWarnings(notes);
  }

  /** A line with a key and this text as its value becomes a record without a value. */
  public TextRecords withTombstone(@Nullable String text) {
    tombstone = text == null ? null : ByteString.copyFromUtf8(text);
    return this;
  }

  @Override
  public @Nullable Item next() throws IOException {
    byte[] line = lines.next();
    for (; isJson && line != null && isBlank(line); line = lines.next()) {
      number++;
    }
    if (line == null) {
      return null;
    }
    number++;
    ByteString bytes = ByteString.copyFrom(line);
    Record.Builder record = Record.newBuilder().setValue(bytes);
    int end = separator == null ? -1 : indexOf(line, separator);
    if (separator != null && end >= 0) {
      record.setKey(bytes.substring(0, end)).setValue(bytes.substring(end + separator.length));
      if (record.getValue().equals(tombstone)) {
        record.clearValue();
      }
    } else if (separator != null) {
      remarks.add(number, withoutSeparator);
    } else if (isBlank(line)) {
      remarks.add(number, "it is empty, and is sent as an empty record");
    }
    if (number == 1 && lines.isOpen() && indexOf(line, CARRIAGE_RETURN) >= 0) {
      throw new BadInputException(
          number, "it has only line ends of old Macs (CR); convert them: tr '\\r' '\\n' <FILE");
    }
    return new Item(record.build(), null, null, number, lines.isOpen());
  }

  private static boolean isBlank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t') {
        return false;
      }
    }
    return true;
  }

  private static int indexOf(byte[] line, byte[] part) {
    for (int i = 0; i + part.length <= line.length; i++) {
      if (Arrays.equals(line, i, i + part.length, part, 0, part.length)) {
        return i;
      }
    }
    return -1;
  }

  @Override
  public boolean hasBuffered() {
    return lines.hasBuffered();
  }

  @Override
  public List<String> remarks() {
    return remarks.all();
  }
}
