// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.Record;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files saved by people, programs and spreadsheets give the right records or a clear error. */
class RecordInputTest {
  private final List<String> notes = new ArrayList<>();

  /** A file with this text. */
  static InputStream bytes(String text, Charset charset) {
    return new ByteArrayInputStream(text.getBytes(charset));
  }

  static InputStream bytes(String text) {
    return bytes(text, StandardCharsets.UTF_8);
  }

  /** Each record as {@code key=value name:header}, with single quotes for double ones. */
  static List<String> read(RecordInput input) throws IOException {
    List<String> all = new ArrayList<>();
    for (RecordInput.Item item = input.next(); item != null; item = input.next()) {
      Record record = item.record();
      StringBuilder line = new StringBuilder();
      line.append(record.hasKey() ? text(record.getKey()) : "null").append('=');
      line.append(record.hasValue() ? text(record.getValue()) : "null");
      record
          .getHeadersList()
          .forEach(h -> line.append(" " + h.getKey() + ":" + text(h.getValue())));
      all.add(line.toString().replace('"', '\''));
    }
    return all;
  }

  private static String text(ByteString bytes) {
    return bytes.isValidUtf8()
        ? bytes.toStringUtf8()
        : "0x" + HexFormat.of().formatHex(bytes.toByteArray());
  }

  private static List<String> json(String text) throws IOException {
    return read(new JsonRecords(new TextReader(bytes(text))));
  }

