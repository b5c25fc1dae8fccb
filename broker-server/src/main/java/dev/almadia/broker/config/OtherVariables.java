// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.Set;
import java.util.regex.Pattern;

/** The environment variables that begin with {@code ALMADIA_} and belong to something else. */
final class OtherVariables {
  static final Set<String> NAMES =
      Set.of(
          // The launcher and its logging.
          "ALMADIA_CDS",
          "ALMADIA_CLASS_PATH",
          "ALMADIA_HEAP_OPTS",
          "ALMADIA_JVM_OPTS",
          "ALMADIA_LOG_LEVEL",
          // The command line and the clients.
          "ALMADIA_CLIENT_CA",
          "ALMADIA_CLIENT_CERTS",
          "ALMADIA_PROFILE",
          "ALMADIA_SERVER",
          "ALMADIA_TOKEN_FILE",
          // Temporary clusters and this project's tests.
          "ALMADIA_JAVA_HOME",
          "ALMADIA_LOOPBACK_DOORS",
          "ALMADIA_RELEASED",
          // Images and install scripts commonly describe an installation with these.
          "ALMADIA_HOME",
          "ALMADIA_VERSION");

  /** Tests have a prefix of their own, and {@code queues work} describes a job to its command. */
  private static final Pattern FAMILIES =
      Pattern.compile(
          "ALMADIA_TEST_.+|ALMADIA_JOB_(GROUP|TOPIC|PARTITION|OFFSET|TIMESTAMP|DELIVERY|HEADERS"
              + "|LAST_DELIVERY|MESSAGE_NAME|NO_VALUE|OMITTED|(KEY|RECORD_ID)(_BASE64)?)");

  /** Kubernetes injects these for each Service whose name begins with {@code almadia}. */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "\\w+_(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)");

  /** The value of a Service's {@code …_PORT}. With a plain number, somebody means our port. */
  private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.+");

  private OtherVariables() {}

  static boolean has(String name, String value) {
    return NAMES.contains(name)
        || FAMILIES.matcher(name).matches()
        || SERVICE_LINK.matcher(name).matches()
        || (name.endsWith("_PORT") && SERVICE_ADDRESS.matcher(value).matches());
  }
}
