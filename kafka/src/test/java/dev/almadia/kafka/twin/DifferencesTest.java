// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class DifferencesTest {
  private static List<Answer> answers(int epoch, long... producerIds) {
    Fields fields = new Fields("twin-1-");
    return Arrays.stream(producerIds)
        .mapToObj(id ->
            new InitProducerIdResponseData().setProducerId(id).setProducerEpoch((short) epoch))
        .map(one -> new Answer("init", ApiKeys.INIT_PRODUCER_ID, (short) 4, fields.of(one), true))
        .toList();
  }

  private static List<String> unlisted(List<Answer> ours, List<Answer> kafkas, String... list) {
    Differences differences = new Differences(List.of(list));
    differences.compare("ids", ours, kafkas);
    return differences.unlisted();
  }

  @Test
  void chosenIdsMayDifferButMustRepeatAlike() {
    assertThat(unlisted(answers(0, 7, 7), answers(0, 1000, 1000))).isEmpty();
    assertThat(unlisted(answers(0, 7, 8), answers(0, 1000, 1000)))
        .singleElement()
        .asString()
        .contains("producerId");
  }

  @Test
  void aListedDifferenceCoversOnlyItsField() {
    assertThat(unlisted(answers(1, 7), answers(0, 7), "[why]", "ids * producerEpoch")).isEmpty();
    assertThat(unlisted(answers(1, 7), answers(0, 7), "[why]", "ids * errorCode")).hasSize(1);
    assertThatThrownBy(() -> new Differences(List.of("ids * *"))).hasMessageContaining("no reason");
  }

  @Test
  void aRoundThatEndsEarlyDiffers() {
    assertThat(unlisted(answers(0, 7), answers(0, 7, 7))).hasSize(1);
  }
}
