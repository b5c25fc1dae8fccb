// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The calls that make up one seek. Each call is atomic, but has only one target, so different
 * offsets take several calls.
 */
record Resets(List<ResetOffsetsRequest> requests) {
  private static final Comparator<OffsetChange> BY_PARTITION =
      Comparator.comparing((OffsetChange change) -> change.getSource().getTopic())
          .thenComparingInt(change -> change.getSource().getPartition());

  private record Target(String topic, long offset) {}

  /** The calls that move a group to exactly these offsets. */
  static Resets to(String group, List<PartitionOffset> offsets) {
    Map<Target, ResetOffsetsRequest.Builder> calls = new LinkedHashMap<>();
    for (PartitionOffset one : offsets) {
      calls
          .computeIfAbsent(
              new Target(one.getSource().getTopic(), one.getOffset()),
              target ->
                  ResetOffsetsRequest.newBuilder()
                      .setGroup(group)
                      .addTopics(target.topic())
                      .setPosition(Position.newBuilder().setOffset(target.offset())))
          .addPartitions(one.getSource().getPartition());
    }
    return new Resets(calls.values().stream().map(ResetOffsetsRequest.Builder::build).toList());
  }

  static List<PartitionOffset> targetsOf(List<OffsetChange> plan) {
    return plan.stream()
        .map(change ->
            PartitionOffset.newBuilder()
                .setSource(change.getSource())
                .setOffset(change.getToOffset())
                .build())
        .toList();
  }

  /** Checks every call, and changes nothing. */
  List<OffsetChange> plan(Admin admin) {
    return requests.stream()
        .map(request -> request.toBuilder().setValidateOnly(true).build())
        .flatMap(request -> admin.groups().resetOffsets(request).stream())
        .sorted(BY_PARTITION)
        .toList();
  }

  /** Makes the calls, and returns what they changed. */
  List<OffsetChange> apply(Admin admin, List<OffsetChange> plan) {
    List<OffsetChange> changes = new ArrayList<>();
    for (ResetOffsetsRequest request : requests) {
      try {
        ResetOffsetsResponse done = admin.groups().reset(request);
        changes.addAll(done.getDoneBefore() ? planned(plan, done) : done.getChangesList());
      } catch (AlmadiaException e) {
        if (changes.isEmpty()) {
          throw e;
        }
        throw new CliException(
            ExitCode.PARTLY_DONE,
            ("only " + changes.size() + " of " + Units.count(plan.size(), "partition"))
                + (" moved: " + Errors.why(e) + "; see which with groups lag --all"));
      }
    }
    changes.sort(BY_PARTITION);
    return changes;
  }

  /** The answer of a call's first try was lost, so what it did is what was planned. */
  private List<OffsetChange> planned(List<OffsetChange> plan, ResetOffsetsResponse done) {
    Set<?> sources =
        done.getChangesList().stream().map(OffsetChange::getSource).collect(Collectors.toSet());
    return requests.size() == 1
        ? plan
        : plan.stream().filter(change -> sources.contains(change.getSource())).toList();
  }
}
