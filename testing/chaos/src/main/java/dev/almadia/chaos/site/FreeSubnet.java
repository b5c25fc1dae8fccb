// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds an unused /24 in 198.18.0.0/15. That range is reserved for network tests (RFC 2544), so no
 * real host becomes unreachable.
 */
final class FreeSubnet {
  private static final int FIRST = (198 << 24) | (18 << 16);
  private static final int SUBNETS = 512;
  private static final int SUBNET_BITS = 24;

  /**
   * Matches a route's destination: the first address of its line, with or without a prefix length.
   */
  private static final Pattern DESTINATION =
      Pattern.compile("^(?:[a-z]+ )?(\\d+)\\.(\\d+)\\.(\\d+)\\.(\\d+)(?:/(\\d+))?(?: .*)?$");

  private record Prefix(int address, int bits) {
    boolean meets(Prefix other) {
      int shared = Math.min(bits, other.bits);
      // A shift by 32 would be none.
      return shared == 0 || (address ^ other.address) >>> (32 - shared) == 0;
    }
  }

  private FreeSubnet() {}

  /**
   * The first three numbers of the addresses, such as {@code 198.18.7}.
   *
   * @param routes as {@code ip -4 route show table all} tells them
   * @param start where to begin, so that tools that look at the same time rarely find the same
   */
  static String choose(List<String> routes, int start) {
    List<Prefix> taken = new ArrayList<>();
    for (String route : routes) {
      Matcher matcher = DESTINATION.matcher(route.strip());
      if (matcher.matches()) {
        int address = 0;
        for (int part = 1; part <= 4; part++) {
          address = (address << 8) | Integer.parseInt(matcher.group(part));
        }
        String bits = matcher.group(5);
        taken.add(new Prefix(address, bits == null ? 32 : Integer.parseInt(bits)));
      }
    }
    for (int i = 0; i < SUBNETS; i++) {
      int subnet = Math.floorMod(start + i, SUBNETS);
      Prefix candidate = new Prefix(FIRST + (subnet << 8), SUBNET_BITS);
      if (taken.stream().noneMatch(candidate::meets)) {
        return "198." + (18 + subnet / 256) + "." + subnet % 256;
      }
    }
    throw new SiteException("no free addresses: all of 198.18.0.0/15 is in use on this machine");
  }
}
