// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Method descriptors whose messages are raw bytes. Each is created once, because transports cache
 * data per descriptor. Any thread.
 */
final class RawMethods {
  private static final Marshaller<InputStream> BYTES =
      new Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
          return message;
        }

        @Override
        public InputStream parse(InputStream stream) {
          return stream;
        }
      };

  private static final Map<MethodDescriptor<?, ?>, MethodDescriptor<InputStream, InputStream>>
      KNOWN = new ConcurrentHashMap<>();

  private RawMethods() {}

  /** The same method. Its streams are to be read at once: the transport takes them back. */
  static MethodDescriptor<InputStream, InputStream> of(MethodDescriptor<?, ?> method) {
    MethodDescriptor<InputStream, InputStream> known = KNOWN.get(method);
    return known != null
        ? known
        : KNOWN.computeIfAbsent(method, one -> one.toBuilder(BYTES, BYTES).build());
  }
}
