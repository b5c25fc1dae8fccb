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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tests records against all conditions of a filter, and counts what it could not look into. One
 * thread.
 */
public final class Search {
  /** Turns a record's key and value into JSON, where it can. */
  public interface Decoder {
    /** Leaves every record as it is. */
    Decoder NONE = (_, _) -> DecodedRecord.getDefaultInstance();

    /** The flag says whether Protobuf's fields are written if they hold their default. */
    DecodedRecord decode(Record record, boolean includesDefaults);
  }

  /** Decoding takes many times a record's size in memory, so larger records stay as they are. */
  private static final int DECODED_BYTES_MAX = 1 << 20;

  /**
   * Binary data that are valid UTF-8 have a control character among so many bytes at their start.
   */
  private static final int SAMPLE_BYTES = 16;

  /** A shorter text would be found by chance in the bytes of an encoded record. */
  private static final int STORED_TEXT_CHARS_MIN = 4;

  /** Of the headers that a broker adds to a dead letter, only the reason is searched. */
  private static final String LETTER_HEADERS = "__dlq.errors.";

  private static final String REASON_HEADER = LETTER_HEADERS + "message";

  /** The header of a dead letter that lacks its record. */
  private static final String OMITTED_HEADER = "almadia-record-omitted";

  private static final Pattern SPACE_OUTSIDE_STRINGS =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*+\")|\\s++");

  private final Filter filter;
  private final Decoder decoder;
  private final boolean decodes;
  private final String key;
  private final String compactKey;
  private final String keyPrefix;
  private final boolean isKeyBinary;
  private final @Nullable TextSearch text;
  private final @Nullable FieldSearch fields;
  private final SearchReport.Builder report = SearchReport.newBuilder();

  /** Throws a {@link BrokerException} unless the filter passes {@link #check}. */
  public Search(Filter filter, Decoder decoder) {
    this.filter = filter;
    this.decoder = decoder;
    decodes = readsKeys(filter) || readsValues(filter);
    key = filter.getKey().toStringUtf8();
    compactKey = SPACE_OUTSIDE_STRINGS.matcher(key).replaceAll("$1");
    keyPrefix = filter.getKeyPrefix().toStringUtf8();
    isKeyBinary = isBinary(filter.getKey()) || isBinary(filter.getKeyPrefix());
    text = filter.getText().isEmpty() ? null : new TextSearch(filter.getText());
    ZoneId zone = zoneOf(filter.getTimeZone());
    fields = filter.getWhere().isEmpty() ? null : new FieldSearch(filter.getWhere(), zone);
  }

  /** Whether a condition looks at decoded keys. */
  public static boolean readsKeys(Filter filter) {
    return filter.hasKey() || !filter.getText().isEmpty() || !filter.getKeyPrefix().isEmpty();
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
        decodes && !isTooLarge ? decoder.decode(record, true) : DecodedRecord.getDefaultInstance();
    Candidate candidate = new Candidate(record, decoded.getKey(), decoded.getValue());
    report.setBytes(
        report.getBytes()
            + decoded.getKey().getJson().length()
            + decoded.getValue().getJson().length());
    if (candidate.hasKey() && candidate.hasText() && candidate.hasFields()) {
      return true;
    }
    if (candidate.isUndecoded
        || (isTooLarge && candidate.isBinary)
        || (decodes && isOmitted(record))) {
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

  private static boolean isOmitted(Record record) {
    return !record.hasValue()
        && record.getHeadersList().stream()
            .anyMatch(header -> header.getKey().equals(OMITTED_HEADER));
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
      // The console shows a Protobuf key with its defaults, and the CLI without them.
      if (record.hasKey()
          && (hasKey(decodedKey.getJson())
              || (!decodedKey.getMessageName().isEmpty()
                  && hasKey(
                      decoder
                          .decode(record.toBuilder().clearValue().build(), false)
                          .getKey()
                          .getJson())))) {
        return true;
      }
      if (!isKeyBinary) {
        doubt(record.getKey(), decodedKey);
      }
      return false;
    }

    private boolean hasKey(String json) {
      String content =
          json.startsWith("\"") ? Texts.unescape(json.substring(1, json.length() - 1)) : json;
      boolean isEqual =
          !filter.hasKey()
              || record.getKey().equals(filter.getKey())
              || (!json.isEmpty() && (content.equals(key) || json.equals(compactKey)));
      return isEqual
          && (record.getKey().startsWith(filter.getKeyPrefix())
              || content.startsWith(keyPrefix)
              || json.startsWith(keyPrefix));
    }

    boolean hasText() {
      if (text == null) {
        return true;
      }
      if (isIn(text, record.getValue(), decodedValue) || isIn(text, record.getKey(), decodedKey)) {
        return true;
      }
      for (Header header : record.getHeadersList()) {
        String name = header.getKey();
        boolean isOwn = !name.startsWith(LETTER_HEADERS) && !name.equals(OMITTED_HEADER);
        if ((isOwn && text.isIn(name))
            || ((isOwn || name.equals(REASON_HEADER)) && text.isIn(header.getValue()))) {
          return true;
        }
      }
      doubt(record.getKey(), decodedKey);
      doubt(record.getValue(), decodedValue);
      return false;
    }

    /** JSON has a field of bytes as base64, which would hide a text in it. */
    private boolean isIn(TextSearch wanted, ByteString stored, DecodedData decoded) {
      String json = decoded.getJson();
      return json.isEmpty()
          ? wanted.isIn(stored)
          : wanted.isIn(json)
              || (filter.getText().length() >= STORED_TEXT_CHARS_MIN && wanted.isIn(stored));
    }

    boolean hasFields() {
      if (fields == null || fields.matches(textOf(record.getValue(), decodedValue))) {
        return true;
      }
      isUndecoded = !decodedValue.getError().isEmpty();
      return false;
    }

    private void doubt(ByteString stored, DecodedData decoded) {
      isUndecoded |= !decoded.getError().isEmpty();
      isBinary |= decoded.getJson().isEmpty() && isBinary(stored);
    }
  }

  private static String textOf(ByteString stored, DecodedData decoded) {
    return decoded.getJson().isEmpty() ? stored.toStringUtf8() : decoded.getJson();
  }

  private static boolean isBinary(ByteString data) {
    for (int at = Math.min(data.size(), SAMPLE_BYTES) - 1; at >= 0; at--) {
      if (Byte.toUnsignedInt(data.byteAt(at)) < '\t') {
        return true;
      }
    }
    return !data.isValidUtf8();
  }
}
