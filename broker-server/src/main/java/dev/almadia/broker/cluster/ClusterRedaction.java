// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.security.Visibility;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.ClusterEvent;
import dev.almadia.v1.Finding;
import dev.almadia.v1.ForcedLine;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.Operation;
import dev.almadia.v1.ReplicationRaise;
import dev.almadia.v1.Upgrade;
import java.util.List;

/**
 * Removes hidden topics and consumer groups from the responses of ClusterService. It matters only
 * for a viewer with patterns. A finding or blocker about a hidden name keeps its code, so every
 * viewer sees the same health. Any thread.
 */
record ClusterRedaction(Visibility visible) {
  private static final String HIDDEN = "the details need the permission to describe more names";

  GetClusterHealthResponse redact(GetClusterHealthResponse health) {
    GetClusterHealthResponse.Builder shown = health.toBuilder();
    shown.getFindingsBuilderList().forEach(this::hide);
    shown.getNotesBuilderList().forEach(this::hide);
    shown.getWarningsBuilderList().forEach(this::hide);
    shown.getAdvisoriesBuilderList().forEach(this::hide);
    return shown.build();
  }

  GetClusterResponse redact(GetClusterResponse cluster) {
    GetClusterResponse.Builder shown = cluster.toBuilder();
    for (ForcedLine.Builder line : shown.getForcedBuilderList()) {
      if (!seesForced(line.getResource())) {
        line.setResource(kindOf(line.getResource())).setMessage(HIDDEN);
      }
    }
    return shown.build();
  }

  Operation redact(Operation operation) {
    if (visible.seesAllTopics()) {
      return operation;
    }
    Operation.Builder shown = operation.toBuilder().clearMessage();
    if (!sees(operation.getResource())) {
      shown.setResource(kindOf(operation.getResource()));
    }
    for (Blocker.Builder blocker : shown.getBlockersBuilderList()) {
      if (!sees(blocker.getResource())) {
        blocker.setResource(kindOf(blocker.getResource())).setMessage(HIDDEN).clearHint();
      }
    }
    return shown.build();
  }

  Upgrade redact(Upgrade upgrade) {
    List<ReplicationRaise> shown =
        upgrade.getRaisesList().stream().filter(one -> visible.seesTopic(one.getTopic())).toList();
    return upgrade.toBuilder()
        .clearRaises()
        .addAllRaises(shown)
        .setMoreRaises(upgrade.getMoreRaises() + upgrade.getRaisesCount() - shown.size())
        .build();
  }

  boolean shows(ClusterEvent event) {
    return event.getType().equals("FORCED")
        ? seesForced(event.getResource())
        : sees(event.getResource());
  }

  private void hide(Finding.Builder finding) {
    if (!sees(finding.getResource())) {
      finding
          .setResource(kindOf(finding.getResource()))
          .setMessage(HIDDEN)
          .setHint("almadia explain " + finding.getCode());
    }
  }

  /** The note of a forced recovery may name several topics. */
  private boolean seesForced(String resource) {
    return resource.startsWith("topics/") ? sees(resource) : visible.seesAllTopics();
  }

  /** Texts about operations and transactions may name any topic. */
  private boolean sees(String resource) {
    String[] parts = resource.split("/", 4);
    return parts.length == 1
        || switch (parts[0]) {
          case "brokers", "metadata" -> true;
          case "topics" ->
              visible.seesTopic(parts[1])
                  && (parts.length < 4
                      || !parts[2].equals("queues")
                      || visible.seesGroup(parts[3]));
          // A group's name may contain slashes.
          case "groups" -> visible.seesGroup(resource.substring("groups/".length()));
          default -> visible.seesAllTopics();
        };
  }

  private static String kindOf(String resource) {
    return resource.split("/", -1)[0];
  }
}
