// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.SyncFailedException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;

class FullDiskTest {
  private static final String NO_SPACE = String.valueOf(FullDisk.failure("a file").getMessage());

  @Test
  void aWriteWithoutSpaceIsRepeated() throws Exception {
    AtomicInteger tries = new AtomicInteger();
    SpaceWaiter waiter = new SpaceWaiter();

    waiter.retry(() -> {
      assertThat(waiter.isWaiting()).isEqualTo(tries.get() > 0);
      if (tries.incrementAndGet() == 1) {
        throw new UncheckedIOException(new IOException(NO_SPACE));
      }
    });

    assertThat(tries).hasValue(2);
    assertThat(waiter.isWaiting()).isFalse();
  }

  @Test
  void aSyncWithoutSpaceIsFinal() {
    IOException failure = new SyncFailedException(NO_SPACE);
    failure.initCause(new IOException(NO_SPACE));

    assertThatThrownBy(() ->
            new SpaceWaiter()
                .retry(() -> {
                  throw failure;
                }))
        .isSameAs(failure);
    assertThat(FullDisk.isCause(new RocksDBException("While fdatasync: " + NO_SPACE))).isFalse();
    assertThat(FullDisk.isCause(new RocksDBException("While appending to " + NO_SPACE))).isTrue();
  }

  @Test
  void anErrorOfTheDeviceIsFinal() {
    assertThat(FullDisk.isCause(new IOException("Input/output error"))).isFalse();
  }
}
