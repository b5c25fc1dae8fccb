// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.v1.MirrorNote;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The leaders' reports on the partitions of one mirror. A report may be stale, but its state is
 * committed.
 */
public final class MirrorReports {
  private final Map<Long, MirrorReport> byRaftGroup = new HashMap<>();

  /** Of two reports on a partition, that of the higher term counts. */
  public MirrorReports(List<MirrorReport> all) {
    all.forEach(report ->
        byRaftGroup.merge(
            report.getGroupId(),
            report,
            (one, other) -> one.getTerm() > other.getTerm() ? one : other));
  }

  /**
   * Null unless the partition's leader has reported, and its log has switched as the topic says.
   */
  public @Nullable MirrorReport current(TopicImage topic, int partition) {
    MirrorReport report = any(topic, partition);
    return report != null && report.getState().getRevision() >= topic.origin().getRevision()
        ? report
        : null;
  }

  MirrorNote whyMissing(TopicImage topic, int partition) {
    MirrorReport report = any(topic, partition);
    if (report == null) {
      return MirrorCode.NOT_STORED.note("it has no leader here");
    }
    return MirrorCode.NOT_STORED.isOf(report.getNote())
        ? report.getNote()
        : MirrorCode.NOT_STORED.note("its leader has not begun yet");
  }

  private @Nullable MirrorReport any(TopicImage topic, int partition) {
    return partition < 0 || partition >= topic.partitions().size()
        ? null
        : byRaftGroup.get(topic.partitions().get(partition).raftGroupId());
  }
}
