// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.codec.Searches;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.View;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SearchTest {
  private static final Record ORDER =
      record(
          "\ufeff"
              + """
              {"name": "M\\u00fcller", "log.level": "ERROR", "a": {"b.c": {"d": 1}}, "id": 9007199254740993,
              "total": 1.10, "zip": "007", "orderId": "12", "paid": false, "items": [{"sku": "a"}, {"sku": "b"}],
              "grid": [["p", "q", "x"]], "twice": 1, "twice": 2, "none": [], "nothing": null, "token": "YQ==", "team": "R&D (EU)",
              "link": "app://a?b=c&d", "dir": "C:\\\\temp", "s": 1790000000, "us": 1790000000000000,
              "sql": "2026-01-31 12:30:00+00", "fine": "2026-01-31T12:30:00.0005Z", "digits": 20260131123000,
              "to": {"city": "Z\\u00fcrich"}, "deep": %s, "full name": "Tom and Ann", "road": "ΟΔΟΣ",
              "at": "2026-01-31T12:30:00+02:00", "local": "2026-01-31 11:30", "url": "a\\/b",
              "body": "{\\"city\\":\\"K\\\\u00f6ln\\"}"}\r
              """
                  .formatted("[".repeat(60) + "1" + "]".repeat(60)));

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Record record(String value) {
    return Record.newBuilder().setValue(bytes(value)).build();
  }

  private static Filter.Builder where(String conditions) {
    return Filter.newBuilder().setWhere(conditions);
  }

  private static Filter.Builder text(String text) {
    return Filter.newBuilder().setText(text);
  }

  private static Search search(Filter.Builder filter) {
    return new Search(filter.build(), Search.Decoder.NONE);
  }

  private static boolean finds(Filter.Builder filter, Record record) {
    return search(filter).matches(record, 0);
  }

  private static SearchReport reportOf(Filter.Builder filter, Record... records) {
    Search search = search(filter);
    assertThat(records).noneMatch(record -> search.matches(record, 0));
    return search.report();
  }

  @Test
  void conditionsCompareFieldsExactly() {
    assertThat(
            List.of(
                "name = Müller",
                "name = Mu\u0308ller",
                "name ~ MÜL",
                "full name ~ Tom",
                "token = YQ== and team = R&D (EU) and link = app://a?b=c&d",
                "dir = \"C:\\temp\"",
                "s > 2026-01-01 and us < 2027-01-01 and sql > 2026-01-01 and zip > 6",
                "absent != 1",
                "log.level = ERROR",
                "a.b.c.d == 1",
                "\"full name\" = 'Tom and Ann'",
                "id > 9007199254740992",
                "total = 1.1",
                "total <= 11e-1",
                "zip = 007",
                "order_id >= 9",
                "paid = False and nothing = NULL and none = \"[]\"",
                "twice = 1 and twice = 2",
                "items[1].sku = b and items.sku = a",
                "at < 2026-01-31T11:00:00Z",
                "at = 2026-01-31T10:30Z",
                "fine > 2026-01-31T12:30Z and fine != 2026-01-31T12:30:00.000500001Z",
                "to ~ zürich",
                "deep = 1",
                "paid = true AND zip = 1 or total > 1"))
        .allMatch(conditions -> finds(where(conditions), ORDER));
    assertThat(
            List.of(
                "name != Müller",
                "name = müller",
                "id = 9007199254740992",
                "total < 1.1",
                "zip = 7",
                "items[0].sku = b",
                "grid[2] = x",
                "items.sku != b",
                "nothing < 1",
                "at = \"2026-01-31T10:30Z\"",
                "deep" + "[0]".repeat(10) + ".x = 1",
                "paid = true and zip = 007"))
        .noneMatch(conditions -> finds(where(conditions), ORDER));
  }

  @Test
  void aSearchFindsTheSameWhenItHasSeenItsFields() {
    Random random = new Random(2);
    List<String> values =
        List.of("\"ann\"", "\"\\u0061nn\"", "\"bob\"", "1", "1.0", "true", "[\"ann\"]");
    for (String conditions :
        List.of("a = ann", "a != ann", "a = 1 or b = bob", "a = ann and b = True")) {
      Search search = search(where(conditions));
      for (int round = 0; round < 200; round++) {
        Record record =
            record(
                "{\"a\":%s,\"b\":%s}"
                    .formatted(values.get(random.nextInt(7)), values.get(random.nextInt(7))));
        assertThat(search.matches(record, 0)).isEqualTo(finds(where(conditions), record));
      }
    }
  }

  @Test
  void aTimeWithoutAZoneIsInTheFiltersZone() {
    assertThat(finds(where("at = 2026-01-31 10:30"), ORDER)).isTrue();
    assertThat(finds(where("at = 2026-01-31 10:30").setTimeZone("Europe/Madrid"), ORDER)).isFalse();
    assertThat(finds(where("at = 2026-01-31 11:30").setTimeZone("Europe/Madrid"), ORDER)).isTrue();
    assertThat(finds(where("local = 2026-01-31T10:30Z").setTimeZone("+01:00"), ORDER)).isTrue();
    assertThat(Search.check(where("a = 1").setTimeZone("Madrid").build()).error().message())
        .contains("filter.time_zone");
  }

  @Test
  void conditionsThatAreNotUnderstoodAreRefused() {
    Stream.of(
            " ",
            "a",
            "a =",
            "= 1",
            "a === 1",
            "a <> 1",
            "a =~ b",
            "a !~ b",
            "a: 1",
            "a in (1)",
            "not a = 1",
            "$.a = 1",
            "a[*] = 1",
            "a = b*",
            "a=1&b=2",
            "a = 1 or 2 or b = 3",
            "a = 1 && b = 2",
            "a = 1, 2",
            "a = 1 or 2",
            "a = 1 and",
            "a = \"b",
            "a > 10k",
            "a > 2026-02-31",
            "a = “b”",
            "a = .5",
            "a =" + " ".repeat(4_000) + "b\nc",
            "(a = 1)",
            "a.".repeat(2_000),
            "a = \"" + "\\\"".repeat(2_000),
            "a=1 or ".repeat(200) + "a=1")
        .forEach(conditions -> {
          var checked = Search.check(where(conditions).build());
          assertThat(checked.isRefused()).as(conditions).isTrue();
          assertThat(checked.error().message()).contains("The operators are");
        });
  }

  @Test
  void textIsFoundInAnyCaseAndThroughEscapes() {
    assertThat(List.of("müller", "Mu\u0308ller", "a/b", "Köln", "\"paid\":false", "οδοσ", "error"))
        .allMatch(text -> finds(text(text), ORDER));
    assertThat(finds(text("Muller"), ORDER)).isFalse();
    Record parts =
        record("\\u12 ends with \\").toBuilder()
            .setKey(bytes("ann"))
            .addHeaders(Header.newBuilder().setKey("trace").setValue(bytes("xyz")))
            .build();
    assertThat(List.of("ANN", "trace", "xyz", "\\u12")).allMatch(text -> finds(text(text), parts));
    assertThat(finds(text("tracexyz"), parts)).isFalse();
  }

  @Test
  void anyStringIsFoundByItsTextAndAsAQuotedValue() {
    Random random = new Random(1);
    int[] letters = "aZ 1\"\\/\n\u0001é😀,=".codePoints().toArray();
    for (int round = 0; round < 2_000; round++) {
      int[] chosen =
          random.ints(1 + random.nextInt(8), 0, letters.length).map(i -> letters[i]).toArray();
      String text = new String(chosen, 0, chosen.length);
      JsonObject json = new JsonObject();
      json.addProperty("f", text);
      Record record = record(json.toString());
      assertThat(finds(text(text), record)).as(text).isTrue();
      assertThat(finds(where("f = " + json.get("f")), record)).as(text).isTrue();
      assertThat(finds(where("f != " + json.get("f")), record)).as(text).isFalse();
    }
  }

  @Test
  void aTimeRangeHasItsStartAndLacksItsEnd() {
    Search search = search(Filter.newBuilder().setFromTimeMs(10).setToTimeMs(20));
    assertThat(
            Stream.of(9, 10, 19, 20)
                .filter(ms -> search.matches(Record.newBuilder().setTimestampMs(ms).build(), 15)))
        .containsExactly(10, 19);
    assertThat(
            Stream.of(9, 10, 19, 20).filter(ms -> search.matches(Record.getDefaultInstance(), ms)))
        .containsExactly(10, 19);
    assertThat(
            Search.check(Filter.newBuilder().setFromTimeMs(2).setToTimeMs(1).build()).isRefused())
        .isTrue();
  }

  @Test
  void aKeyMatchesWholeAndAnAbsentKeyIsNotAnEmptyOne() {
    Filter.Builder seven = Filter.newBuilder().setKey(bytes("customer-7"));
    assertThat(finds(seven, Record.newBuilder().setKey(bytes("customer-7")).build())).isTrue();
    assertThat(finds(seven, Record.newBuilder().setKey(bytes("customer-70")).build())).isFalse();
    Filter.Builder empty = Filter.newBuilder().setKey(ByteString.EMPTY);
    assertThat(finds(empty, Record.newBuilder().setKey(ByteString.EMPTY).build())).isTrue();
    assertThat(finds(empty, Record.getDefaultInstance())).isFalse();
  }

  private static boolean findsKey(Filter.Builder filter, String json) {
    DecodedRecord decoded =
        DecodedRecord.newBuilder().setKey(DecodedData.newBuilder().setJson(json)).build();
    return new Search(filter.build(), (_, _) -> decoded)
        .matches(Record.newBuilder().setKey(bytes("\0")).build(), 0);
  }

  @Test
  void aDecodedKeyMatchesAsPeopleTypeIt() {
    assertThat(findsKey(Filter.newBuilder().setKey(bytes("a\"b")), "\"a\\\"b\"")).isTrue();
    assertThat(findsKey(Filter.newBuilder().setKey(bytes("{\"n\": \"a b\"}")), "{\"n\":\"a b\"}"))
        .isTrue();
    assertThat(findsKey(Filter.newBuilder().setKey(bytes("4")), "42")).isFalse();
  }

  @Test
  void aPrefixLooksAtDecodedKeysInASearch() {
    Filter.Builder prefix = Filter.newBuilder().setKeyPrefix(bytes("an"));
    assertThat(Searches.isSearch(prefix.build())).isFalse();
    assertThat(findsKey(prefix.clone().setText("ann"), "\"ann\"")).isTrue();
    assertThat(Searches.isSearch(prefix.setKeyView(View.VIEW_SCHEMA).build())).isTrue();
  }

  @Test
  void aProtobufKeyMatchesWithAndWithoutItsDefaults() {
    Search.Decoder decoder =
        (_, includesDefaults) -> {
          String json = includesDefaults ? "{\"id\":7,\"n\":0}" : "{\"id\":7}";
          return DecodedRecord.newBuilder()
              .setKey(DecodedData.newBuilder().setJson(json).setMessageName("Key"))
              .build();
        };
    Record record = Record.newBuilder().setKey(bytes("\0")).build();
    assertThat(List.of("{\"id\":7,\"n\":0}", "{\"id\":7}"))
        .allMatch(key ->
            new Search(Filter.newBuilder().setKey(bytes(key)).build(), decoder).matches(record, 0));
  }

  @Test
  void textInAFieldOfBytesIsFoundUnlessItIsShort() {
    DecodedRecord decoded =
        DecodedRecord.newBuilder()
            .setValue(DecodedData.newBuilder().setJson("\"cmVmdW5k\""))
            .build();
    assertThat(new Search(text("fund").build(), (_, _) -> decoded).matches(record("refund"), 0))
        .isTrue();
    assertThat(new Search(text("r").build(), (_, _) -> decoded).matches(record("refund"), 0))
        .isFalse();
  }

  @Test
  void ofADeadLettersOwnHeadersOnlyTheReasonIsSearched() {
    Record letter =
        Record.newBuilder()
            .addHeaders(
                Header.newBuilder().setKey("almadia-record-omitted").setValue(bytes("too large")))
            .addHeaders(Header.newBuilder().setKey("__dlq.errors.group").setValue(bytes("mail")))
            .addHeaders(
                Header.newBuilder().setKey("__dlq.errors.message").setValue(bytes("timeout")))
            .build();
    assertThat(finds(text("timeout"), letter)).isTrue();
    assertThat(List.of("error", "message", "mail", "large"))
        .noneMatch(text -> finds(text(text), letter));
    assertThat(reportOf(where("a = 1"), letter).getUndecodedRecords()).isOne();
  }

  @Test
  void theReportCountsWhatTheSearchCouldNotLookInto() {
    for (String conditions : List.of("name > 1", "total > 2026-01-01", "digits < 2026-06-01")) {
      assertThat(reportOf(where(conditions), ORDER).getUncomparedValues()).as(conditions).isOne();
    }
    assertThat(reportOf(where("name > 1 and total > 2"), ORDER).getUncomparedValues()).isZero();
    SearchReport fields =
        reportOf(
            where("totl = 1 or total = 2"),
            ORDER,
            record("plain"),
            record("{\"total\": 2"),
            record("{\"total\": 2} {}"),
            record("[" + "0,".repeat(100_000) + "0]"),
            Record.getDefaultInstance());
    assertThat(fields.getRecords()).isEqualTo(6);
    assertThat(fields.getJsonValues()).isOne();
    assertThat(fields.getNotJsonValues()).isEqualTo(4);
    assertThat(fields.getValuesWithFieldMap()).containsOnly(entry("totl", 0L), entry("total", 1L));
    assertThat(reportOf(text("x"), record("\u0008a"), record("a")).getBinaryRecords()).isOne();
    ByteString latin1 = ByteString.copyFrom("a".repeat(99) + "ü", StandardCharsets.ISO_8859_1);
    assertThat(reportOf(text("ü"), Record.newBuilder().setValue(latin1).build()).getBinaryRecords())
        .isOne();
    Record longKey = Record.newBuilder().setKey(bytes("\0\0\0*")).build();
    assertThat(reportOf(Filter.newBuilder().setKey(bytes("42")), longKey).getBinaryRecords())
        .isOne();
  }

  @Test
  void aRecordThatIsNotDecodedIsCounted() {
    DecodedRecord failed =
        DecodedRecord.newBuilder().setValue(DecodedData.newBuilder().setError("no schema")).build();
    Search search = new Search(text("x").build(), (_, _) -> failed);
    assertThat(search.matches(record("\0a"), 0)).isFalse();
    assertThat(search.report().getUndecodedRecords()).isOne();
    assertThat(reportOf(text("x"), record("\0".repeat(2 << 20))).getUndecodedRecords()).isOne();
  }

  @Test
  void jsonBehindThePrefixOfAnUnknownSchemaIsSearched() {
    assertThat(finds(where("a = 1"), record("\0\0\0\0\n{\"a\":1}"))).isTrue();
  }
}
