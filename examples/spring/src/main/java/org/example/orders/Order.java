// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import org.springframework.util.Assert;

/** An order. Spring answers a request that breaks these rules with 400. */
record Order(String id, String item, int quantity, int priceCents) {
  Order {
    Assert.hasText(id, "an order needs an id");
    Assert.hasText(item, "an order needs an item");
    Assert.isTrue(quantity > 0 && priceCents > 0, "the quantity and the price must be positive");
  }
}
