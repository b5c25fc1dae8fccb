// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_ADMINISTER;
import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_OPERATE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.server.gate.Protos;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.ExplainAccessRequest;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What Kafka's authorizer cannot tell: roles, feature levels, administrators and explanations. */
class AclRulesTest {
  private static final Caller ANN = certificate("cn:ann", "CN=ann,O=Shop").at("10.0.0.7");
  private static final Caller ROOT = certificate("cn:root", "CN=root,O=Shop").at("10.0.0.1");
  private static final Administrators UNLISTED = new Administrators(Set.of());
  private static final String CLUSTER = " CLUSTER kafka-cluster *";

  private MetadataImage image = Images.upgraded(Images.secured(1), 3);

  private static Caller certificate(String principal, String subject) {
    return new Caller(Caller.Kind.CERTIFICATE, principal, List.of(), "f", Caller.NEVER)
        .withSubject(subject);
  }

  /** Such as "deny User:* READ TOPIC orders 10.0.0.7"; the host may be missing. */
  private static Acl acl(String text) {
    List<String> words = List.of(text.split(" "));
    return Acl.newBuilder()
        .setDeny(words.get(0).equals("deny"))
        .setPrincipal(words.get(1))
        .setOperation(words.get(2))
        .setResourceType(words.get(3))
        .setResourceName(words.get(4))
        .setHost(words.size() > 5 ? words.get(5) : "")
        .build();
  }

  private Decision<ChangeAccess> plan(String... acls) {
    return KafkaAccessPlanner.changeAcls(
        image,
        ChangeAclsRequest.newBuilder()
            .addAllAdded(Stream.of(acls).map(AclRulesTest::acl).toList())
            .build());
  }

  private void add(String... acls) {
    image = Images.change(image, plan(acls).value().toBuilder());
  }

  private void grant(String principal, String role) {
    image =
        Images.change(
            image,
            change("put_bindings {principal: '" + principal + "' role: ACCESS_ROLE_" + role + "}"));
  }

  private static ChangeAccess.Builder change(String text) {
    return Protos.parse(ChangeAccess.newBuilder(), text);
  }

  private boolean may(Caller caller, Permission permission, String call, String name) {
    return image.access().allows(caller, Actions.of(permission, call), name);
  }

  private boolean reads(Caller caller, String topic) {
    return may(caller, PERMISSION_TOPIC_READ, "", topic);
  }

  @Test
  void anAclOfAnOlderVersionKeepsItsWiderMeaning() {
    add(
        "allow User:CN=ann ALTER TOPIC old", "allow User:CN=ann ALTER TOPIC new *",
        "allow User:CN=ann CREATE TOPIC old", "allow User:CN=ann CREATE TOPIC new *");

    for (String topic : List.of("old", "new")) {
      assertThat(
              List.of(
                  may(ANN, PERMISSION_TOPIC_DESCRIBE, "kafka/DescribeConfigs", topic),
                  may(ANN, PERMISSION_TOPIC_DESCRIBE, "kafka/DescribeProducers", topic),
                  may(ANN, PERMISSION_TOPIC_DESCRIBE, "kafka/CreateTopics", topic),
                  may(ANN, PERMISSION_TOPIC_MANAGE, "UpdateTopic", topic)))
          .containsOnly(topic.equals("old"));
    }
  }

  @Test
  void theHostStarNamesTheAclWithoutAHost() {
    add("allow User:ann READ TOPIC t");
    Acl twin = acl("allow User:ann READ TOPIC t *");

    assertThat(plan("allow User:ann READ TOPIC t *").value().getPutAclsList()).isEmpty();
    assertThat(
            KafkaAccessPlanner.changeAcls(
                    image, ChangeAclsRequest.newBuilder().addRemoved(twin).build())
                .value()
                .getRemoveAclsList())
        .isEqualTo(image.access().acls());
  }

  @Test
  void aBareCommonNameMatchesAnySubjectButNoCertificateWithAUri() {
    add("allow User:CN=ann READ TOPIC bare *", "allow User:CN=ann,O=Shop READ TOPIC whole *");

    assertThat(reads(ANN, "bare")).isTrue();
    assertThat(reads(certificate("spiffe://shop/ann", "CN=ann"), "bare")).isFalse();
    assertThat(reads(certificate("spiffe://shop/ann", ANN.subject()), "whole")).isTrue();
    assertThat(reads(certificate("cn:ann", "CN=ann,O=Other"), "whole")).isFalse();
  }

