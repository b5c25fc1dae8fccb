// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.v1.Mirror;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Copies one kind of a source's state, for one mirror and one metadata leader. Timer thread only.
 */
interface Copier {
  /**
   * Reads the source, copies what differs, and says what is still lacking. A failure means that
   * nothing was compared.
   *
   * @param topics all of the mirror, also the promoted ones
   */
  CompletableFuture<Compared> copy(Mirror mirror, List<TopicImage> topics);
}
