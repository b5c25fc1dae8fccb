// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.codec.text.Addresses;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * A host name or address and a port.
 *
 * @param host not empty; an IPv6 address without brackets
 * @param port 1 to 65,535
 */
public record HostAndPort(String host, int port) {
  private static final int ADDRESSES_MAX = 100;

  /** Checks the values. */
  public HostAndPort {
    if (host.isEmpty() || port < 1 || port > 65_535) {
      throw new IllegalArgumentException("'" + host + ":" + port + "' is not a valid host:port");
    }
  }

  /**
   * Parses {@code host:port} or {@code [v6]:port}.
   *
   * @throws IllegalArgumentException if the text is invalid; the message quotes it
   */
  public static HostAndPort parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = colon < 0 ? "" : text.substring(0, colon).strip();
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      host = "";
    }
    try {
      return new HostAndPort(host, Integer.parseInt(text.substring(colon + 1).strip()));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "'"
              + text
              + "' is not a host:port with a port from 1 to 65535, such as 127.0.0.1:9400"
              + Addresses.mistakeIn(text).map(mistake -> ": " + mistake).orElse(""),
          e);
    }
  }

  /**
   * Parses 1 to 100 comma-separated addresses.
   *
   * @throws IllegalArgumentException if there are too many, or one is invalid; the message quotes
   *     an invalid one
   */
  public static List<HostAndPort> parseList(String text) {
    List<HostAndPort> addresses = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      addresses.add(parse(part.strip()));
    }
    if (addresses.size() > ADDRESSES_MAX) {
      throw new IllegalArgumentException("more than " + ADDRESSES_MAX + " addresses");
    }
    return addresses;
  }

  /** Whether the host is {@code localhost} or a loopback address. Names are not resolved. */
  public boolean isLoopback() {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address == null ? host.equalsIgnoreCase("localhost") : address.isLoopbackAddress();
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
