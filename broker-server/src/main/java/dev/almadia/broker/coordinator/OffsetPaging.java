// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.PartitionCursor;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.TopicPartition;
import java.util.List;

/**
 * Pages committed offsets. If the request names partitions, the token counts those already
 * returned. Otherwise it names the previous page's last partition, because the list can change.
 */
final class OffsetPaging {
  private static final int DIGITS_MAX = 9;

  private final int pageSize;
  private final boolean isNamed;
  private final int namedBefore;
  private final PartitionCursor after;

  private OffsetPaging(int pageSize, boolean isNamed, int namedBefore, PartitionCursor after) {
    this.pageSize = pageSize;
    this.isNamed = isNamed;
    this.namedBefore = namedBefore;
    this.after = after;
  }

  static OffsetPaging of(GetCommittedOffsetsRequest request) {
    PageBytes.checkSize(request.getPageSize());
    String token = request.getPageToken();
    if (request.getSourcesCount() == 0) {
      PartitionCursor after = PartitionCursor.parse(token);
      if (after == null) {
        throw new BrokerException(PageRules.badToken(token));
      }
      return new OffsetPaging(request.getPageSize(), false, 0, after);
    }
    boolean isNumber =
        token.length() <= DIGITS_MAX && token.chars().allMatch(c -> c >= '0' && c <= '9');
    int before = token.isEmpty() || !isNumber ? 0 : Integer.parseInt(token);
    if (!isNumber || before > request.getSourcesCount()) {
      throw new BrokerException(PageRules.badToken(token));
    }
    return new OffsetPaging(request.getPageSize(), true, before, PartitionCursor.START);
  }

  /** The page, of all offsets that are asked for. */
  GetCommittedOffsetsResponse page(List<CommittedOffset> all, int bytesMax) {
    int from = isNamed ? namedBefore : firstBehind(all);
    List<CommittedOffset> rest = all.subList(from, all.size());
    int count =
        PageBytes.of(pageSize, bytesMax).count(rest, pageSize == 0 ? rest.size() : pageSize);
    GetCommittedOffsetsResponse.Builder page =
        GetCommittedOffsetsResponse.newBuilder().addAllOffsets(rest.subList(0, count));
    if (count < rest.size()) {
      page.setNextPageToken(
          isNamed ? String.valueOf(from + count) : cursorOf(rest.get(count - 1)).token());
    }
    return page.build();
  }

  private int firstBehind(List<CommittedOffset> all) {
    int first = 0;
    while (first < all.size() && cursorOf(all.get(first)).compareTo(after) <= 0) {
      first++;
    }
    return first;
  }

  private static PartitionCursor cursorOf(CommittedOffset offset) {
    TopicPartition source = offset.getSource();
    return new PartitionCursor(source.getTopic(), source.getPartition());
  }
}
