// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs on a directory, or with {@code -Dstore=LOCATION,ENDPOINT,CREDENTIALS} on an S3 server. */
class ObjectStoreContractTest {
  @TempDir Path directory;
  private final String top = UUID.randomUUID() + "/";
  private ObjectStore store;

  @BeforeEach
  void open() {
    String[] parts = System.getProperty("store", "").split(",", -1);
    store =
        (parts.length == 1
                ? StoreAddress.of(directory)
                : new StoreAddress(parts[0], parts[1], "", parts[2], S3Options.NONE))
            .open();
  }

  @AfterEach
  void close() {
    store.close();
  }

  private byte[] put(String name, int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(length).nextBytes(bytes);
    store.put(top + name, Content.of(bytes));
    return bytes;
  }

  private static ObjectStoreException.Reason reasonOf(Runnable call) {
    return catchThrowableOfType(ObjectStoreException.class, call::run).reason();
  }

  @Test
  void aGetGivesExactlyItsRange() {
    byte[] bytes = put("a/large", 9 << 20);
    for (int[] range :
        new int[][] {{0, 1}, {12_345, 5 << 20}, {bytes.length - 1, 1}, {0, bytes.length}}) {
      assertThat(
              Arrays.mismatch(
                  store.get(top + "a/large", range[0], range[1]),
                  Arrays.copyOfRange(bytes, range[0], range[0] + range[1])))
          .isEqualTo(-1);
    }
  }

  @Test
  void aMissingObjectDiffersFromAShortOne() {
    put("short", 10);
    assertThat(reasonOf(() -> store.get(top + "absent", 0, 1)))
        .isEqualTo(ObjectStoreException.Reason.NOT_FOUND);
    assertThat(reasonOf(() -> store.get(top + "short", 5, 6)))
        .isEqualTo(ObjectStoreException.Reason.DAMAGED);
    assertThat(reasonOf(() -> store.get(top + "short", 11, 1)))
        .isEqualTo(ObjectStoreException.Reason.DAMAGED);
  }

  @Test
  void contentThatChangesOnItsWayIsNotStored() {
    byte[] bytes = new byte[100];
    Content content = Content.of(bytes);
    bytes[50] = 1;
    assertThatThrownBy(() -> store.put(top + "changed", content))
        .isInstanceOf(ObjectStoreException.class);
    assertThat(reasonOf(() -> store.get(top + "changed", 0, 1)))
        .isEqualTo(ObjectStoreException.Reason.NOT_FOUND);
  }

  @Test
  void aCopyOutlivesItsSourceAndADeleteCanBeRepeated() {
    byte[] bytes = put("a/one", 1_000);
    store.copy(top + "a/one", top + "b/two");
    store.delete(top + "a/one");
    store.delete(top + "a/one");
    assertThat(store.get(top + "b/two", 0, 1_000)).isEqualTo(bytes);
    assertThat(store.list(top + "a/")).isEmpty();
  }

  @Test
  @Tag("integration")
  void aListingHasAllPagesOfOneFolder() {
    List<String> names = new ArrayList<>();
    for (int number = 0; number < 1_005; number++) {
      names.add("n" + number);
      put("1/n" + number, 3);
    }
    put("1/inner/deep", 1);
    put("10/other", 1);
    names.add("inner/");
    List<ObjectStore.Item> items = store.list(top + "1/");
    assertThat(items)
        .extracting(ObjectStore.Item::name)
        .isEqualTo(names.stream().sorted().toList());
    assertThat(items.get(1).bytes()).isEqualTo(3);
    assertThat(items.get(1).writtenMs()).isPositive();
  }
}
