// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueTest {
  @Test
  void busyPartitionsTakeTurnsUntilTheStreamIsFull() {
    SendQueue<String> queue = new SendQueue<>();
    List.of("a", "b", "a", "c").forEach(queue::add);
    List<String> sent = new ArrayList<>();

    queue.drain(
        () -> sent.size() < 5,
        partition -> {
          sent.add(partition);
          queue.add(partition);
        });

    assertThat(sent).containsExactly("a", "b", "c", "a", "b");
  }
}
