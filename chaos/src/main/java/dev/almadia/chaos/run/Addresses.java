// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.site.Site;
import dev.almadia.client.HostAndPort;
import java.util.List;

/** The client addresses of a site. */
final class Addresses {
  private Addresses() {}

  /** All brokers, in the order of their ids. */
  static List<HostAndPort> of(Site site) {
    return site.brokers().stream().map(id -> HostAndPort.parse(site.address(id))).toList();
  }
}
