// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Recognizes the consumer group in which a queue group marks its redriven dead letters. Without the
 * marks, the next redrive would run finished jobs again. So clients cannot join, delete or reset
 * that group while the queue group has a dead-letter topic, and it does not expire.
 */
public final class RedriveGroups {
  private static final String READER_SUFFIX = ".redrive";

  /** Each has up to four bytes. */
  private static final int READER_PREFIX_CHARS = 200;

  private RedriveGroups() {}

  /**
   * The consumer group that stores the cursors of a queue group. If the suffix does not fit, a hash
   * replaces the end of the name.
   */
  public static String readerOf(String group) {
    if ((group + READER_SUFFIX).getBytes(StandardCharsets.UTF_8).length <= GroupNames.BYTES_MAX) {
      return group + READER_SUFFIX;
    }
    return group.substring(0, group.offsetByCodePoints(0, READER_PREFIX_CHARS))
        + "-"
        + sha256(group)
        + READER_SUFFIX;
  }

  /**
   * The inverse of {@link #readerOf}.
   *
   * @param groups the names of all queue groups
   */
  static Optional<String> groupOf(String reader, NavigableSet<String> groups) {
    if (!reader.endsWith(READER_SUFFIX)) {
      return Optional.empty();
    }
    String stem = reader.substring(0, reader.length() - READER_SUFFIX.length());
    if (groups.contains(stem) || stem.codePointCount(0, stem.length()) <= READER_PREFIX_CHARS) {
      return Optional.of(stem).filter(groups::contains);
    }
    String prefix = stem.substring(0, stem.offsetByCodePoints(0, READER_PREFIX_CHARS));
    return groups.tailSet(prefix).stream()
        .takeWhile(group -> group.startsWith(prefix))
        .filter(group -> readerOf(group).equals(reader))
        .findFirst();
  }

  private static String sha256(String text) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      return HexFormat.of().formatHex(digest.digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** The queue group that owns a consumer group; empty for an ordinary one. */
  public static Optional<String> ownerOf(String group, MetadataImage image) {
    return groupOf(group, image.queueGroups().navigableKeySet())
        .map(image.queueGroups()::get)
        .filter(queue -> !queue.getConfig().getDeadLetterTopic().isEmpty())
        .map(StoredQueueGroup::getGroup);
  }

  /** Refuses a member, a deletion or a reset. */
  public static Decision<Ok> checkOrdinary(String group, MetadataImage image) {
    return ownerOf(group, image).isEmpty()
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "group",
                group,
                "belongs to a queue group, and stores which of its dead letters were redriven. Any other use would drop or repeat jobs."
                    + " Use 'almadia queues redrive', or first delete the queue group or unset its dead-letter topic"));
  }
}
