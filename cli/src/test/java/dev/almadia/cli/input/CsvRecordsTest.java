// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static dev.almadia.cli.input.RecordInputTest.bytes;
import static dev.almadia.cli.input.RecordInputTest.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables saved by people, Windows and spreadsheets give the right records or a clear error. */
class CsvRecordsTest {
  private static final String TABLE =
      """
      id,name,note
      1,Olga Müller,"says ""hi"", twice"
      2,José,"two
      lines"
      3,"5 €",
      """;

  private static final List<String> ROWS =
      List.of(
          "null={'id':'1','name':'Olga Müller','note':'says \\'hi\\', twice'}",
          "null={'id':'2','name':'José','note':'two\\nlines'}",
          "null={'id':'3','name':'5 €','note':''}");

  private final List<String> notes = new ArrayList<>();

  private RecordInput csv(InputStream in, String key, String value) {
    List<String> columns = new ArrayList<>(Arrays.asList(key, value));
    columns.removeIf(name -> name == null);
    return new CsvRecords(
        new TextReader(in), new CsvLayout.Overrides(null, 0, columns), key, value, notes::add);
  }

  private List<String> csv(String text) throws IOException {
    return read(csv(bytes(text), null, null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aMarkIsNoPartOfTheFirstName(String charset) throws IOException {
    InputStream file = bytes("\ufeff" + TABLE, Charset.forName(charset));
    assertThat(read(csv(file, null, null))).isEqualTo(ROWS);
  }

  @Test
  void otherEncodingsAreRefusedWithTheirLine() {
    InputStream file = bytes(TABLE, Charset.forName("windows-1252"));
    assertThatThrownBy(() -> read(csv(file, null, null)))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(2))
        .hasMessage(TextReader.NOT_TEXT);
  }

  @Test
  void rowsThatAreProbablyNoRecordsAreTold() throws IOException {
    assertThat(read(csv(bytes("id,amount,city\n,EUR,\n1,2,x\nTotal,,\n"), "id", null))).hasSize(3);
    assertThat(notes).anyMatch(note -> note.contains("line 2: its key is empty"));
    assertThat(notes).anyMatch(note -> note.contains("line 2: most of its cells are empty"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "%s",
        "\n%s\n\n,,\n,,\n",
        "Report of December,,\n,,\n%s",
        "Report of December\n# made by hand\n\n%s",
        "sep=,\n%s"
      })
  void aHeaderIsFoundBelowTitles(String form) throws IOException {
    assertThat(csv(form.formatted(TABLE))).isEqualTo(ROWS);
    String header = String.valueOf(1 + form.substring(0, form.indexOf('%')).lines().count());
    assertThat(notes).singleElement().asString().contains("line " + header, "id, name, note");
  }

  @ParameterizedTest
  @ValueSource(strings = {";", "\t", "|"})
  void separatorsAreRecognised(String separator) throws IOException {
    assertThat(csv("id|amount\n1|3,50\n2|4,10\n".replace("|", separator)))
        .containsExactly("null={'id':'1','amount':'3,50'}", "null={'id':'2','amount':'4,10'}");
  }

  @Test
  void tablesAreReadHoweverTheyAreSaved() throws IOException {
    assertThat(csv(TABLE.replace("\n", "\r\n").replace("two\r\nlines", "two\nlines")))
        .isEqualTo(ROWS);
    assertThat(csv(TABLE.stripTrailing())).isEqualTo(ROWS);
    assertThat(csv("id, name, note\n1, \"a, b\",\n2, c, d\n"))
        .containsExactly(
            "null={'id':'1','name':'a, b','note':''}", "null={'id':'2','name':'c','note':'d'}");
    assertThat(csv("id,name,\n1,a,\n2,b,\n"))
        .containsExactly("null={'id':'1','name':'a'}", "null={'id':'2','name':'b'}");
    assertThat(csv(",a,b\n0,x,y\n")).containsExactly("null={'column1':'0','a':'x','b':'y'}");
    assertThat(csv(TABLE.replace("two\nlines", "two lines").replace('\n', '\r'))).hasSize(3);
    assertThat(csv("id,name\n")).isEmpty();
    assertThat(csv("")).isEmpty();
  }

  @Test
  void columnsBecomeKeyValueAndHeaders() throws IOException {
    assertThat(read(csv(bytes(TABLE), "id", null)))
        .first()
        .asString()
        .startsWith("1={'name':'Olga");
    assertThat(read(csv(bytes(TABLE), "ID", "note")))
        .containsExactly(
            "1=says 'hi', twice name:Olga Müller", "2=two\nlines name:José", "3= name:5 €");
    assertThat(read(csv(bytes("name\nOlga\n\nJosé, Ana\n"), null, "name")))
        .containsExactly("null=Olga", "null=José, Ana");
    assertThatThrownBy(() -> read(csv(bytes(TABLE), "nmae", null)))
        .hasMessageContaining("no column 'nmae'; the nearest is 'name'; there are: id, name, note");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "a,b~1,2~1,2,3~              | 3 | it has 3 columns, but line 1, the header, has 2 (a, b)",
        "a,b~1,2~1~                  | 3 | it has 1 column, but",
        "a,b~1,'x' y~                | 2 | after a closing quote",
        "a,b~1,2~1,'x~               | 3 | a quote that is not closed",
        "1,Olga,3~2,Ana,4~           | 1 | looks like data ('1')",
        "Details,,Values,~a,b,c,d~1,2,3,4~ | 1 | no name for column 2; if the header is another"
            + " line",
        "a,b;c~1,2;3~                | 1 | separated by ',' or by ';'; say which:"
            + " --column-separator",
        "a,b,a~1,2,3~                | 1 | column 'a' twice",
        "a,b,~1,2,3~                 | 2 | '3' in column 3, which has no name in line 1",
        "only~one~                   | 0 | --value-column NAME"
      })
  void whatIsWrongWithATableIsSaid(String text, long lineNumber, String why) {
    String table = text.replace('~', '\n').replace('\'', '"');
    assertThatThrownBy(() -> csv(table))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(lineNumber))
        .hasMessageContaining(why);
  }

  /** A quote that is never closed would take the rest of any file for one cell. */
  @Test
  @Tag("integration")
  void anEndlessCellDoesNotFillTheMemory() {
    InputStream endless = RecordInputTest.endless("id,name\n1,\"");
    assertThatThrownBy(() -> read(csv(endless, null, null)))
        .isInstanceOfSatisfying(
            BadInputException.class, e -> assertThat(e.lineNumber()).isEqualTo(2))
        .hasMessageContaining("longer than 16.0 MiB");
  }
}
