// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.almadia.broker.metadata.core.MetadataImage;
import org.apache.kafka.common.Uuid;

/**
 * Translates between topic ids and the UUIDs of Kafka's protocol. Immutable.
 *
 * <p>The lower half of a UUID is the topic id, which is the revision of the topic's creation. The
 * upper half derives from the cluster's id, because clients keep their UUIDs when an address moves
 * to another cluster. Topics that were created below feature level 3, which means up to {@link
 * MetadataImage#uniqueIdsRevision}, keep an upper half that all clusters share: a running client
 * would take another UUID for a new topic. For that reason, these rules must never change.
 *
 * <p>The translation needs no topic, so it also works for a deleted one.
 */
public final class TopicIds {
  /** "almadia" in ASCII. */
  private static final long SHARED_HALF = 0x616c6d6164696100L;

  private final String clusterId;
  private final long beginRevision;
  private final long ownHalf;

  private TopicIds(String clusterId, long beginRevision) {
    this.clusterId = clusterId;
    this.beginRevision = beginRevision;
    // With the highest bit, the base64 form could begin with '-', which tools take for an option.
    // The lowest bit tells it from the shared half, and from Kafka's reserved UUIDs.
    this.ownHalf = (Hashing.sha256().hashString(clusterId, UTF_8).asLong() & Long.MAX_VALUE) | 1;
  }

  public static TopicIds of(MetadataImage image) {
    return new TopicIds(image.clusterId(), image.uniqueIdsRevision());
  }

  /** Whether {@link #of} would give the same translation for this image. */
  boolean isOf(MetadataImage image) {
    return beginRevision == image.uniqueIdsRevision() && clusterId.equals(image.clusterId());
  }

  public Uuid uuidOf(long topicId) {
    return new Uuid(topicId > beginRevision ? ownHalf : SHARED_HALF, topicId);
  }

  /** The topic id in a UUID; 0 if this cluster cannot have given it out. */
  public long topicIdOf(Uuid id) {
    long topicId = id.getLeastSignificantBits();
    return topicId > 0 && id.equals(uuidOf(topicId)) ? topicId : 0;
  }
}
