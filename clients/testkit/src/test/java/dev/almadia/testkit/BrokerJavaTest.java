// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerJavaTest {
  @TempDir Path folder;

  private String home(String version) throws IOException {
    Path java = Files.createDirectories(folder.resolve(version + "/bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\necho 'openjdk version \"" + version + "\"' >&2\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    return folder.resolve(version).toString();
  }

  @Test
  void theJavaOfTheTestsComesFirstIfItFits() throws Exception {
    assertThat(BrokerJava.find(25, Map.of("ALMADIA_JAVA_HOME", home("26"))))
        .startsWith(Path.of(System.getProperty("java.home")));
  }

  @Test
  void olderTestsTakeTheFirstJavaThatFits() throws Exception {
    String old = home("21.0.2");
    String named = home("25");
    String onPath = home("26-ea");

    assertThat(BrokerJava.find(17, Map.of("ALMADIA_JAVA_HOME", named, "JAVA_HOME", onPath)))
        .isEqualTo(Path.of(named, "bin/java"));
    assertThat(
            BrokerJava.find(17, Map.of("JAVA_HOME", old, "PATH", old + "/bin:" + onPath + "/bin")))
        .isEqualTo(Path.of(onPath, "bin/java"));
  }

  @Test
  void withoutOneTheMessageSaysWhatToSet() throws Exception {
    Map<String, String> environment = Map.of("JAVA_HOME", home("1.8.0"));

    assertThatThrownBy(() -> BrokerJava.find(17, environment))
        .hasMessageContainingAll("need Java 25", "run on Java 17", "set ALMADIA_JAVA_HOME");
  }
}
