// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.kafka.access.KafkaForms;
import dev.almadia.v1.Acl;
import dev.almadia.v1.PrincipalQuota;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Collects those of Kafka's ACLs and quotas that allow no more here than there. One thread. */
final class AccessTranslation {
  private static final String UNSEEN =
      "super.users, allow.everyone.if.no.acl.found and rules that map principals are not copied; see: almadia access grant --help";

  private final List<Acl> acls = new ArrayList<>();
  private final Map<String, PrincipalQuota.Builder> quotas = new TreeMap<>();
  private final Set<String> users = new TreeSet<>();
  private final Set<String> leftOut = new TreeSet<>();

  void leaveOut(String what, String why) {
    leftOut.add(what + ": " + why);
  }

  void addUser(String name) {
    users.add(name);
  }

  /** Takes all ACLs at once, because a deny that is left out takes allows with it. */
  void addAcls(List<Acl> all, boolean acceptsCommonNames) {
    List<Acl> lostDenies =
        all.stream().filter(acl -> acl.getDeny() && !problemOf(acl).isEmpty()).toList();
    for (Acl acl : all) {
      String problem = problemOf(acl);
      String principal = Acls.principalOf(acl.getPrincipal());
      if (problem.isEmpty() && !acl.getDeny()) {
        // Kafka lists no users of SASL/PLAIN.
        if (principal.startsWith("key:")
            && !principal.equals(Acls.EVERYONE)
            && !Acls.isSubject(acl.getPrincipal())) {
          addUser(acl.getPrincipal().substring(Acls.USER.length()));
        }
        if (lostDenies.stream().anyMatch(deny -> mayRestrict(deny, acl))) {
          problem = "a deny that is left out may restrict it";
        } else if (principal.startsWith("cn:") && !acceptsCommonNames) {
          problem =
              "here it names every trusted certificate with this common name; accept that with --common-names";
        }
      }
      if (problem.isEmpty()) {
        acls.add(acl);
      } else {
        leaveOut(SourceAccess.textOf(acl), problem);
      }
    }
  }

  /** Empty if the ACL can be stored, and names the same callers. */
  private static String problemOf(Acl acl) {
    Decision<?> valid = Acls.check(acl);
    if (valid.isRefused()) {
      return valid.error().message();
    }
    if (acl.getHost().isEmpty()) {
      return "its host is empty, which means all hosts here";
    }
    return namesAnother(acl.getPrincipal()) ? "this name means another principal here" : "";
  }

  private static boolean namesAnother(String user) {
    return user.matches(Acls.USER + "(cn|key|jwt|group):.*");
  }

  /** Any user may belong to another kind of principal, such as Group:guests. */
  private static boolean mayRestrict(Acl deny, Acl allow) {
    List<String> principals = List.of(deny.getPrincipal(), allow.getPrincipal());
    return deny.getResourceType().equals(allow.getResourceType())
        && (covers(deny, allow.getResourceName()) || covers(allow, deny.getResourceName()))
        && (!deny.getPrincipal().startsWith(Acls.USER)
            || deny.getPrincipal().equals(allow.getPrincipal())
            || principals.contains(Acls.USER + Acls.ANY));
  }

  private static boolean covers(Acl acl, String name) {
    String own = acl.getResourceName();
    return acl.getPrefixed() ? name.startsWith(own) : own.equals(name) || own.equals(Acls.ANY);
  }

  void addQuota(EntryData entry) {
    String holder =
        entry.entity().stream()
            .map(one -> one.entityType() + " " + Objects.toString(one.entityName(), "(default)"))
            .collect(Collectors.joining(", "));
    if (entry.entity().size() != 1
        || !entry.entity().get(0).entityType().equals(ClientQuotaEntity.USER)) {
      leaveOut("the quota of " + holder, "only users have quotas; see: almadia quotas set --help");
      return;
    }
    String user = entry.entity().get(0).entityName();
    String principal = KafkaForms.principalOf(user);
    if (user != null
        && (Principals.parse("user", principal).isRefused()
            || namesAnother(Acls.USER + user)
            || (Acls.isSubject(Acls.USER + user) && !principal.startsWith("cn:")))) {
      leaveOut(
          "the quota of " + holder,
          "its principal has another name here; see: almadia quotas set --help");
      return;
    }
    for (var value : entry.values()) {
      if (Set.of(KafkaForms.IN, KafkaForms.OUT).contains(value.key())) {
        KafkaForms.setRate(
            quotas.computeIfAbsent(
                principal,
                one ->
                    PrincipalQuota.newBuilder().setPrincipal(one).setInheritsDefault(user != null)),
            value.key(),
            Math.max(1, (long) value.value()));
      } else {
        leaveOut(
            value.key() + " of " + holder,
            "there is no such quota; see: almadia quotas set --help");
      }
    }
  }

  SourceAccess result() {
    return new SourceAccess(
        false,
        acls,
        List.of(),
        quotas.values().stream().map(PrincipalQuota.Builder::build).toList(),
        users,
        List.copyOf(leftOut),
        List.of(UNSEEN));
  }
}
