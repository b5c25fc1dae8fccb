// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.gate.Protos;
import dev.almadia.internal.v1.ChangeAccess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevocationsTest {
  private static final AccessImage BEFORE =
      AccessImage.EMPTY.apply(
          1,
          change(
              "put_bindings {principal: 'cn:a' role: ACCESS_ROLE_OWNER topic_patterns: 't'"
                  + " subject_patterns: 's'} put_passwords {name: 'a'}"));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mode: SECURITY_MODE_ENFORCED",
        "remove_bindings {principal: 'cn:a' role: ACCESS_ROLE_OWNER}",
        "put_bindings {principal: 'cn:a' role: ACCESS_ROLE_OWNER topic_patterns: 't'}",
        "put_bindings {principal: 'cn:a' role: ACCESS_ROLE_OWNER subject_patterns: 's'}",
        "remove_key_ids: 'k'",
        "refuse_fingerprints: 'f'",
        "put_passwords {name: 'a'}",
        "remove_passwords {name: 'a'}",
        "put_acls {principal: 'User:a' deny: true}",
        "remove_acls {principal: 'User:a'}"
      })
  void aChangeThatTakesAccessIsRememberedPastLaterChanges(String text) {
    assertThat(BEFORE.apply(2, change(text)).apply(3, change("")).lastRevocation()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mode: SECURITY_MODE_OBSERVE",
        "put_bindings {principal: 'cn:a' role: ACCESS_ROLE_OWNER topic_patterns: ['t', 'u'] subject_patterns: 's'}",
        "put_bindings {principal: 'cn:a' role: ACCESS_ROLE_VIEWER}",
        "accept_fingerprints: 'f'",
        "put_passwords {name: 'b'}",
        "put_quotas {principal: 'cn:a'}",
        "put_acls {principal: 'User:a'}",
        "remove_acls {principal: 'User:a' deny: true}"
      })
  void aChangeThatTakesNoAccessIsNoRevocation(String text) {
    assertThat(BEFORE.apply(2, change(text)).lastRevocation()).isZero();
  }

  @Test
  void anEnforcedImageWithoutItsHistoryCountsAsARevocation() {
    AccessImage image =
        BEFORE
            .apply(2, change("mode: SECURITY_MODE_ENFORCED"))
            .apply(3, change("remove_key_ids: 'k'"));

    assertThat(AccessImage.EMPTY.apply(image.revision(), image.asChange()).lastRevocation())
        .isEqualTo(3);
  }

  private static ChangeAccess change(String text) {
    return Protos.parse(ChangeAccess.newBuilder(), text).build();
  }
}
