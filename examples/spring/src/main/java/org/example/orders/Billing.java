// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import dev.almadia.client.TransactionWriter;
import dev.almadia.spring.AlmadiaListener;
import dev.almadia.spring.AlmadiaTemplate;
import org.springframework.stereotype.Component;

@Component
class Billing {
  record Invoice(String order, long totalCents) {}

  private final AlmadiaTemplate template;

  Billing(AlmadiaTemplate template) {
    this.template = template;
  }

  /** The output is committed with the order's offset, so each order has one invoice and one job. */
  @AlmadiaListener(topics = "orders", group = "billing")
  void bill(Order order, TransactionWriter output) {
    var invoice = new Invoice(order.id(), (long) order.quantity() * order.priceCents());
    output.send("invoices", template.record(order.id(), invoice));
    output.send("shipping-jobs", template.record(order.id(), order));
  }
}