  @Test
  void aSubjectGetsNoRoleOfAKeyWithItsName() {
    grant("key:" + ANN.subject(), "ADMIN");
    add("allow User:* READ TOPIC t *");

    assertThat(reads(ANN, "other")).isFalse();
    assertThat(reads(Caller.ANONYMOUS, "t")).isFalse();
  }

  @Test
  void aDenyWinsOverARoleAndSpoilsAllTopics() {
    grant("cn:ann", "ADMIN");
    add("deny User:* READ TOPIC secret 10.0.0.0/8", "deny User:* DELETE TOPIC * *");

    assertThat(List.of(reads(ANN, "secret"), reads(ANN, ""))).containsOnly(false);
    assertThat(List.of(reads(ANN, "t"), reads(ANN.at("11.0.0.7"), "secret"))).containsOnly(true);
    assertThat(may(ANN, PERMISSION_TOPIC_MANAGE, "DeleteTopic", "t")).isFalse();
    assertThat(image.access().allowsAny(ANN, PERMISSION_TOPIC_READ)).isTrue();
    assertThat(reads(Principals.callerOf(Principals.listOf(ANN)), "secret")).isFalse();
    assertThat(AccessImage.EMPTY.apply(image.access().revision(), image.access().asChange()))
        .as("as checkpoints and backups hold it")
        .isEqualTo(image.access());
  }

  @Test
  void anAclOpensOnlyTheRpcsOfItsOperation() {
    add("allow User:CN=ann ALL" + CLUSTER, "allow User:CN=ann READ GROUP g *");
    List<String> open = new ArrayList<>();
    Protos.publicRpcs().stream()
        .filter(rpc ->
            may(ANN, PERMISSION_CLUSTER_ADMINISTER, rpc.getName(), "")
                || may(ANN, PERMISSION_GROUP_MANAGE, rpc.getName(), "g"))
        .forEach(rpc -> open.add(rpc.getName()));

    assertThat(open)
        .containsExactlyInAnyOrder(
            "ChangeAcls",
            "ListAcls",
            "SetPassword",
            "SetQuota",
            "DeleteQuota",
            "ListQuotas",
            "ResetOffsets",
            "ResetQueue",
            "RemoveMember");
    assertThat(Actions.calls())
        .filteredOn(call -> !call.startsWith(Actions.KAFKA) && !call.equals(Actions.GROW_TOPIC))
        .isSubsetOf(Protos.publicRpcs().stream().map(rpc -> rpc.getName()).toList());
    assertThat(may(ANN, PERMISSION_CLUSTER_OPERATE, "MoveReplicas", "")).isTrue();
    assertThat(UNLISTED.checkCaller(image, ANN, "ChangeAcls").isRefused()).isFalse();
    assertThat(UNLISTED.checkCaller(image, ANN, "GrantRole").isRefused()).isTrue();
  }

  private boolean locksOut(Administrators admins, Caller caller, String deny) {
    return admins.checkNoLockout(image.access(), caller, plan(deny).value()).isRefused();
  }

  @Test
  void nobodyCanDenyTheLastAdministrator() {
    grant("cn:root", "ADMIN");
    add("allow User:CN=ann ALTER" + CLUSTER);

    for (Caller caller : List.of(ROOT, ANN)) {
      assertThat(List.of("* ALL", "* ALTER", "CN=root ALL", "CN=root,O=Shop ALTER"))
          .allMatch(whom -> locksOut(UNLISTED, caller, "deny User:" + whom + CLUSTER));
      assertThat(List.of("eve ALL", "* DESCRIBE"))
          .noneMatch(whom -> locksOut(UNLISTED, caller, "deny User:" + whom + CLUSTER));
      assertThat(
              locksOut(new Administrators(Set.of("cn:root")), caller, "deny User:* ALL" + CLUSTER))
          .isFalse();
    }
  }

