// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.codec.Searches;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.View;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tests records against all conditions of a filter, and counts what it could not look into. One
 * thread.
 */
public final class Search {
  /** Decoding takes many times a record's size in memory, so larger records stay as they are. */
  private static final int DECODED_BYTES_MAX = 1 << 20;

  /** So many characters at the start tell text from binary data. */
  private static final int SAMPLE_CHARS = 64;

  private static final Pattern SPACE_OUTSIDE_STRINGS =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*+\")|\\s++");

  private final Filter filter;
  private final Function<Record, DecodedRecord> decoder;
  private final boolean decodes;
  private final String key;
  private final String compactKey;
  private final String keyPrefix;
  private final @Nullable TextSearch text;
  private final @Nullable FieldSearch fields;
  private final SearchReport.Builder report = SearchReport.newBuilder();

  /** Throws a {@link BrokerException} unless the filter passes {@link #check}. */
  public Search(Filter filter, Function<Record, DecodedRecord> decoder) {
    this.filter = filter;
    this.decoder = decoder;
    decodes = readsKeys(filter) || readsValues(filter);
    key = filter.getKey().toStringUtf8();
    compactKey = SPACE_OUTSIDE_STRINGS.matcher(key).replaceAll("$1");
    keyPrefix = filter.getKeyPrefix().toStringUtf8();
    text = filter.getText().isEmpty() ? null : new TextSearch(filter.getText());
    ZoneId zone = zoneOf(filter.getTimeZone());
    fields = filter.getWhere().isEmpty() ? null : new FieldSearch(filter.getWhere(), zone);
  }

  /** Whether a condition looks at decoded keys. */
  public static boolean readsKeys(Filter filter) {
    return filter.hasKey() || !filter.getText().isEmpty() || Searches.hasDecodedPrefix(filter);
  }

  /** Whether a condition looks at decoded values. */
  public static boolean readsValues(Filter filter) {
    return !filter.getText().isEmpty() || !filter.getWhere().isEmpty();
  }

  /** Checks the conditions of a filter whose size is within its limit. */
  public static Decision<Ok> check(Filter filter) {
    if (filter.hasFromTimeMs()
        && filter.hasToTimeMs()
        && filter.getToTimeMs() < filter.getFromTimeMs()) {
      return Decision.refuse(
          Errors.invalid(
              "filter.to_time_ms",
              String.valueOf(filter.getToTimeMs()),
              "the end of the time range is before its start"));
    }
    if (filter.getKeyView() == View.UNRECOGNIZED || filter.getValueView() == View.UNRECOGNIZED) {
      return Decision.refuse(
          Errors.invalid(
              "filter.key_view, filter.value_view",
              filter.getKeyViewValue() + ", " + filter.getValueViewValue(),
              "must be views that this broker knows"));
    }
    try {
      ZoneId zone = zoneOf(filter.getTimeZone());
      if (!filter.getWhere().isEmpty()) {
        Where _ = new Where(filter.getWhere(), zone);
      }
      return Decision.ok();
    } catch (BrokerException e) {
      return Decision.refuse(e.error());
    }
  }

  private static ZoneId zoneOf(String name) {
    try {
      return name.isEmpty() ? ZoneOffset.UTC : ZoneId.of(name);
    } catch (DateTimeException e) {
      throw new BrokerException(
          Errors.invalid("filter.time_zone", name, "must be such as UTC, Europe/Madrid or +01:00"));
    }
  }

  /** All that it has looked at. */
  public SearchReport report() {
    return fields == null ? report.build() : Searches.add(report.build(), fields.report());
  }

  /** The bytes of the records that it has looked at, and of their decoded forms. */
  public long bytes() {
    return report.getBytes();
  }

  public boolean matches(Record record, long appendTimeMs) {
    int bytes = record.getSerializedSize();
    report.setRecords(report.getRecords() + 1).setBytes(report.getBytes() + bytes);
    if (!Searches.isInRange(filter, record.getTimestampMs(), appendTimeMs) || !hasHeaders(record)) {
      return false;
    }
    boolean isTooLarge = decodes && bytes > DECODED_BYTES_MAX;
    DecodedRecord decoded =
        decodes && !isTooLarge ? decoder.apply(record) : DecodedRecord.getDefaultInstance();
    Candidate candidate = new Candidate(record, decoded.getKey(), decoded.getValue());
    report.setBytes(
        report.getBytes()
            + decoded.getKey().getJson().length()
            + decoded.getValue().getJson().length());
    if (candidate.hasKey() && candidate.hasText() && candidate.hasFields()) {
      return true;
    }
    if (candidate.isUndecoded || (isTooLarge && candidate.isBinary)) {
      report.setUndecodedRecords(report.getUndecodedRecords() + 1);
    } else if (candidate.isBinary) {
      report.setBinaryRecords(report.getBinaryRecords() + 1);
    }
    return false;
  }

  private boolean hasHeaders(Record record) {
    for (Header wanted : filter.getHeadersList()) {
      if (record.getHeadersList().stream()
          .noneMatch(header ->
              header.getKey().equals(wanted.getKey())
                  && header.getValue().equals(wanted.getValue()))) {
        return false;
      }
    }
    return true;
  }

  /**
   * A record under test. A condition that fails notes whether it could see the record's content.
   */
  private final class Candidate {
    private final Record record;
    private final DecodedData decodedKey;
    private final DecodedData decodedValue;
    private boolean isUndecoded;
    private boolean isBinary;

    Candidate(Record record, DecodedData decodedKey, DecodedData decodedValue) {
      this.record = record;
      this.decodedKey = decodedKey;
      this.decodedValue = decodedValue;
    }

    boolean hasKey() {
      if (!filter.hasKey() && keyPrefix.isEmpty()) {
        return true;
      }
      String json = decodedKey.getJson();
      String content =
          json.startsWith("\"") ? Texts.unescape(json.substring(1, json.length() - 1)) : json;
      boolean isEqual =
          !filter.hasKey()
              || record.getKey().equals(filter.getKey())
              || (!json.isEmpty() && (content.equals(key) || json.equals(compactKey)));
      boolean hasPrefix =
          record.getKey().startsWith(filter.getKeyPrefix())
              || (Searches.hasDecodedPrefix(filter)
                  && (content.startsWith(keyPrefix) || json.startsWith(keyPrefix)));
      if (record.hasKey() && isEqual && hasPrefix) {
        return true;
      }
      if (!isBinary(key) && !isBinary(keyPrefix)) {
        doubt(textOf(record.getKey(), decodedKey), decodedKey);
      }
      return false;
    }

    boolean hasText() {
      if (text == null) {
        return true;
      }
      String keyText = textOf(record.getKey(), decodedKey);
      String valueText = textOf(record.getValue(), decodedValue);
      if (text.isIn(valueText) || text.isIn(keyText)) {
        return true;
      }
      for (Header header : record.getHeadersList()) {
        if (text.isIn(header.getKey()) || text.isIn(header.getValue().toStringUtf8())) {
          return true;
        }
      }
      doubt(keyText, decodedKey);
      doubt(valueText, decodedValue);
      return false;
    }

    boolean hasFields() {
      if (fields == null || fields.matches(textOf(record.getValue(), decodedValue))) {
        return true;
      }
      isUndecoded = !decodedValue.getError().isEmpty();
      return false;
    }

    private void doubt(String seen, DecodedData decoded) {
      isUndecoded |= !decoded.getError().isEmpty();
      isBinary |= isBinary(seen);
    }
  }

  private static String textOf(ByteString stored, DecodedData decoded) {
    return decoded.getJson().isEmpty() ? stored.toStringUtf8() : decoded.getJson();
  }

  private static boolean isBinary(String text) {
    for (int at = Math.min(text.length(), SAMPLE_CHARS) - 1; at >= 0; at--) {
      if (text.charAt(at) < '\t' || text.charAt(at) == '\uFFFD') {
        return true;
      }
    }
    return false;
  }
}
