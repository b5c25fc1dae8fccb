// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Detachable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A received message that is not parsed yet. A large one stays in the transport's buffers until the
 * reading thread copies it into an array that it reuses. So no array is allocated for it, and its
 * bytes are in that processor's cache for the checksum and the records.
 *
 * <p>The transport's buffers are pooled, so the owner must call {@link #take} or {@link
 * #moveToHeap}. Any thread.
 */
final class RawMessage {
  /** A smaller message is copied at once. */
  private static final int HELD_BYTES_MIN = 16 << 10;

  /** The reference is weak, so that a thread which reads no more keeps no array. */
  private static final ThreadLocal<WeakReference<byte[]>> ARRAYS =
      ThreadLocal.withInitial(() -> new WeakReference<>(null));

  private final Semaphore directBytes;

  /** The transport's buffers; null once the bytes are copied. */
  private @Nullable InputStream held;

  private ByteString bytes;

  private RawMessage(Semaphore directBytes, @Nullable InputStream held, ByteString bytes) {
    this.directBytes = directBytes;
    this.held = held;
    this.bytes = bytes;
  }

  /**
   * Receives messages without parsing them.
   *
   * @param directBytes how much they may hold in the transport's buffers; further ones are copied
   */
  record Receiver(Semaphore directBytes) implements Marshaller<RawMessage> {
    @Override
    public InputStream stream(RawMessage message) {
      throw new UnsupportedOperationException("a raw message is only received");
    }

    @Override
    public RawMessage parse(InputStream stream) {
      try {
        if (!(stream instanceof KnownLength)) {
          return new RawMessage(directBytes, null, ByteString.readFrom(stream));
        }
        int length = stream.available();
        return stream instanceof Detachable detachable
                && length >= HELD_BYTES_MIN
                && directBytes.tryAcquire(length)
            ? new RawMessage(directBytes, detachable.detach(), ByteString.EMPTY)
            : new RawMessage(directBytes, null, copy(stream, new byte[length]));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Gives its bytes. They are valid until this thread takes another message. */
  synchronized ByteString take() {
    release(true);
    return bytes;
  }

  /** Gives the transport its buffers back. The message can still be taken. */
  synchronized void moveToHeap() {
    release(false);
  }

  private void release(boolean reusesArray) {
    if (held == null) {
      return;
    }
    try (InputStream stream = held) {
      held = null;
      int length = stream.available();
      directBytes.release(length);
      bytes = copy(stream, reusesArray ? threadArray(length) : new byte[length]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] threadArray(int lengthMin) {
    byte[] array = ARRAYS.get().get();
    if (array == null || array.length < lengthMin) {
      array = new byte[lengthMin];
      ARRAYS.set(new WeakReference<>(array));
    }
    return array;
  }

  private static ByteString copy(InputStream stream, byte[] into) throws IOException {
    return UnsafeByteOperations.unsafeWrap(into, 0, stream.readNBytes(into, 0, stream.available()));
  }
}
