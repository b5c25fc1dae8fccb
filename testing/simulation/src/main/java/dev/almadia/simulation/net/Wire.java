// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.net;

import dev.almadia.simulation.kernel.SimRandom;
import io.grpc.InternalMetadata;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Serializes or copies the content of calls, so that processes share no objects. */
final class Wire {
  private Wire() {}

  /** A message as a connection carries it. */
  static byte[] bytes(InputStream message) {
    try (message) {
      if (message instanceof KnownLength) {
        byte[] bytes = new byte[message.available()];
        if (message.readNBytes(bytes, 0, bytes.length) != bytes.length) {
          throw new IOException("a message is shorter than it says");
        }
        return bytes;
      }
      return message.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static InputStream stream(byte[] bytes) {
    return new Received(bytes);
  }

  static Metadata copy(Metadata metadata) {
    Metadata copy = new Metadata();
    copy.merge(metadata);
    return copy;
  }

  /** Flips one bit in a name or a value. */
  static Metadata damaged(Metadata metadata, SimRandom random) {
    byte[][] parts = InternalMetadata.serialize(metadata);
    byte[][] copies = new byte[parts.length][];
    for (int i = 0; i < parts.length; i++) {
      copies[i] = parts[i].clone();
    }
    if (parts.length > 0) {
      flipBit(copies[random.below(parts.length)], random);
    }
    return InternalMetadata.newMetadata(copies);
  }

  /** Flips one of the bits, if there are any. */
  static void flipBit(byte[] bytes, SimRandom random) {
    if (bytes.length > 0) {
      int bit = random.below(bytes.length * Byte.SIZE);
      bytes[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
    }
  }

  /** Causes do not travel. */
  static Status copy(Status status) {
    return Status.fromCode(status.getCode()).withDescription(status.getDescription());
  }

  private static final class Received extends ByteArrayInputStream implements KnownLength {
    Received(byte[] bytes) {
      super(bytes);
    }
  }
}
