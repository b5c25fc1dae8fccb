// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueProduceStreamBatch;
import dev.almadia.internal.v1.OpaqueProduceStreamRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Gathers the batches of one ProduceStream in bundles. Under the producer's lock. */
final class Bundler {
  /** The brokers' limit. */
  private static final int BATCHES_MAX = 256;

  /** Half of the brokers' limit, so that full batches of the default size go alone, uncopied. */
  private static final int BYTES_MAX = 128 << 10;

  /** The most that a batch's tag and length add in a bundle. */
  private static final int FRAME_BYTES = 6;

  private final Consumer<OpaqueProduceStreamRequest> stream;

  /** The batches of the next message. */
  private final List<OpaqueProduceStreamBatch> waiting = new ArrayList<>();

  private long waitingBytes;

  Bundler(Consumer<OpaqueProduceStreamRequest> stream) {
    this.stream = stream;
  }

  /** The batch may wait for others until {@link #flush}. */
  void add(OpaqueProduceStreamBatch batch) {
    long bytes = (long) batch.getSerializedSize() + FRAME_BYTES;
    if (waitingBytes + bytes > BYTES_MAX) {
      flush();
    }
    waiting.add(batch);
    waitingBytes += bytes;
    if (waitingBytes >= BYTES_MAX || waiting.size() == BATCHES_MAX) {
      flush();
    }
  }

  /** Sends the waiting batches in one message. */
  void flush() {
    if (waiting.isEmpty()) {
      return;
    }
    OpaqueProduceStreamRequest.Builder request = OpaqueProduceStreamRequest.newBuilder();
    if (waiting.size() == 1) {
      request.setBatch(waiting.get(0));
    } else {
      waiting.forEach(batch -> request.getBundleBuilder().addBatches(batch.toByteString()));
    }
    waiting.clear();
    waitingBytes = 0;
    stream.accept(request.build());
  }
}
