// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.v1.SchemaType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs in {@code mvn verify} on the packaged jar, without the libraries that it holds. */
class RelocatedJarIT {
  private static Path jar() throws Exception {
    return Path.of(Schemas.class.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static ParsedSchema parse(SchemaType type, String text) throws Exception {
    return Schemas.parse(type, text.replace('\'', '"'), Map.of(), Strictness.NEW);
  }

  @Test
  void nothingInTheJarCanHideAUsersClassOrResource() throws Exception {
    try (ZipFile jar = new ZipFile(jar().toFile())) {
      assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName))
          .filteredOn(name -> !name.matches("dev/almadia/schemas/.*|META-INF/([^/]*|maven/.*)"))
          .isEmpty();
    }
  }

  @Test
  void theInstalledPomDoesNotBringTheLibraries() throws Exception {
    String pom = Files.readString(jar().resolveSibling("reduced-pom.xml"));
    String dependencies = pom.substring(pom.indexOf("<dependencies>"));

    assertThat(
            dependencies.replaceAll("(?s)<exclusions>.*?</exclusions>", "").split("<dependency>"))
        .filteredOn(dependency -> !dependency.contains("<scope>test</scope>"))
        .anyMatch(dependency -> dependency.contains("slf4j-api"))
        .noneMatch(dependency ->
            dependency.matches("(?s).*<groupId>[^<]*(fasterxml|networknt|ethlo|avro).*"));
  }

  @Test
  void avroNeedsNoOtherJackson() throws Exception {
    ParsedSchema schema = parse(SchemaType.SCHEMA_TYPE_AVRO, "['null','double']");

    assertThat(schema.decode(schema.encode("1.5", List.of()), List.of())).isEqualTo("1.5");
    assertThatThrownBy(() -> Class.forName("com.fasterxml.jackson.core.JsonFactory"))
        .isInstanceOf(ClassNotFoundException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://json-schema.org/draft-04/schema#",
        "http://json-schema.org/draft-06/schema#",
        "http://json-schema.org/draft-07/schema#",
        "https://json-schema.org/draft/2019-09/schema",
        "https://json-schema.org/draft/2020-12/schema"
      })
  void theValidatorFindsItsDraftsAndMessages(String draft) throws Exception {
    String start = "{'$schema':'" + draft + "',";
    ParsedSchema schema = parse(SchemaType.SCHEMA_TYPE_JSON, start + "'maximum':41}");

    assertThat(schema.encode("41", List.of()).toStringUtf8()).isEqualTo("41");
    assertThatThrownBy(() -> schema.encode("42", List.of()))
        .isInstanceOf(MismatchException.class)
        .hasMessageContaining("41");
    assertThatThrownBy(() -> parse(SchemaType.SCHEMA_TYPE_JSON, start + "'minLength':-1}"))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining("minLength");
  }
}
