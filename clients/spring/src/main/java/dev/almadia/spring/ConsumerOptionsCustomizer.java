// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.ConsumerOptions;

/** A bean that changes the options of each {@link AlmadiaListener}. */
@FunctionalInterface
public interface ConsumerOptionsCustomizer {
  /** Returns the options for a listener of this group. */
  ConsumerOptions customize(String group, ConsumerOptions options);
}
