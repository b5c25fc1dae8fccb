// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Detachable;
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
  /**
   * Passes streams on.
   *
   * @param detaches whether a parsed stream stays readable after the transport has closed its own
   */
  private record Bytes(boolean detaches) implements Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream message) {
      return message;
    }

    @Override
    public InputStream parse(InputStream stream) {
      return detaches && stream instanceof Detachable owned ? owned.detach() : stream;
    }
  }

  /** By name, because a fetch has a descriptor for each call. */
  private static final Map<String, MethodDescriptor<InputStream, InputStream>> KNOWN =
      new ConcurrentHashMap<>();

  private RawMethods() {}

  /**
   * Returns the method with raw messages. A server must read each request at once. A client owns
   * each response and must close it: on a new channel, gRPC may call the listener after it has
   * closed the transport's stream.
   */
  static MethodDescriptor<InputStream, InputStream> of(MethodDescriptor<?, ?> method) {
    MethodDescriptor<InputStream, InputStream> known = KNOWN.get(method.getFullMethodName());
    return known != null
        ? known
        : KNOWN.computeIfAbsent(
            method.getFullMethodName(),
            name -> method.toBuilder(new Bytes(false), new Bytes(true)).build());
  }
}
