// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.MemberRecord;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** The configs of a group under the consumer protocol, with Kafka's defaults. */
public final class ConsumerConfigs {
  public static final String UNIFORM = "uniform";
  public static final String RANGE = "range";

  private ConsumerConfigs() {}

  public static int sessionTimeoutMs(ConsumerGroupConfig config) {
    return config.getSessionTimeoutMs() == 0 ? 45_000 : config.getSessionTimeoutMs();
  }

  public static int heartbeatIntervalMs(ConsumerGroupConfig config) {
    return config.getHeartbeatIntervalMs() == 0 ? 5_000 : config.getHeartbeatIntervalMs();
  }

  /** The configs after a change, without those that have their default. */
  public static ConsumerGroupConfig merge(ConsumerGroupConfig before, ConsumerGroupConfig change) {
    ConsumerGroupConfig.Builder after = before.toBuilder().mergeFrom(change);
    if (after.getSessionTimeoutMs() == 0) {
      after.clearSessionTimeoutMs();
    }
    if (after.getHeartbeatIntervalMs() == 0) {
      after.clearHeartbeatIntervalMs();
    }
    return after.build();
  }

  /** The assignor with the most votes. */
  public static String assignorOf(Collection<MemberRecord> members) {
    List<String> votes =
        members.stream().map(member -> member.getJoin().getKafka().getAssignor()).toList();
    return Collections.frequency(votes, RANGE) > Collections.frequency(votes, UNIFORM)
        ? RANGE
        : UNIFORM;
  }
}
