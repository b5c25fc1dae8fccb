// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AccessImageTest {
  /** The documented table, written by role instead of by permission. */
  private static final Map<AccessRole, String> TABLE =
      Map.of(
          AccessRole.ACCESS_ROLE_VIEWER, ".*_DESCRIBE",
          AccessRole.ACCESS_ROLE_READER, "TOPIC_(DESCRIBE|READ)|GROUP_(DESCRIBE|USE)",
          AccessRole.ACCESS_ROLE_WRITER, "TOPIC_(DESCRIBE|WRITE)|PRODUCER_(DESCRIBE|USE)",
          AccessRole.ACCESS_ROLE_OWNER, "(TOPIC|GROUP|PRODUCER)_.*",
          AccessRole.ACCESS_ROLE_OPERATOR, ".*_DESCRIBE|CLUSTER_OPERATE",
          AccessRole.ACCESS_ROLE_ADMIN, "(TOPIC|GROUP|PRODUCER|CLUSTER)_.*");

  private final Random random = new Random(1);

  @Test
  void agreesWithAScanOfAllBindings() {
    AccessImage image = AccessImage.EMPTY;
    List<Binding> all = new ArrayList<>();
    for (int index = 1; index <= 1_500; index++) {
      Binding binding = drawBinding();
      all.removeIf(old ->
          old.getPrincipal().equals(binding.getPrincipal()) && old.getRole() == binding.getRole());
      ChangeAccess.Builder change = ChangeAccess.newBuilder();
      if (random.nextInt(4) == 0) {
        all.add(binding);
        change.addPutBindings(binding);
      } else {
        change.addRemoveBindings(binding);
      }
      image = image.apply(index, change.build());

      List<String> groups = random.nextBoolean() ? List.of(drawPrincipal()) : List.of();
      Caller caller = new Caller(Caller.Kind.JWT, drawPrincipal(), groups, "", Caller.NEVER);
      for (Permission permission : Permission.values()) {
        String name = drawName();
        List<String> patterns = scan(all, caller, permission);
        assertThat(image.allows(caller, permission, name))
            .as("%s on '%s' by %s", permission, name, patterns)
            .isEqualTo(patterns.stream().anyMatch(pattern -> NamePattern.matches(pattern, name)));
        assertThat(image.allowsAny(caller, permission)).isEqualTo(!patterns.isEmpty());
      }
    }
    all.sort(Comparator.comparing(Binding::getPrincipal).thenComparing(Binding::getRole));
    assertThat(image.bindings()).isEqualTo(all).hasSize(image.bindingCount());
  }

  @Test
  @Tag("integration")
  void patternsAgreeWithAGlobOnAnyName() {
    for (int i = 0; i < 20_000; i++) {
      List<String> patterns =
          Stream.concat(drawPatterns().stream(), drawPatterns().stream())
              .map(pattern -> "a" + pattern)
              .toList();
      String name =
          "a" + drawName() + List.of("", "", "*", "\n", "\na", "\0").get(random.nextInt(6));

      assertThat(PatternSet.of(patterns).matches(name))
          .as("'%s' in %s", name, patterns)
          .isEqualTo(patterns.stream().anyMatch(pattern -> NamePattern.matches(pattern, name)));
    }
  }

  /** All patterns on which the caller has the permission. */
  private static List<String> scan(List<Binding> all, Caller caller, Permission permission) {
    String name = permission.name().replace("PERMISSION_", "");
    List<String> patterns = new ArrayList<>();
    for (Binding binding : all) {
      boolean isHeld =
          binding.getPrincipal().equals(caller.principal())
              || caller.groups().contains(binding.getPrincipal());
      if (isHeld && name.matches(TABLE.get(binding.getRole()))) {
        boolean isWide = binding.getRoleValue() >= AccessRole.ACCESS_ROLE_OPERATOR_VALUE;
        patterns.addAll(
            switch (isWide ? "" : name.substring(0, name.indexOf('_'))) {
              case "TOPIC" -> binding.getTopicPatternsList();
              case "GROUP" -> binding.getGroupPatternsList();
              case "PRODUCER" -> binding.getProducerPatternsList();
              default -> List.of("*");
            });
      }
    }
    return patterns;
  }

  private Binding drawBinding() {
    return Binding.newBuilder()
        .setPrincipal(drawPrincipal())
        .setRoleValue(1 + random.nextInt(6))
        .addAllTopicPatterns(drawPatterns())
        .addAllGroupPatterns(drawPatterns())
        .addAllProducerPatterns(drawPatterns())
        .build();
  }

  /** Aa and BB have the same hash code. */
  private String drawPrincipal() {
    return "group:" + List.of("Aa", "BB", "c", "cc", "d", "e").get(random.nextInt(6));
  }

  private List<String> drawPatterns() {
    return Stream.generate(() -> drawName() + (random.nextBoolean() ? "*" : "a"))
        .limit(random.nextInt(7))
        .toList();
  }

  private String drawName() {
    return random
        .ints(random.nextInt(5), 0, 3)
        .mapToObj(at -> "ab.".substring(at, at + 1))
        .collect(Collectors.joining());
  }

  @Test
  void aChangeLeavesEarlierImagesAsTheyWere() {
    AccessImage first =
        AccessImage.EMPTY.apply(1, ChangeAccess.newBuilder().addRefuseFingerprints("f").build());
    AccessImage second =
        first.apply(2, ChangeAccess.newBuilder().addAcceptFingerprints("f").build());

    assertThat(List.of(AccessImage.EMPTY, first, second))
        .map(image -> image.isRefused("f"))
        .containsExactly(false, true, false);
  }

  @Test
  void onlyTheBrokerItselfHasRightsWithoutABinding() {
    assertThat(AccessImage.EMPTY.allows(Caller.SYSTEM, Permission.PERMISSION_TOPIC_READ, "t"))
        .isTrue();
    assertThat(AccessImage.EMPTY.allowsAny(Caller.ANONYMOUS, Permission.PERMISSION_TOPIC_READ))
        .isFalse();
  }

  @Test
  void aKeyMatchesOnlyItsToken() {
    String token = ApiTokens.format(new byte[ApiTokens.RANDOM_BYTES]);
    StoredKey key =
        new StoredKey(ApiTokens.idOf(token), "ci", ApiTokens.hash(token), 0, Caller.NEVER);

    assertThat(key.matches(token)).isTrue();
    assertThat(key.matches(token.substring(0, token.length() - 1) + "1")).isFalse();
    assertThat(key.caller().principal()).isEqualTo("key:ci");
    assertThat(List.of("", "alm_", token + "0", token + "\n", token.substring(1)))
        .map(ApiTokens::idOf)
        .containsOnlyNulls();
  }

  @Test
  void aPrincipalNamesItsKind() {
    assertThat(Principals.parse("p", "billing").value())
        .isEqualTo("spiffe://almadia/client/billing");
    assertThat(List.of("cn:Ann Lee", "key:ci", "jwt:auth0|42", "group:/ops", "urn:x:y"))
        .noneMatch(name -> Principals.parse("p", name).isRefused());
    assertThat(
            List.of(
                "",
                "*",
                "key:",
                "key:*",
                "a b",
                "User:ann",
                "system:broker",
                "cn:a\nb",
                "x".repeat(512)))
        .allMatch(name -> Principals.parse("p", name).isRefused());
    assertThat(List.of("key:root", "jwt://ann", "system://broker"))
        .noneMatch(Principals::isCertificateUri);
  }
}