  private List<String> lines(InputStream in, String separator) throws IOException {
    return read(
        new TextRecords(new LineReader(new TextReader(in).asUtf8()), separator, notes::add));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aMarkSaysTheEncodingAndIsNoPartOfTheText(String charset) throws IOException {
    Charset encoding = Charset.forName(charset);
    assertThat(lines(bytes("\ufeffMüller:5 €\r\nb:😀\r\n", encoding), ":"))
        .containsExactly("Müller=5 €", "b=😀");
    assertThat(read(new JsonRecords(new TextReader(bytes("\ufeff{\"value\":\"ü\"}", encoding)))))
        .containsExactly("null=ü");
  }

  /** The starts of gzip, of ZIP, of UTF-16 without a mark, of UTF-32, and half a character. */
  @ParameterizedTest
  @ValueSource(strings = {"1f8b080000", "504b03041400", "61000a00", "fffe000061000000", "61c3"})
  void whatIsNotTextGetsOneMessage(String hex) {
    byte[] bytes = HexFormat.of().parseHex(hex);
    assertThatThrownBy(() -> lines(new ByteArrayInputStream(bytes), null))
        .hasMessage(TextReader.NOT_TEXT);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20_000})
  void theRecordsBeforeAWrongByteAreReadAndItsLineIsNamed(int good) throws IOException {
    Charset windows = Charset.forName("windows-1252");
    String text = "{\"value\":\"a\"}\n".repeat(good) + "{\"value\":\"Müller\"}\n";
    for (RecordInput input :
        List.of(
            new JsonRecords(new TextReader(bytes(text, windows))),
            new TextRecords(
                new LineReader(new TextReader(bytes(text, windows)).asUtf8()), null, notes::add))) {
      for (int i = 0; i < good; i++) {
        assertThat(input.next()).isNotNull();
      }
      assertThatThrownBy(input::next)
          .hasMessage(TextReader.NOT_TEXT)
          .isInstanceOfSatisfying(
              BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(good + 1));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a", "hi", "abc", "\ufeffa", "\ufeffü😀"})
  void aLineOfAPipeIsReadWithoutWaitingForTheNext(String line) throws IOException {
    InputStream slowPipe =
        new FilterInputStream(bytes(line + "\n")) {
          @Override
          public int read(byte[] to, int offset, int length) throws IOException {
            assertThat(in.available()).as("a read that would block").isPositive();
            return in.read(to, offset, 1);
          }

          @Override
          public int available() {
            return 0;
          }
        };

    assertThat(new LineReader(new TextReader(slowPipe).asUtf8()).next())
        .asString(StandardCharsets.UTF_8)
        .isEqualTo(line.replace("\ufeff", ""));
  }

  @Test
  void linesWithoutTheSeparatorAreTold() throws IOException {
    assertThat(lines(bytes("a:1\nb 2\nc:3:4\n"), ":")).containsExactly("a=1", "null=b 2", "c=3:4");
    assertThat(notes).singleElement().asString().contains("line 2: it has no ':'", "no key");
  }

  @Test
  void lineEndsOfOldMacsAreNotOneRecord() throws IOException {
    assertThatThrownBy(() -> lines(bytes("a:1\rb:2\r"), ":"))
        .hasMessageContaining("tr '\\r' '\\n'");
    assertThat(lines(bytes("10%\r20%\nb\n"), null)).containsExactly("null=10%\r20%", "null=b");
    assertThat(json("{\"value\":1}\r{\"value\":2}\r")).containsExactly("null=1", "null=2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'key':'a','value':'1'}\n{'key':'b','value':{'n':1.50,'l':[true,null]}}\n",
        "\n{'key':'a','value':'1'}\r\n  \r\n\n{'key':'b','value':{'n':1.50,'l':[true,null]}}\n\n",
        "[{'key':'a','value':'1'},{'key':'b','value':{'n':1.50,'l':[true,null]}}]",
        "[\n  {\n    'key': 'a',\n    'value': '1'\n  },\n  {\n    'key': 'b',\n"
            + "    'value': {\n      'n': 1.50,\n      'l': [true, null]\n    }\n  }\n]\n",
        "{'key':'a','value':'1'}{'key':'b','value':{'n':1.50,'l':[true,null]}}"
      })
  void objectsOfJsonMayBeLaidOutAsOneLikes(String text) throws IOException {
    assertThat(json(text.replace('\'', '"')))
        .containsExactly("a=1", "b={'n':1.50,'l':[true,null]}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"# of June", "// of June", "/* of June */"})
  void aCommentBetweenObjectsIsRefusedAsJsonHasNone(String comment) throws IOException {
    String first = "{\"value\":\"a # // \\\" #\"}\n";
    JsonRecords records =
        new JsonRecords(new TextReader(bytes(first + comment + "\n{\"value\":\"b\"}\n")));
    assertThat(text(records.next().record().getValue())).isEqualTo("a # // \" #");
    assertThatThrownBy(records::next)
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(2))
        .hasMessageContaining("comment");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "[]",
        "[[],{},[{}],[[1],2]]",
        "{'a':{},'b':[],'c':{'d':null},',':',','e':[',']}",
        "[-0.10,1E400,true,false,null,'']",
        "{'ü\\n':'😀\\u0001\\'\\\\'}"
      })
  void aValueLosesOnlyItsSpaces(String compact) throws IOException {
    String spaced = compact.replaceAll("[\\[\\]{}:]", " $0\n").replace('\'', '"');
    assertThat(json("{\"value\":" + spaced + "}")).containsExactly("null=" + compact);
  }

  @Test
  void nothingOfAnObjectIsLost() throws IOException {
    assertThat(json("{\"value\":\"v\",\"headers\":{\"tag\":\"a\",\"tag\":\"b\",\"n\":null}}"))
        .containsExactly("null=v tag:a tag:b n:");
    assertThat(json("{\"value\":{\"a\":1,\"a\":2}}")).containsExactly("null={'a':1,'a':2}");
    assertThat(json("{\"value\":\"\\ud83d\\ude00\",\"key\":null}")).containsExactly("null=😀");
    assertThat(json("")).isEmpty();
    assertThat(json("\n \n")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "x                                | not a JSON object",
        "[1]                              | not a JSON object",
        "{'kye':1}                        | unknown field 'kye'; did you mean 'key'?",
        "{'order':1}                      | without --from-json the whole line is the value",
        "{'partition':'x'}                | partition is not a number: 'x'",
        "{'timestamp':'soon'}             | timestamp 'soon' is not a time",
        "{'timestamp':'05/06/2026 1:00Z'} | may be 2026-06-05 or 2026-05-06",
        "{'timestamp':1798016400}         | seems to count seconds",
        "{'timestamp':{}}                 | a value of the wrong type at $.timestamp",
        "{'valueBase64':'%'}              | valueBase64 is not base64",
        "{'value':'a','valueBase64':'YQ=='} | value twice",
        "{'headers':3}                    | headers is neither",
        "{'headers':[{}]}                 | a header has no key",
        "{'headers':[{'key':'a','val':1}]} | not 'val'",
        "{'value':'\\ud83d'}              | unpaired surrogate",
        "{'value':{'a':'\\ude00 '}}       | unpaired surrogate",
        "{'value':{'\\ud83d':1}}           | unpaired surrogate",
        "{'headers':{'\\ud83d':'a'}}       | unpaired surrogate",
        "{'value':'a',}                   | not JSON near column 15",
        "{'value':'a' 'key':'b'}          | not JSON near column 15 (unterminated object)",
        "{'value':'a'                     | the input ends within it",
        "{'value':NaN}                    | not JSON near column"
      })
  void whatIsWrongWithAnObjectIsSaid(String text, String why) {
    assertThatThrownBy(() -> json("{\"value\":1}\n\n" + text.replace('\'', '"')))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(3))
        .hasMessageContaining(why);
  }

  @Test
  void noTwoRecordsHaveTheSameNumber() throws IOException {
    JsonRecords records =
        new JsonRecords(new TextReader(bytes("{}\n\n{}\n[{}, {},\n{}]\n\n\n\n\n{}")));
    List<Long> numbers = new ArrayList<>();
    for (RecordInput.Item item = records.next(); item != null; item = records.next()) {
      numbers.add(item.number());
    }
    assertThat(numbers).containsExactly(1L, 3L, 4L, 5L, 6L, 10L);
  }

  @Test
  @Tag("integration")
  void recordsThatNoBrokerTakesAreRefusedBeforeTheyFillTheMemory() {
    assertThatThrownBy(() -> lines(endless("a\nb"), null))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(2))
        .hasMessageContaining("longer than 16.0 MiB");
    assertThatThrownBy(() -> read(new JsonRecords(new TextReader(endless("{}\n{\"value\":\"")))))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(2))
        .hasMessageContaining("longer than 16.0 MiB");
  }

  /** The start, then one letter for ever. */
  static InputStream endless(String start) {
    byte[] bytes = start.getBytes(StandardCharsets.UTF_8);
    return new InputStream() {
      private int position;

      @Override
      public int read() {
        return position < bytes.length ? bytes[position++] : 'x';
      }
    };
  }
}
