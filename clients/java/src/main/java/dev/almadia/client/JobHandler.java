// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/** Does the work of a {@link Worker}. Several threads call it at once. */
@FunctionalInterface
public interface JobHandler {
  /**
   * Returning accepts the job and throwing releases it, unless the {@link Job} was told otherwise.
   * The accept waits for the records that the handler has sent, and a failed one releases the job.
   * A {@linkplain Job#isCancelled cancelled} job is never accepted.
   */
  void handle(Job job) throws Exception;
}
