// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.WorkerOptions;

/** A bean that changes the options of each {@link AlmadiaWorker}. */
@FunctionalInterface
public interface WorkerOptionsCustomizer {
  /** Returns the options for a worker of this group. */
  WorkerOptions customize(String group, WorkerOptions options);
}
