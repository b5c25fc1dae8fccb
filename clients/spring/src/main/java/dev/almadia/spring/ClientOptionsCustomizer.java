// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.ClientOptions;

/** A bean that changes the client's options, after the properties have been applied. */
@FunctionalInterface
public interface ClientOptionsCustomizer {
  /** Changes the options. */
  void customize(ClientOptions.Builder options);
}
