// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RedriveDeadLettersRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedriveOptionsTest {
  @Test
  void theOptionsAreRefusedWhileABrokerMightIgnoreThem() {
    MetadataImage before = Images.upgraded(Images.formed(3), 5);
    MetadataImage after = Images.upgraded(before, 6);
    var plain = RedriveDeadLettersRequest.newBuilder().setGroup("mail").setAll(true).build();

    assertThat(LetterHandler.checkOptions(plain, before).isRefused()).isFalse();
    for (var request :
        List.of(
            plain.toBuilder().setRepublish(true).build(),
            plain.toBuilder().setConsumerGroup("mine").build(),
            plain.toBuilder().setValidateOnly(true).build())) {
      assertThat(LetterHandler.checkOptions(request, before).error().reason())
          .isEqualTo(ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED);
      assertThat(LetterHandler.checkOptions(request, after).isRefused()).isFalse();
    }
  }
}
