// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.TransactionHandle;
import java.nio.ByteBuffer;

/** The handle of a transaction as clients hold it: the serialized message and its CRC32C. */
public final class Handles {
  /** No handle is longer: it has an id, one name and two numbers. */
  public static final int BYTES_MAX = 300;

  private Handles() {}

  /** The bytes for a client. */
  public static ByteString encode(TransactionHandle handle) {
    return sealed(handle.toByteArray());
  }

  /** Reads the bytes that a client sent. */
  public static Decision<TransactionHandle> decode(ByteString bytes) {
    if (bytes.size() > BYTES_MAX || !isSealed(bytes)) {
      return invalid(bytes);
    }
    try {
      TransactionHandle handle =
          TransactionHandle.parseFrom(
              bytes.substring(0, bytes.size() - Integer.BYTES).toByteArray());
      Decision<TransactionId> id = TransactionId.parse("transaction", handle.getId());
      // Handles go into logs, where an unknown field would stop the replicas.
      boolean isValid =
          !id.isRefused()
              && id.value().toString().equals(handle.getId())
              && handle.getTimeoutMs() > 0
              && handle.getUnknownFields().isEmpty();
      return isValid ? Decision.accept(handle) : invalid(bytes);
    } catch (InvalidProtocolBufferException e) {
      return invalid(bytes);
    }
  }

  private static Decision<TransactionHandle> invalid(ByteString bytes) {
    return Decision.refuse(
        Errors.invalid(
            "transaction",
            bytes.size() + " bytes",
            "must be a handle from BeginTransaction, unchanged"));
  }

  static ByteString sealed(byte[] content) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(content.length + Integer.BYTES)
            .put(content)
            .putInt(ByteSlice.of(content).crc32c())
            .array());
  }

  static boolean isSealed(ByteString bytes) {
    byte[] all = bytes.toByteArray();
    int length = all.length - Integer.BYTES;
    return length > 0
        && ByteBuffer.wrap(all).getInt(length) == new ByteSlice(all, 0, length).crc32c();
  }
}
