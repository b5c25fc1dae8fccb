// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RowOwnersTest {
  @Test
  void aCompactedLogGivesTheSameSharesAndAnExportNamesNobody() {
    Random random = new Random(1);
    Registry registry = Registry.EMPTY;
    Map<ByteString, Record> compacted = new HashMap<>();
    for (int step = 0; step < 500; step++) {
      int id = 1 + random.nextInt(9);
      Record row =
          switch (random.nextInt(4)) {
            case 0 ->
                Rows.schema(
                    StoredSchema.newBuilder()
                        .setId(id)
                        .setText(ByteString.copyFrom(new byte[random.nextInt(99)]))
                        .build());
            case 1 -> Rows.version("s", id, StoredVersion.newBuilder().setId(id).build());
            case 2 -> Rows.version("s", id, null);
            default ->
                Rows.config(
                    SubjectConfig.newBuilder()
                        .setSubject("s" + id)
                        .setModeValue(random.nextInt(3))
                        .build());
          };
      List<Record> owned =
          new Change<>(List.of(row), "").ownedBy("p".repeat(random.nextInt(3)), registry).records();
      registry = registry.with(owned);
      compacted.put(row.getKey(), owned.get(0));

      assertThat(registry.bytesByOwner())
          .isEqualTo(Registry.EMPTY.with(List.copyOf(compacted.values())).bytesByOwner());
    }
    assertThat(registry.bytesByOwner()).hasSize(3);
    assertThat(Registry.EMPTY.with(Lists.newArrayList(registry.records())).bytesByOwner())
        .isEqualTo(Map.of("", registry.totals().bytes()));
  }
}
