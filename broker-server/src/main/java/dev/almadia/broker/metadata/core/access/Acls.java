// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.v1.Acl;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The form of Kafka's ACLs, and whom they name. They are stored as they were sent, so that tools
 * read back the same.
 */
public final class Acls {
  public static final String USER = "User:";
  public static final String CLUSTER_NAME = "kafka-cluster";

  /** Every host, every resource, or after {@link #USER} every principal. */
  public static final String ANY = "*";

  /** What {@link #principalOf} returns for {@code User:*}. No key can have that name. */
  public static final String EVERYONE = Principals.ofKey(ANY);

  private static final int NAME_CHARS_MAX = 1_024;
  private static final int HOST_CHARS_MAX = 255;
  private static final Pattern COMMON_NAME = Pattern.compile("CN=([^,]+)");
  private static final Pattern SUBJECT = Pattern.compile(USER + "[A-Za-z0-9.]+=\\P{Cc}*");

  private static final Map<String, ResourceKind> KINDS =
      Map.of(
          "TOPIC", ResourceKind.TOPIC,
          "GROUP", ResourceKind.GROUP,
          "TRANSACTIONAL_ID", ResourceKind.PRODUCER,
          "CLUSTER", ResourceKind.CLUSTER);

  /** Their ACLs are only about delegation tokens, which do not exist here. */
  private static final List<String> TOKEN_TYPES = List.of("DELEGATION_TOKEN", "USER");

  private Acls() {}

  /**
   * The principal that an ACL's principal stands for. As in Kafka, a whole subject shares its name
   * with the user of a password.
   */
  public static String principalOf(String kafka) {
    String name = kafka.substring(Math.min(kafka.length(), USER.length()));
    Matcher subject = COMMON_NAME.matcher(name);
    if (subject.matches()) {
      return "cn:" + subject.group(1);
    }
    return name.contains(":") ? name : Principals.ofKey(name);
  }

  /** Whether an ACL's principal has the form of a certificate's subject. */
  public static boolean isSubject(String kafka) {
    return SUBJECT.matcher(kafka).matches();
  }

  /** The principals whose ACLs apply to a caller. A bare common name never names a URI's owner. */
  static List<String> principalsOf(Caller caller) {
    if (caller.kind() == Caller.Kind.ANONYMOUS) {
      return List.of();
    }
    List<String> all = new ArrayList<>(List.of(caller.principal(), EVERYONE));
    all.addAll(caller.groups());
    if (!caller.subject().isEmpty()) {
      String subject = principalOf(USER + caller.subject());
      if (!all.contains(subject)
          && (!subject.startsWith("cn:") || caller.principal().startsWith("cn:"))) {
        all.add(subject);
      }
    }
    return Collections.unmodifiableList(all);
  }

  /** An address as brokers write it. Other text stays as it is. */
  public static String usualHost(String host) {
    AddressRange address = host.contains("%") ? null : AddressRange.ofHost(host);
    return address == null ? host : address.hostText();
  }

  /** A subject as brokers write it (RFC 2253). Other text stays as it is. */
  public static String usualSubject(String subject) {
    try {
      return new X500Principal(subject).getName();
    } catch (IllegalArgumentException e) {
      return subject;
    }
  }

  /** Hosts and subjects are compared as text, as in Kafka. So no other spelling ever matches. */
  public static Acl inUsualSpelling(Acl acl) {
    String user = acl.getPrincipal();
    return acl.toBuilder()
        .setHost(usualHost(acl.getHost()))
        .setPrincipal(
            isSubject(user) && !principalOf(user).startsWith("cn:")
                ? USER + usualSubject(user.substring(USER.length()))
                : user)
        .build();
  }

  /** A principal as Kafka's clients see it. */
  public static String userOf(String principal) {
    return USER + principal.replaceFirst("^key:", "").replaceFirst("^cn:", "CN=");
  }

  public static String hostOf(Acl acl) {
    return acl.getHost().isEmpty() ? ANY : acl.getHost();
  }

  /** Null for a kind of resource that does not exist here. */
  static @Nullable ResourceKind kindOf(Acl acl) {
    return KINDS.get(acl.getResourceType());
  }

  /** The same for ACLs that Kafka's clients cannot tell apart, and in the order for lists. */
  public static String keyOf(Acl acl) {
    return String.join(
        "\n",
        acl.getPrincipal(),
        acl.getResourceType(),
        acl.getResourceName(),
        acl.getPrefixed() ? "prefixed" : "literal",
        acl.getOperation(),
        hostOf(acl),
        acl.getDeny() ? "deny" : "allow");
  }

  public static Decision<Ok> check(Acl acl) {
    String name = acl.getResourceName();
    String host = acl.getHost();
    if (kindOf(acl) == null && !TOKEN_TYPES.contains(acl.getResourceType())) {
      return invalid(
          "resource_type",
          acl.getResourceType(),
          "must be TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER, DELEGATION_TOKEN or USER");
    }
    if (AclOp.named(acl.getOperation()) == null) {
      return invalid(
          "operation", acl.getOperation(), "must be one of " + Arrays.toString(AclOp.values()));
    }
    if (kindOf(acl) == ResourceKind.CLUSTER && !name.equals(CLUSTER_NAME)) {
      return invalid("resource_name", name, "must be " + CLUSTER_NAME + " for the cluster");
    }
    if (name.isEmpty() || !isText(name, NAME_CHARS_MAX)) {
      return invalid(
          "resource_name", name, "must have 1 to " + NAME_CHARS_MAX + " printable characters");
    }
    if (!isText(host, HOST_CHARS_MAX) || (host.contains("/") && AddressRange.parse(host) == null)) {
      return invalid("host", host, "must be *, an IP address, or a range such as 10.0.0.0/8");
    }
    return checkPrincipal(acl.getPrincipal());
  }

  private static boolean isText(String text, int charsMax) {
    return text.length() <= charsMax && text.chars().noneMatch(Character::isISOControl);
  }

  private static Decision<Ok> checkPrincipal(String user) {
    if (!user.startsWith(USER)) {
      return invalid("principal", user, "must be User:NAME, User:SUBJECT or User:*");
    }
    return user.equals(USER + ANY)
            || (isSubject(user) && user.length() <= USER.length() + Principals.CHARS_MAX)
        ? Decision.ok()
        : Principals.parse("acl.principal", principalOf(user)).map(full -> Ok.OK);
  }

  private static Decision<Ok> invalid(String field, String value, String rule) {
    return Decision.refuse(Errors.invalid("acl." + field, value, rule));
  }
}
