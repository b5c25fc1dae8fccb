// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.codec.Searches;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.SearchWarnings;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.View;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The conditions of a read, and the report of its search. Steps of the exchange only.
 *
 * <p>A search leaves its times to the partitions' leaders. A plain time range is checked here,
 * because it must work during an upgrade, when a leader may be unable to search.
 *
 * <p>One offset for each partition cannot both page through late records and lead into the next
 * range. So only a plain read that names a lateness pages by timestamp. Any other ends with the
 * offsets of the first records after its range, and goes by positions if it begins at offsets.
 */
final class RecordSelection {
  private final Filter filter;
  private final boolean isByTime;
  private final boolean pages;
  private final Filter localTimes;

  /** The offset of each partition's first record after the range. */
  private final Map<Integer, Long> laterOffsets = new HashMap<>();

  private boolean isHeldBack;
  private SearchReport totals = SearchReport.getDefaultInstance();

  RecordSelection(Request request, Position from, Position to) {
    boolean isSearch = isSearch(request);
    boolean hasOffsets = request.text("offsets").isPresent();
    pages =
        request.text("max-lateness").isPresent()
            && (hasOffsets || request.text("count").isPresent());
    boolean hasTimes = from.hasTimestampMs() && request.text("to").orElse("").startsWith("@");
    isByTime = isSearch || (hasTimes && (pages || !hasOffsets));
    Filter.Builder times = Filter.newBuilder();
    if (isByTime && from.hasTimestampMs()) {
      times.setFromTimeMs(from.getTimestampMs());
    }
    if (isByTime && to.hasTimestampMs()) {
      times.setToTimeMs(to.getTimestampMs());
    }
    Filter.Builder conditions =
        Filter.newBuilder()
            .setKeyPrefix(request.bytes("key-prefix").orElse(ByteString.EMPTY))
            .addAllHeaders(RecordRoutes.headers(request));
    if (isSearch) {
      request.bytes("key").ifPresent(conditions::setKey);
      conditions
          .setText(condition(request, "search"))
          .setWhere(condition(request, "where"))
          .setTimeZone(request.text("time-zone").orElse(""))
          .setMessageName(request.text("message").orElse(""))
          .mergeFrom(times.build());
    }
    if (!conditions.getKeyPrefix().isEmpty() && request.flag(RecordDecoding.PARAMETER, false)) {
      conditions.setKeyView(View.VIEW_SCHEMA);
    }
    filter = conditions.build();
    localTimes = isSearch ? Filter.getDefaultInstance() : times.build();
  }

  static boolean isSearch(Request request) {
    return Stream.of("key", "search", "where").anyMatch(name -> request.bytes(name).isPresent());
  }

  private static String condition(Request request, String name) {
    ByteString bytes = request.bytes(name).orElse(null);
    if (bytes != null && (bytes.isEmpty() || !bytes.isValidUtf8())) {
      throw HttpFailure.invalid(name, bytes.toStringUtf8(), "must be UTF-8, and not empty");
    }
    return bytes == null ? "" : bytes.toStringUtf8();
  }

  /** The filter of the subscription. */
  Filter filter() {
    return filter;
  }

  /** Whether the times of from and to select by timestamp. Otherwise they are only positions. */
  boolean isByTime() {
    return isByTime;
  }

  /** Whether a record that the subscription has sent belongs in the response. */
  boolean keeps(Record record, RecordJson.Source source) {
    long timeMs = record.getTimestampMs() == 0 ? source.appendTimeMs() : record.getTimestampMs();
    if (!pages && localTimes.hasToTimeMs() && timeMs >= localTimes.getToTimeMs()) {
      laterOffsets.putIfAbsent(source.partition(), source.offset());
    }
    return Searches.isInRange(localTimes, timeMs, source.appendTimeMs());
  }

  /** Moves the cursor of a finished read back to where the next range begins. */
  void rewind(Cursor cursor) {
    laterOffsets.forEach(cursor::move);
  }

  /** Notes whether an open transaction has shortened the range, and returns this selection. */
  RecordSelection heldBack(boolean is) {
    isHeldBack = is;
    return this;
  }

  void add(SearchReport report) {
    totals = Searches.add(totals, report);
  }

  /** Adds the report of a search to the response's last message. */
  void summarize(JsonObject summary) {
    if (Searches.isSearch(filter)) {
      JsonObject search = new JsonObject();
      search.addProperty("records", totals.getRecords());
      JsonArray warnings = new JsonArray();
      SearchWarnings.of(totals).forEach(warnings::add);
      if (isHeldBack) {
        warnings.add(SearchWarnings.HELD_BACK);
      }
      search.add("warnings", warnings);
      summary.add("search", search);
    }
  }
}
