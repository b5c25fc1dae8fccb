// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.v1.Record;
import org.junit.jupiter.api.Test;

class KafkaChecksTest {
  @Test
  void aRecordAboveOneMebibytePassesIfItsBatchFits() {
    MetadataImage image =
        Images.with(Images.upgraded(Images.formed(1), FeatureLevels.NEWEST), "t", 1, 1);
    TopicImage topic = TopicQueries.topic(image, "t").value();
    KafkaBatchWriter writer = new KafkaBatchWriter(1, 1);
    Record record = Record.newBuilder().setValue(ByteString.copyFrom(new byte[2 << 20])).build();
    assertThat(writer.maybeAdd(record)).isTrue();
    KafkaBatch batch = writer.finish(KafkaCompression.GZIP, -1, -1, -1);

    assertThat(KafkaChecks.check(batch, topic, 1).isRefused()).isFalse();
  }
}
