// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import java.nio.ByteBuffer;

/** Follows the requests of one connection from its first byte. Proxy thread only. */
public interface WriteDetector {
  /** For connections that never lose answers. */
  WriteDetector NONE = bytes -> false;

  /** Whether these bytes complete a write. It must copy what it keeps. */
  boolean completesWrite(ByteBuffer bytes);
}
