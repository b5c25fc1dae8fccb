// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class MirroredSchemasTest {
  /** Four of these schemas need two pages. */
  private static SchemaVersion register(Site site, String name) {
    String text =
        "{\"type\":\"record\",\"name\":\"%s\",\"doc\":\"%s\",\"fields\":[]}"
            .formatted(name, "x".repeat(800_000));
    var request =
        RegisterSchemaRequest.newBuilder()
            .setSubject(name + "-value")
            .setSchema(Schema.newBuilder().setText(text));
    return site.client.schemas().register(request.build()).getVersion();
  }

  @Test
  void schemasFollowAndTheStandbyNeverGivesAnIdOfItsSource(@TempDir Path folder) throws Exception {
    try (Site source = new Site(folder.resolve("source"));
        Site target = new Site(folder.resolve("target"))) {
      source.out("topics create payments --partitions 1");
      for (int number = 0; number < 4; number++) {
        register(source, "early" + number);
      }
      target.mirror("payments", source);
      int whileFollowing = register(target, "drill").getSchema().getId();
      SchemaVersion late = register(source, "payments");
      target.catchUp("payments");

      target.out("mirrors promote payments --all --force --yes");
      target.out("mirrors delete payments");

      assertThat(register(target, "early3")).isEqualTo(register(source, "early3"));
      assertThat(register(target, "payments")).isEqualTo(late);
      assertThat(whileFollowing).isGreaterThan(100_000);
      assertThat(register(target, "refunds").getSchema().getId())
          .isGreaterThan(whileFollowing + 100_000);
    }
  }
}
