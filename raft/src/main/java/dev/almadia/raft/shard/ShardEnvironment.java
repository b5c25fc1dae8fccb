// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/** The only source of time and random numbers in Raft. */
public interface ShardEnvironment {
  /** Monotonic time in nanoseconds, for ticks. */
  long nanoTime();

  /** Wall clock in milliseconds since 1970, for append times only. */
  long wallMillis();

  /** A number from 0 to below {@code bound}. */
  int random(int bound);
}
