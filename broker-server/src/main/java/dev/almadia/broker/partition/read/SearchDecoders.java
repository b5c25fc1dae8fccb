// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Record;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The schema registry, as searches use it. Any thread; nothing blocks. */
public interface SearchDecoders {
  /**
   * A decoder for one thread. It knows every schema that was registered before this call.
   *
   * @return fails with a retryable error if the registry does not answer
   */
  CompletableFuture<Function<Record, DecodedRecord>> open(
      TopicImage topic, Filter filter, CallContext call);
}
