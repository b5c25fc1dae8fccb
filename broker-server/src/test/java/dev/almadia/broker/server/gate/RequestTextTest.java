// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.Topic;
import org.junit.jupiter.api.Test;

class RequestTextTest {
  private static final ByteString CANARY = ByteString.copyFromUtf8("canary");

  @Test
  void hidesAPassword() {
    var request = SetPasswordRequest.newBuilder().setName("shop").setPassword("canary");

    assertThat(RequestText.of(request.build())).isEqualTo("name: \"shop\" password: \"(hidden)\"");
  }

  @Test
  void hidesEachSaltedPassword() {
    var salted = SaltedPassword.newBuilder().setIterations(4096).setSaltedPassword(CANARY);
    var request =
        SetPasswordRequest.newBuilder()
            .addSalted(salted)
            .addSalted(salted)
            .addRemoved(ScramMechanism.SCRAM_MECHANISM_SHA_512);

    assertThat(RequestText.of(request.build()))
        .contains("iterations: 4096 salted_password: \"(hidden)\"", "SCRAM_MECHANISM_SHA_512")
        .doesNotContain("canary");
  }

  @Test
  void leavesOutFieldsThatThisVersionDoesNotKnow() {
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(CANARY).build();
    var request =
        SetPasswordRequest.newBuilder()
            .setName("shop")
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(99, field).build());

    assertThat(RequestText.of(request.build())).isEqualTo("name: \"shop\"");
  }

  @Test
  void showsARequestWithoutSecretsWhole() {
    var topic = Topic.newBuilder().setTopic("orders").setPartitions(3).putLabels("team", "shop");
    var request = CreateTopicRequest.newBuilder().setTopic(topic).build();

    assertThat(RequestText.of(request))
        .isEqualTo(TextFormat.printer().emittingSingleLine(true).printToString(request).strip());
  }
}
