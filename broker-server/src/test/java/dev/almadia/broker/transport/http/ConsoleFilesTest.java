// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleFilesTest {
  private static final Path CONSOLE = Path.of("src/main/resources/console");

  private static String served(String name, String source) {
    return new String(ConsoleFiles.asServed(name, source.getBytes(UTF_8)), UTF_8);
  }

  @Test
  void aScriptLosesItsCommentsSpacesAndLineEnds() {
    String code = "  f(/** @type {X} */ (one)),\r\nconst url = 'http://x'; // why\n";

    assertThat(served("a.js", "// a\n/** b */\n/**\n * it's\n *\n */\n" + code))
        .isEqualTo("f((one)),const url='http://x';");
    assertThat(served("vendor/a.js", "// licence\n")).isEqualTo("// licence\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "' a \\' /* b */ \" '",
        "\" it's // here \"",
        "` a\n  // b\n  * c \\` $ { \\${ d } `",
        "` a ${{b:` c ${d} `}[' } ']} e ${/ ` /} `",
        "/ ' [ /\\]] \\/ /g",
      })
  void aLiteralStaysAsItIs(String literal) {
    assertThat(served("a.js", "x = " + literal + " ;")).isEqualTo("x=" + literal + ";");
  }

  @Test
  void aSlashAfterAnOperandDivides() {
    assertThat(served("a.js", "(a) / b[0] / c / 2 + `${d}` / 3; return / x /;"))
        .isEqualTo("(a)/b[0]/c/2+`${d}`/3;return/ x /;");
  }

  @Test
  void tokensThatWouldJoinKeepOneSpace() {
    assertThat(served("a.js", "a - -b + +c; 1 .d; /e/ in  f; new/* g */H"))
        .isEqualTo("a- -b+ +c;1 .d;/e/ in f;new H");
  }

  @Test
  void onlyASeparatorWithoutMeaningGoes() {
    assertThat(served("a.js", "{ f([a, ], { b, }, ); [c, , ]; [, ]; for (;;) g(',', ';'); }"))
        .isEqualTo("{f([a],{b});[c,,];[,];for(;;)g(',',';')}");
  }

  @Test
  void aLiteralWithoutAnEndIsRefused() {
    assertThatThrownBy(() -> served("a.js", "x = `a")).hasMessageContaining("has no end");
  }

  @Test
  void aStyleKeepsTheSpacesOfSelectorsAndValues() {
    assertThat(served("a.css", "/* a */\np :is(b, i) {\n  content: \": {\" / \"\";\n}\n"))
        .isEqualTo("p :is(b,i){content:\": {\" / \"\"}");
  }

  /** Only an accident, such as a copied folder of packages, reaches this bound. */
  @Test
  void aBrowserDownloadsAtMost2MiB() throws IOException {
    long bytes = 0;
    try (Stream<Path> all = Files.walk(CONSOLE)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        String name = CONSOLE.relativize(file).toString();
        if (!name.endsWith(".d.ts")) {
          byte[] served = ConsoleFiles.asServed(name, Files.readAllBytes(file));
          bytes += Codecs.compress(Codec.CODEC_GZIP, served, 0, served.length).length;
        }
      }
    }

    assertThat(bytes).isBetween(1L, 2L << 20);
  }
}
