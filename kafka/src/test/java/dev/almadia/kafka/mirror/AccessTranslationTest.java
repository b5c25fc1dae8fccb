// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Acl;
import java.util.List;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.junit.jupiter.api.Test;

class AccessTranslationTest {
  private final AccessTranslation found = new AccessTranslation();

  /** A name that ends with a hyphen is a prefix. */
  private static Acl allow(String principal, String topic) {
    return Acl.newBuilder()
        .setPrincipal(principal)
        .setResourceType("TOPIC")
        .setResourceName(topic)
        .setPrefixed(topic.endsWith("-"))
        .setOperation("READ")
        .setHost("*")
        .build();
  }

  private static Acl deny(String principal, String topic) {
    return allow(principal, topic).toBuilder().setDeny(true).build();
  }

  private void quota(String type, String name, String key, double value) {
    found.addQuota(
        new EntryData()
            .setEntity(List.of(new EntityData().setEntityType(type).setEntityName(name)))
            .setValues(List.of(new ValueData().setKey(key).setValue(value))));
  }

  @Test
  void aDenyThatIsLeftOutTakesTheAllowsThatItMayRestrict() {
    Acl apart = allow("User:ann", "orders");
    found.addAcls(
        List.of(
            deny("Group:guests", "pay-eu-"),
            allow("User:ann", "pay-"),
            allow("User:ann", "pay-eu-1"),
            allow("User:*", "*"),
            apart),
        false);

    assertThat(found.result().acls()).containsExactly(apart);
    assertThat(found.result().leftOut()).hasSize(4);
  }

  @Test
  void anAllowThatWouldNameOtherCallersIsLeftOut() {
    Acl deny = deny("User:CN=app", "b");
    found.addAcls(
        List.of(
            allow("User:group:sre", "a"),
            allow("User:CN=app", "a"),
            allow("User:ann", "a").toBuilder().clearHost().build(),
            deny),
        false);

    assertThat(found.result().acls()).containsExactly(deny);
    assertThat(found.result().leftOut()).hasSize(3);
  }

  @Test
  void certificatesAndTheWildcardNeedNoPassword() {
    found.addAcls(
        List.of(
            allow("User:CN=app", "a"),
            allow("User:CN=app,O=Shop", "a"),
            allow("User:*", "a"),
            allow("User:ann", "a")),
        true);

    assertThat(found.result().acls()).hasSize(4);
    assertThat(found.result().users()).containsExactly("ann");
  }

  @Test
  void aUserKeepsTheDefaultOfARateThatItDoesNotSet() {
    quota("user", "ann", "producer_byte_rate", 0.5);
    quota("user", null, "producer_byte_rate", 100);
    quota("user", null, "consumer_byte_rate", 200);

    assertThat(found.result().quotas())
        .map(one ->
            one.getPrincipal()
                + " "
                + one.getInBytesPerSecond()
                + " "
                + one.getOutBytesPerSecond()
                + " "
                + one.getInheritsDefault())
        .containsExactly("* 100 200 false", "key:ann 1 0 true");
  }

  @Test
  void aQuotaThatWouldHaveNoEffectIsNamed() {
    quota("client-id", "batch", "producer_byte_rate", 100);
    quota("user", "ann", "request_percentage", 50);
    quota("user", "CN=app,O=Shop", "producer_byte_rate", 100);

    assertThat(found.result().quotas()).isEmpty();
    assertThat(found.result().leftOut()).hasSize(3);
  }
}
