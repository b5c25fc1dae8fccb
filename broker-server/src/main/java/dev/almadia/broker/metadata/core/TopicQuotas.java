// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PrincipalQuota;

/**
 * Checks the quotas on topics and partitions. A topic counts for the principal that created it. The
 * check also runs when a command is applied, so that concurrent calls cannot exceed a quota. It is
 * therefore frozen. Pure.
 */
public final class TopicQuotas {
  private TopicQuotas() {}

  /**
   * Checks whether a principal may have so many more topics and partitions.
   *
   * @param creator the principal; empty for topics that count for nobody
   */
  public static Decision<Ok> check(
      MetadataImage image, String creator, int moreTopics, int morePartitions) {
    PrincipalQuota quota = creator.isEmpty() ? null : image.access().quotaOf(creator);
    if (quota == null) {
      return Decision.ok();
    }
    int topics = 0;
    int partitions = 0;
    for (TopicImage topic : image.topics().values()) {
      if (topic.createdBy().equals(creator)) {
        topics++;
        partitions += topic.partitions().size();
      }
    }
    Decision<Ok> ofTopics = checkCount(creator, "topics", topics, moreTopics, quota.getMaxTopics());
    return ofTopics.isRefused()
        ? ofTopics
        : checkCount(creator, "partitions", partitions, morePartitions, quota.getMaxPartitions());
  }

  private static Decision<Ok> checkCount(
      String creator, String unit, int used, int more, int limit) {
    if (limit == 0 || more == 0 || more <= limit - used) {
      return Decision.ok();
    }
    String shown = SafeText.of(creator);
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_QUOTA_EXCEEDED,
            (shown + " uses " + used + " of its quota of " + limit + " " + unit)
                + (" and cannot add " + more + "; delete a topic, or ask for a higher quota"),
            "principal",
            shown,
            "quota",
            "max_" + unit,
            "limit",
            limit));
  }
}
