// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class FreeSubnetTest {
  @Test
  void takesTheFirstThatNoRouteMeets() {
    List<String> routes =
        List.of(
            "default via 10.0.0.1 dev eth0",
            "10.0.0.0/8 dev eth0 proto kernel scope link src 10.0.0.5",
            "198.18.0.0/23 dev a",
            "198.18.2.9 dev b",
            "broadcast 198.18.3.255 dev c table local proto kernel scope link src 198.18.3.1");

    assertThat(FreeSubnet.choose(routes, 0)).isEqualTo("198.18.4");
    assertThat(FreeSubnet.choose(routes, 511)).isEqualTo("198.19.255");
    assertThat(FreeSubnet.choose(routes, 512)).isEqualTo("198.18.4");
  }

  @Test
  void saysThatAllAreInUse() {
    assertThatThrownBy(() -> FreeSubnet.choose(List.of("198.16.0.0/12 dev vpn"), 7))
        .isInstanceOf(SiteException.class)
        .hasMessageContaining("198.18.0.0/15");
  }
}
