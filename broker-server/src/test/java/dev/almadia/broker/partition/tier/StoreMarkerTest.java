// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreMarkerTest {
  private static final ObjectKeys KEYS = new ObjectKeys("cluster");

  @TempDir Path folder;

  private ObjectStore store() {
    return StoreAddress.of(folder).open();
  }

  /** Writes the marker to a store whose puts go to the test. */
  private void write(BiConsumer<String, Content> puts) {
    StoreMarker.write(
        new ObjectStore() {
          @Override
          public void put(String key, Content content) {
            puts.accept(key, content);
          }

          @Override
          public byte[] get(String key, long position, int length) {
            return store().get(key, position, length);
          }

          @Override
          public void copy(String fromKey, String toKey) {
            throw new UnsupportedOperationException();
          }

          @Override
          public List<Item> list(String name) {
            throw new UnsupportedOperationException();
          }

          @Override
          public void delete(String key) {
            throw new UnsupportedOperationException();
          }
        },
        KEYS);
  }

  @Test
  void onlyACopyThatIsNotIntactIsWrittenAgain() {
    write(store()::put);
    List<String> written = new ArrayList<>();
    write((key, content) -> written.add(key));
    assertThat(written).isEmpty();

    store().put(KEYS.marker(), Content.of(new byte[1]));
    write((key, content) -> written.add(key));
    assertThat(written).containsExactly(KEYS.marker());
  }

  @Test
  void aRefusedWriteCountsOnlyIfAnotherBrokerHasWrittenTheMarker() {
    store().create();
    ObjectStoreException refusal = ObjectStoreException.unavailable("429");
    assertThatThrownBy(() ->
            write((key, content) -> {
              throw refusal;
            }))
        .isSameAs(refusal);

    write((key, content) -> {
      store().put(key, content);
      throw refusal;
    });
    assertThat(StoreMarker.isIn(store(), KEYS)).isTrue();
  }
}
