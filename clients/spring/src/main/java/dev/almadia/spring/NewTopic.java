// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.v1.Topic;

/**
 * A bean that creates a topic when the application starts. An existing topic stays as it is.
 *
 * @param topic its name and settings
 */
public record NewTopic(Topic topic) {
  /** Describes a topic whose other settings are the cluster's defaults. */
  public NewTopic(String name, int partitions) {
    this(Topic.newBuilder().setTopic(name).setPartitions(partitions).build());
  }
}
