// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.ByteString;
import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import de.siegmar.fastcsv.writer.QuoteStrategy;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntBiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as CSV in which text stays text for a spreadsheet, and from which {@code produce}
 * gets the same bytes again. The console's export writes the same cells. One thread.
 */
final class RecordCsv implements RecordOutput.Form {
  private static final List<String> COLUMNS =
      List.of(
          "topic,partition,partitions,offset,appended,timestamp,key,value,headers".split(",", -1));
  private static final Set<String> TEXT_COLUMNS = Set.of("topic", "key", "value", "headers");
  private static final String BASE64 = "base64:";

  /** A spreadsheet could run or convert a text that begins like this. */
  private static final Pattern NEEDS_APOSTROPHE =
      Pattern.compile(
          "[=+@＝＋－＠.('\\p{Z}\\p{C}\\p{Nd}\\p{Sc}-]|(?:true|false)\\z"
              + "|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?=.{0,37}\\z).*\\p{Nd}",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  /**
   * A spreadsheet that splits at semicolons ignores the quotes, so a cell begins after each
   * semicolon and line feed.
   */
  private static final Pattern INNER_FORMULA =
      Pattern.compile("[;\\n](?! *+-\\d[\\d.,]*+[;\\n])\"*+[\\p{Z}\\p{C}&&[^\\n]]*+[=+@＝＋－＠-]");

  private final ToIntBiFunction<String, ReadRecord> partitionCount;
  private final StringWriter line = new StringWriter();
  private final CsvWriter writer =
      CsvWriter.builder()
          .lineDelimiter(LineDelimiter.CRLF)
          .autoFlush(true)
          .quoteStrategy(
              new QuoteStrategy() {
                @Override
                public boolean quoteValue(int lineNumber, int column, String value) {
                  return TEXT_COLUMNS.contains(COLUMNS.get(column));
                }
              })
          .build(line);

  /** The function gives the number of partitions of a record's topic, or 0 if that is unknown. */
  RecordCsv(ToIntBiFunction<String, ReadRecord> partitionCount) {
    this.partitionCount = partitionCount;
  }

  /** Excel reads UTF-8 only after a byte order mark. */
  @Override
  public String head() {
    return "\uFEFF" + String.join(",", COLUMNS) + "\r\n";
  }

  @Override
  public byte[] format(String topic, ReadRecord read, DecodedRecord decoded) {
    Record record = read.record();
    int count = partitionCount.applyAsInt(topic, read);
    line.getBuffer().setLength(0);
    writer.writeRecord(
        Arrays.asList(
            text(topic),
            String.valueOf(read.partition()),
            count == 0 ? null : String.valueOf(count),
            String.valueOf(read.offset()),
            RecordFormat.isoTime(read.appendTimeMs()),
            RecordFormat.isoTime(read.timestampMs()),
            record.hasKey() ? content(record.getKey(), decoded.getKey()) : null,
            record.hasValue() ? content(record.getValue(), decoded.getValue()) : null,
            headers(record)));
    return line.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static String content(ByteString stored, DecodedData decoded) {
    ByteString bytes = decoded.getJson().isEmpty() ? stored : decoded.getJsonBytes();
    return RecordJson.utf8(bytes)
        .filter(RecordCsv::fitsInCell)
        .map(RecordCsv::text)
        .orElseGet(() -> BASE64 + Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  private static boolean fitsInCell(String text) {
    boolean mayBeSplit = false;
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (Character.isISOControl(next) && next != '\t' && next != '\n') {
        return false;
      }
      mayBeSplit |= next == ';' || next == '\n';
    }
    return !text.startsWith(BASE64) && !(mayBeSplit && INNER_FORMULA.matcher(text).find());
  }

  private static String text(String text) {
    return text.isEmpty() || NEEDS_APOSTROPHE.matcher(text).lookingAt() ? "'" + text : text;
  }

  private static @Nullable String headers(Record record) {
    return record.getHeadersCount() == 0
        ? null
        : RecordWriter.plain().headers(record).replace(";", "\\u003b");
  }
}
