// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.store.StoreException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class TableFileTasksTest {
  @Test
  void anErrorInATaskIsReportedAndLaterTasksStillRun() {
    List<Thread> threads = new CopyOnWriteArrayList<>();
    try (TableFileTasks tasks = new TableFileTasks()) {
      tasks.add(() -> {
        threads.add(Thread.currentThread());
        throw new OutOfMemoryError("unable to create native thread");
      });
      tasks.finish();
      tasks.add(() -> threads.add(Thread.currentThread()));
      tasks.finish();

      assertThatThrownBy(tasks::check)
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("native thread");
      assertThat(threads)
          .as("no task needs a new thread")
          .containsExactly(threads.get(0), threads.get(0));
    }
  }
}
