// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.reflect.Reflection;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Catalogs and the marker in a directory that loses and damages files. */
class SecondCopiesTest {
  private static final ObjectKeys KEYS = new ObjectKeys("cluster");
  private static final Catalog CATALOG = Catalog.newBuilder().setTimeMs(77).build();
  private static final String KEY = KEYS.catalog(1, 1, Lineage.NONE, CATALOG);

  @TempDir Path folder;
  private ObjectStore store;

  @BeforeEach
  void fill() {
    store = StoreAddress.of(folder).open();
    StoreMarker.write(store, KEYS);
    Documents.write(store, KEY, CATALOG);
  }

  private Document catalog() {
    return Documents.list(store, KEYS.catalogs()).get(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ObjectKeys.COPY})
  void eachFlippedByteOfOneCopyIsReadPastAndRepaired(String copy) throws IOException {
    Path file = folder.resolve(KEY + copy);
    byte[] intact = Files.readAllBytes(file);
    for (int at = 0; at < intact.length; at++) {
      byte[] damaged = intact.clone();
      damaged[at] ^= 1;
      Files.write(file, damaged);
      assertThat(Documents.read(store, catalog(), Catalog.parser())).isEqualTo(CATALOG);
      assertThat(Documents.repair(store, catalog())).isTrue();
      assertThat(file).hasBinaryContent(intact);
    }
    assertThat(Documents.repair(store, catalog())).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ObjectKeys.COPY})
  void aMissingCopyIsWrittenAgain(String copy) {
    store.delete(KEY + copy);
    store.delete(KEYS.marker() + copy);
    assertThat(Documents.repair(store, catalog())).isTrue();
    assertThat(catalog().copies()).hasSize(2);
    assertThat(StoreMarker.isIn(store, KEYS)).isTrue();
    StoreMarker.repair(store, KEYS);
    assertThat(folder.resolve(KEYS.marker() + copy)).hasContent("cluster");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ObjectKeys.COPY})
  void aDamagedMarkerIsReplacedByTheIntactOne(String copy) throws IOException {
    Files.writeString(folder.resolve(KEYS.marker() + copy), "clusteR");
    StoreMarker.repair(store, KEYS);
    assertThat(List.of(KEYS.marker(), KEYS.marker() + ObjectKeys.COPY))
        .allSatisfy(key -> assertThat(folder.resolve(key)).hasContent("cluster"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ObjectKeys.COPY})
  void aStoreThatComesBackDuringARequestKeepsItsIntactMarker(String copy) throws IOException {
    Path intact = folder.resolve(KEYS.marker() + (copy.isEmpty() ? ObjectKeys.COPY : ""));
    List<BiConsumer<ObjectStore, ObjectKeys>> requests =
        List.of(StoreMarker::isIn, StoreMarker::repair);
    for (BiConsumer<ObjectStore, ObjectKeys> request : requests) {
      for (int calls = 0; calls < 6; calls++) {
        Files.writeString(folder.resolve(KEYS.marker() + copy), "clusteR");
        ObjectStore late = emptyFor(calls);

        Throwable thrown = catchThrowable(() -> request.accept(late, KEYS));

        assertThat(thrown == null || thrown instanceof ObjectStoreException).isTrue();
        assertThat(intact).as("after %d calls", calls).hasContent("cluster");
      }
    }
  }

  /** The store, which finds nothing in its first calls. */
  private ObjectStore emptyFor(int calls) {
    AtomicInteger left = new AtomicInteger(calls);
    return Reflection.newProxy(
        ObjectStore.class,
        (proxy, method, args) -> {
          if (left.getAndDecrement() > 0) {
            throw ObjectStoreException.notFound(args[0].toString());
          }
          return method.invoke(store, args);
        });
  }

  @Test
  void aStoreWithoutEitherMarkerIsNotMarkedAgain() {
    store.delete(KEYS.marker());
    store.delete(KEYS.marker() + ObjectKeys.COPY);
    assertThat(StoreMarker.isIn(store, KEYS)).isFalse();
    assertThatThrownBy(() -> StoreMarker.repair(store, KEYS))
        .isInstanceOf(ObjectStoreException.class);
    assertThat(folder.resolve(KEYS.marker())).doesNotExist();
  }

  @Test
  void aNoteMakesADocumentWithoutAnEpochForeignUntilItIsDeleted() {
    assertThat(catalog().isForeignTo(Lineage.EMPTY)).isFalse();
    Documents.note(store, catalog());
    assertThat(catalog().isForeignTo(Lineage.EMPTY)).isTrue();
    Documents.delete(store, catalog());
    assertThat(store.list(KEYS.catalogs())).isEmpty();
  }
}
