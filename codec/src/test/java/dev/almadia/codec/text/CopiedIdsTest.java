// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Record;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class CopiedIdsTest {
  private static Record secondOf(String line) throws IOException {
    byte[] lines = (line + "\n" + line).getBytes(UTF_8);
    JsonRecords input = new JsonRecords(new TextReader(new ByteArrayInputStream(lines)));
    assertThat(input.next().record().getRecordId().toStringUtf8()).isEqualTo("a");
    return input.next().record();
  }

  @Test
  void anIdThatRecursInAnExportMovesToAHeader() throws IOException {
    Record second = secondOf("{\"offset\":1,\"recordId\":\"a\"}");

    assertThat(second.getRecordId().isEmpty()).isTrue();
    assertThat(second.getHeaders(0).getKey()).isEqualTo("almadia.record-id");
    assertThat(second.getHeaders(0).getValue().toStringUtf8()).isEqualTo("a");
  }

  @Test
  void anIdThatTheUserRepeatsStays() throws IOException {
    assertThat(secondOf("{\"recordId\":\"a\"}").getRecordId().toStringUtf8()).isEqualTo("a");
  }
}
