// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import dev.almadia.cli.common.CliException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.util.IPAddress;

/**
 * A broker and its hosts, written as {@code ID=HOST[+HOST...]}. Ports are ignored, so that the
 * value of initial-brokers fits. The id {@code all} names a certificate that all brokers share.
 */
record BrokerHosts(String id, List<String> hosts) {
  private static final int BROKER_ID_MAX = 65_535;
  private static final Pattern FORM = Pattern.compile("\\s*(all|[1-9]\\d{0,4})\\s*=(.+)");
  private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
  private static final Pattern DNS_NAME =
      Pattern.compile("(?=.{1,253}$)(?![\\d.]+$)(\\*\\.)?" + LABEL + "(\\." + LABEL + ")*");

  static List<BrokerHosts> parseList(String text) {
    List<BrokerHosts> brokers = Arrays.stream(text.split(",")).map(BrokerHosts::parse).toList();
    if (brokers.isEmpty()
        || brokers.stream().map(BrokerHosts::id).distinct().count() < brokers.size()) {
      throw CliException.usage(
          "name each broker once; join its hosts with +, as in 1=host1+10.0.0.1");
    }
    return brokers;
  }

  private static BrokerHosts parse(String text) {
    Matcher form = FORM.matcher(text);
    if (!form.matches()
        || (!form.group(1).equals("all") && Integer.parseInt(form.group(1)) > BROKER_ID_MAX)) {
      throw CliException.usage(
          "'"
              + text
              + "' is not of the form ID=HOST or ID=HOST+HOST, with an id from 1 to 65535 or 'all'");
    }
    return new BrokerHosts(
        form.group(1),
        Arrays.stream(form.group(2).split("\\+", -1)).map(BrokerHosts::host).toList());
  }

  private static String host(String text) {
    String host = text.strip().toLowerCase(Locale.ROOT);
    if (!IPAddress.isValid(host)) {
      host = host.replaceFirst("\\.?(:\\d+)?$", "").replaceFirst("^\\[(.*)]$", "$1");
    }
    if (host.equals("0.0.0.0") || host.equals("::")) {
      throw CliException.usage(
          "nobody connects to " + host + "; name the broker's advertised host");
    }
    if (!IPAddress.isValid(host) && !DNS_NAME.matcher(host).matches()) {
      throw CliException.usage(
          "'"
              + text
              + "' is neither an IP address nor a host name of letters, digits, hyphens and dots");
    }
    return host;
  }
}
