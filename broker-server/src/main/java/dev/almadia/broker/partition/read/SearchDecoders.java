// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.Filter;
import java.util.concurrent.CompletableFuture;

/** The schema registry, as searches use it. Any thread; nothing blocks. */
public interface SearchDecoders {
  /**
   * A decoder for one thread. It knows every schema that was registered before this call.
   *
   * @return fails with a retryable error if the registry does not answer
   */
  CompletableFuture<Search.Decoder> open(TopicImage topic, Filter filter, CallContext call);
}
