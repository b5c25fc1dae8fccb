// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonPrimitive;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

class JsonBufferTest {
  @Test
  void aLongStringTakesNoMoreMemoryThanGsonNeedsForIt() {
    String text = "a".repeat(1 << 20) + "é";
    long gsonBytes = allocated(() -> new JsonBuffer().json(new JsonPrimitive(text).toString()));

    assertThat(allocated(() -> new JsonBuffer().string(text)))
        .isLessThan(gsonBytes + text.length());
  }

  /** The first run loads classes, so the second one counts. */
  private static long allocated(Runnable work) {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    work.run();
    long before = threads.getCurrentThreadAllocatedBytes();
    work.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
