// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.v1.QueuePartition;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsResponse;
import org.junit.jupiter.api.Test;

class ShareListingTest {
  @Test
  void aPartitionWithoutAStartGoesByTheGroupsConfig() {
    assertThat(offsetsOf(read(Errors.NONE, Map.of()))).containsExactly(7L, SourceQueues.LATEST);
    assertThat(offsetsOf(read(Errors.NONE, Map.of("share.auto.offset.reset", "earliest"))))
        .containsExactly(7L, 0L);
  }

  @Test
  void aConfigThatIsNotAllowedIsNamedAndTheOthersFollow() {
    SourceQueues read =
        read(
            Errors.NONE,
            Map.of("share.record.lock.duration.ms", "5", "share.delivery.count.limit", "9"));

    assertThat(read.group().getConfig().getMaxDeliveries()).isEqualTo(9);
    assertThat(read.lacking()).contains("share.record.lock.duration.ms=5");
  }

  @Test
  void hiddenConfigsAreNamedAndSkipNoJob() {
    SourceQueues read = read(Errors.GROUP_AUTHORIZATION_FAILED, Map.of());

    assertThat(offsetsOf(read)).containsExactly(7L, 0L);
    assertThat(read.lacking()).contains("DescribeConfigs");
  }

  private static List<Long> offsetsOf(SourceQueues read) {
    return read.group().getQueues(0).getPartitionsList().stream()
        .map(QueuePartition::getOldestOffset)
        .toList();
  }

  private static SourceQueues read(Errors ofConfigs, Map<String, String> configs) {
    var topic =
        new DescribeShareGroupOffsetsResponseTopic()
            .setTopicName("jobs")
            .setPartitions(
                List.of(
                    new DescribeShareGroupOffsetsResponsePartition().setStartOffset(7),
                    new DescribeShareGroupOffsetsResponsePartition()
                        .setPartitionIndex(1)
                        .setStartOffset(-1)));
    var group = new DescribeShareGroupOffsetsResponseGroup().setTopics(List.of(topic));
    var result =
        new DescribeConfigsResponseData.DescribeConfigsResult().setErrorCode(ofConfigs.code());
    configs.forEach((name, value) ->
        result
            .configs()
            .add(
                new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                    .setName(name)
                    .setValue(value)));
    return ShareListing.queuesOf(
        new DescribeShareGroupOffsetsResponse(
            new DescribeShareGroupOffsetsResponseData().setGroups(List.of(group))),
        new DescribeConfigsResponse(new DescribeConfigsResponseData().setResults(List.of(result))),
        0);
  }
}