  @Test
  void alterOnTheClusterDoesNotTakeOverAnAdministrator() {
    grant("key:boss", "ADMIN");
    add("allow User:CN=ann ALTER" + CLUSTER);

    assertThat(
            List.of(
                "put_passwords {name: 'boss'}",
                "remove_passwords {name: 'boss'}",
                "put_passwords {name: 'bob'}"))
        .map(text -> UNLISTED.checkNoLockout(image.access(), ANN, change(text).build()).isRefused())
        .containsExactly(true, true, false);
  }

  private String explain(String principal, String permission, String more) {
    var request =
        Protos.parse(
            ExplainAccessRequest.newBuilder(),
            "resource: 't' permission: PERMISSION_TOPIC_" + permission + " " + more);
    var answer =
        AccessQueries.explain(image.access(), UNLISTED, request.setPrincipal(principal).build())
            .value();
    return answer.getAllowed() + ": " + answer.getExplanation();
  }

  @Test
  void anExplanationReadsAddressesAndSubjectsAsTheBrokerWritesThem() {
    grant("cn:ann", "ADMIN");
    add("deny User:CN=ann,O=Shop READ TOPIC t 0:0:0:0:0:0:0:1");

    assertThat(explain("User:CN=ann, O=Shop", "READ", "host: '::1'")).startsWith("false");
  }

  @Test
  void anExplanationPointsOutAnAclThatNeverMatches() {
    grant("cn:ann", "ADMIN");
    add("deny User:CN=ann READ TOPIC t ::1", "deny User:CN=ann,o=Shop WRITE TOPIC t *");

    assertThat(explain("cn:ann", "READ", "host: '::1'"))
        .startsWith("true")
        .endsWith("never matches; write it for User:CN=ann from 0:0:0:0:0:0:0:1");
    assertThat(explain("User:CN=ann,o=Shop", "WRITE", ""))
        .startsWith("true")
        .endsWith("never matches; write it for User:CN=ann,O=Shop from *");
  }

  @Test
  void anExplanationWarnsOfADeniedDescribe() {
    add("allow User:bob READ TOPIC t *", "deny User:bob DESCRIBE TOPIC t *");

    assertThat(explain("key:bob", "READ", "")).startsWith("true").contains("DENY DESCRIBE");
  }

  @Test
  void aPrincipalsListHasTheAclsOfItsSubjectsAndOfAllUsers() {
    add(
        "allow User:CN=ann,O=Shop READ TOPIC t *",
        "allow User:* READ TOPIC u *",
        "allow User:bob READ TOPIC t *");

    assertThat(AccessQueries.aclsConcerning(image.access(), "cn:ann"))
        .map(Acl::getPrincipal)
        .containsExactlyInAnyOrder("User:CN=ann,O=Shop", "User:*");
    assertThat(AccessQueries.whoAmI(image.access(), UNLISTED, ANN).getAclCount()).isEqualTo(2);
  }

  @Test
  void anExplanationNamesTheAclThatDecides() {
    grant("cn:ann", "ADMIN");
    add(
        "deny User:CN=ann,O=Shop READ TOPIC t 10.0.0.7",
        "deny User:* DELETE TOPIC t *",
        "allow User:* WRITE TOPIC * *",
        "allow User:bob CREATE" + CLUSTER);
    String deny = "the ACL DENY READ on TOPIC 't' for User:CN=ann,O=Shop from 10.0.0.7";

    assertThat(explain("User:CN=ann,O=Shop", "READ", "host: '10.0.0.7'"))
        .startsWith("false: cn:ann is denied by " + deny);
    assertThat(explain("cn:ann", "READ", ""))
        .isEqualTo("true: cn:ann has the role admin, except where " + deny + " applies");
    assertThat(explain("cn:ann", "READ", "host: '10.0.0.8'"))
        .isEqualTo("true: cn:ann has the role admin");
    assertThat(explain("cn:ann", "MANAGE", "")).startsWith("true").contains("DENY DELETE");
    assertThat(explain("cn:ann", "MANAGE", "operation: 'DELETE'")).startsWith("false");
    assertThat(explain("User:bob", "WRITE", ""))
        .isEqualTo("true: key:bob has the ACL WRITE on TOPIC '*' for User:*");
    assertThat(explain("key:bob", "MANAGE", "operation: 'CREATE'"))
        .startsWith("true: key:bob has the ACL CREATE on CLUSTER");
  }
}
