// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.time.Duration;
import java.util.Optional;

/** A broker's clock, CPU and memory, with fault injection. Any thread. */
public interface Machine {
  /** The reason and remedy if the clock cannot be set; otherwise empty. */
  Optional<String> clockMissing();

  /** Offsets the wall clock from the host's. The monotonic clock is unaffected. */
  void setClock(Duration ahead);

  /** The reason and remedy if CPU and memory limits are unsupported; otherwise empty. */
  Optional<String> limitsMissing();

  /** Limits the broker to this percentage of one CPU. */
  void limitProcessor(int percent);

  /** Limits memory to the current usage plus this amount. The kernel may then kill the broker. */
  void limitMemory(long moreBytes);

  /** Resets the clock and removes the limits. */
  void heal();
}
