// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.Comparator;
import java.util.List;

/**
 * Splits the plan of an unsafe recovery into pages. A page token holds the plan's confirmation text
 * and the number of partitions on earlier pages, so pages of different plans cannot be mixed.
 */
final class RecoveryPages {
  /** Prefix of the message for a partition that could not be forced. */
  static final String NOT_FORCED = "not forced: ";

  private static final int DIGITS_MAX = 9;

  private RecoveryPages() {}

  /** Refuses an invalid page size, and a page token without validate_only. */
  static void check(UnsafeRecoverRequest request) {
    PageBytes.checkSize(request.getPageSize());
    if (!request.getPageToken().isEmpty() && !request.getValidateOnly()) {
      throw new BrokerException(
          Errors.invalid(
              "page_token", request.getPageToken(), "is allowed only with validate_only"));
    }
  }

  /** The wanted page of a plan. */
  static UnsafeRecoverResponse ofPlan(
      UnsafeRecoverRequest request, UnsafeRecoverResponse plan, int bytesMax) {
    int from = startOf(request.getPageToken(), plan);
    List<RecoverPlan> rest = plan.getPartitionsList().subList(from, plan.getPartitionsCount());
    int count = count(request, rest, bytesMax);
    return plan.toBuilder()
        .clearPartitions()
        .addAllPartitions(rest.subList(0, count))
        .setNextPageToken(count == rest.size() ? "" : plan.getConfirm() + "/" + (from + count))
        .build();
  }

  private static int startOf(String token, UnsafeRecoverResponse plan) {
    if (token.isEmpty()) {
      return 0;
    }
    int slash = token.lastIndexOf('/');
    String digits = token.substring(slash + 1);
    if (slash < 0 || !digits.matches("[0-9]{1," + DIGITS_MAX + "}")) {
      throw new BrokerException(PageRules.badToken(token));
    }
    int from = Integer.parseInt(digits);
    if (!token.substring(0, slash).equals(plan.getConfirm()) || from > plan.getPartitionsCount()) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED,
              "The recovery plan has changed; start again from the first page",
              "field",
              "page_token"));
    }
    return from;
  }

  /** The result of a recovery. A request with a page size gets the first page, failures first. */
  static UnsafeRecoverResponse ofResult(
      UnsafeRecoverRequest request, UnsafeRecoverResponse done, int bytesMax) {
    if (request.getPageSize() == 0) {
      return done;
    }
    List<RecoverPlan> failedFirst =
        done.getPartitionsList().stream()
            .sorted(Comparator.comparing(one -> !one.getLoss().startsWith(NOT_FORCED)))
            .toList();
    return done.toBuilder()
        .clearPartitions()
        .addAllPartitions(failedFirst.subList(0, count(request, failedFirst, bytesMax)))
        .build();
  }

  private static int count(UnsafeRecoverRequest request, List<RecoverPlan> rest, int bytesMax) {
    int size = request.getPageSize();
    return PageBytes.of(size, bytesMax).count(rest, size == 0 ? rest.size() : size);
  }
}
