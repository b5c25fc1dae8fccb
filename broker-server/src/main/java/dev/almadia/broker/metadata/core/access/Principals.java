// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Names of principals. Each starts with its kind, so two kinds of credentials never share a name.
 */
public final class Principals {
  /** The principal of the default quota. */
  public static final String DEFAULT = "*";

  /** The longest principal. */
  public static final int CHARS_MAX = 512;

  private static final String SUBJECT = "subject:";
  private static final String HOST = "host:";
  private static final String CLIENT_PREFIX = "spiffe://almadia/client/";
  private static final Pattern PREFIXED = Pattern.compile("(cn|key|jwt|group):\\P{Cc}+");
  private static final Pattern URI =
      Pattern.compile("(?!(cn|key|jwt|group|system):)([a-zA-Z][a-zA-Z0-9+.-]*://|urn:)[!-~]+");

  private static final Pattern WHOLE_SUBJECT =
      Pattern.compile("(key:|" + CLIENT_PREFIX + ")[A-Za-z0-9.]+=[^,]*, ?[A-Za-z0-9.]+=.*");

  private Principals() {}

  /** The full name: {@code billing} becomes {@code spiffe://almadia/client/billing}. */
  public static String normalize(String name) {
    return name.isEmpty() || name.equals(DEFAULT) || name.contains(":")
        ? name
        : CLIENT_PREFIX + name;
  }

  /** The principal of the API keys with this name. */
  public static String ofKey(String name) {
    return "key:" + name;
  }

  /** A caller as a group's coordinator stores it: its principal, groups, subject and host. */
  public static List<String> listOf(Caller caller) {
    List<String> all = new ArrayList<>(List.of(caller.principal()));
    all.addAll(caller.groups());
    all.addAll(List.of(SUBJECT + caller.subject(), HOST + caller.host()));
    return all;
  }

  /** A caller with the rights of such a list, and without credentials to check. */
  public static Caller callerOf(List<String> list) {
    List<String> groups = new ArrayList<>();
    String subject = "";
    String host = "";
    for (String entry : list.subList(1, list.size())) {
      if (entry.startsWith(SUBJECT)) {
        subject = entry.substring(SUBJECT.length());
      } else if (entry.startsWith(HOST)) {
        host = entry.substring(HOST.length());
      } else {
        groups.add(entry);
      }
    }
    return new Caller(Caller.Kind.JWT, list.get(0), groups, "", Caller.NEVER, subject, host, "");
  }

  /** Whether a certificate's URI can be a principal. {@code key:root} is a URI too, but cannot. */
  public static boolean isCertificateUri(String uri) {
    return uri.length() <= CHARS_MAX && URI.matcher(uri).matches();
  }

  /**
   * Refuses a full name that was made from a certificate's whole subject. Only ACLs match those.
   */
  public static Decision<Ok> checkNoSubject(String field, String principal) {
    return WHOLE_SUBJECT.matcher(principal).matches()
        ? Decision.refuse(
            Errors.invalid(
                field,
                principal,
                "is a certificate's whole subject, which has no quota; name its URI or cn:NAME, which is CN=NAME in Kafka's tools"))
        : Decision.ok();
  }

  /** Validates a principal in a request, and returns its full name. */
  public static Decision<String> parse(String field, String name) {
    String full = normalize(name);
    if (full.endsWith("*")) {
      return Decision.refuse(Errors.invalid(field, name, "must name one principal, not a pattern"));
    }
    return isCertificateUri(full)
            || (full.length() <= CHARS_MAX && PREFIXED.matcher(full).matches())
        ? Decision.accept(full)
        : Decision.refuse(
            Errors.invalid(
                field,
                name,
                "must be a client certificate's name or URI, cn:NAME, key:NAME, jwt:SUBJECT or"
                    + (" group:NAME, with at most " + CHARS_MAX + " characters")));
  }
}
