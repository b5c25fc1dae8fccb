// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.kafka.mirror.SourceAccess;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.PrincipalQuota;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class AccessPlanTest {
  private SourceAccess source = sourceOf(false);
  private final Set<String> admins = new TreeSet<>();
  private final AccessPlan.Here here =
      new AccessPlan.Here(
          new ArrayList<>(),
          new ArrayList<>(),
          new ArrayList<>(),
          new TreeSet<>(),
          Set.of("key:me"),
          admins::contains);

  private static SourceAccess sourceOf(boolean isWhole) {
    return new SourceAccess(
        isWhole,
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        Set.of("ann", "bob"),
        new ArrayList<>(),
        List.of());
  }

  private static Acl acl(String topic, boolean denies) {
    return Acl.newBuilder()
        .setPrincipal("User:ann")
        .setResourceType("TOPIC")
        .setResourceName(topic)
        .setOperation("READ")
        .setDeny(denies)
        .build();
  }

  private static Binding reader(String principal, String... topics) {
    return Binding.newBuilder()
        .setPrincipal(principal)
        .setRole(AccessRole.ACCESS_ROLE_READER)
        .addAllTopicPatterns(List.of(topics))
        .build();
  }

  private AccessPlan plan(String passwords, boolean prunes) {
    return new AccessPlan(
        source,
        here,
        passwords.isEmpty() ? Map.of() : PasswordFile.parse(passwords),
        prunes,
        false);
  }

  @Test
  void deniesComeFirstAndGoLast() {
    source.acls().addAll(List.of(acl("a", false), acl("b", true)));
    here.acls().addAll(List.of(acl("c", true), acl("d", false)));

    assertThat(plan("ann=x", true).changes())
        .containsExactly(
            "+ deny User:ann READ on TOPIC 'b'",
            "- allow User:ann READ on TOPIC 'd'",
            "+ allow User:ann READ on TOPIC 'a'",
            "+ password of ann",
            "- deny User:ann READ on TOPIC 'c'");
  }

  @Test
  void aSecondRunChangesNothingAndNamesWhatDiffers() {
    source.acls().add(acl("a", false).toBuilder().setHost("*").build());
    here.acls().addAll(List.of(acl("a", false), acl("b", false)));
    here.users().add("ann");

    AccessPlan plan = plan("ann=x", false);

    assertThat(plan.changes()).isEmpty();
    assertThat(plan.onlyHere).containsExactly("allow User:ann READ on TOPIC 'b'");
    assertThat(plan.keptPasswords).containsExactly("ann");
    assertThat(plan.withoutPassword).containsExactly("bob");
  }

  @Test
  void noDenyIsPrunedWhileSomethingIsLeftOut() {
    source.leftOut().add("a deny of a group");
    here.acls().add(acl("a", true));

    assertThat(plan("", true).changes()).isEmpty();
  }

  @Test
  void noPasswordOpensALocalRoleOrAnUnknownName() {
    here.roles().add(reader("key:ann", "*"));

    AccessPlan plan = plan("ann=x\nsesame==", true);

    assertThat(plan.changes()).isEmpty();
    assertThat(plan.leftOut).hasSize(2).noneMatch(line -> line.contains("sesame"));
  }

  @Test
  void noPasswordOpensALocalAclOrAnAdministrator() {
    here.acls().add(acl("a", false));
    admins.add("key:bob");

    assertThat(plan("ann=x\nbob=y", false).changes()).isEmpty();

    source.roles().add(reader("key:bob").toBuilder().setRole(AccessRole.ACCESS_ROLE_ADMIN).build());
    assertThat(plan("ann=x\nbob=y", true).changes())
        .contains("+ password of ann", "+ password of bob");
  }

  @Test
  void aQuotaOfKafkaKeepsTheOtherLimits() {
    here.quotas().add(PrincipalQuota.newBuilder().setPrincipal("key:ann").setMaxCalls(5).build());
    source
        .quotas()
        .add(PrincipalQuota.newBuilder().setPrincipal("key:ann").setInBytesPerSecond(9).build());

    assertThat(plan("", false).changes())
        .containsExactly("+ quota of key:ann in_bytes_per_second=9 max_calls=5");
  }

  @Test
  void pruningNarrowsAllRolesButTheCallers() {
    source = sourceOf(true);
    source.roles().addAll(List.of(reader("key:ann", "a"), reader("key:bob", "a")));
    here.roles()
        .addAll(List.of(reader("key:ann", "b"), reader("key:bob", "a"), reader("key:me", "a")));

    assertThat(plan("", true).changes())
        .containsExactly(
            "- role reader of key:ann topic_patterns=[b]",
            "+ role reader of key:ann topic_patterns=[a]");
  }
}
