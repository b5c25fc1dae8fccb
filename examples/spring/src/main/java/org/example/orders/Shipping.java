// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Job;
import dev.almadia.spring.AlmadiaTemplate;
import dev.almadia.spring.AlmadiaWorker;
import org.springframework.stereotype.Component;

@Component
class Shipping {
  record Shipment(String order, int parcels) {}

  private static final int ITEMS_PER_PARCEL = 10;

  private final AlmadiaClient client;
  private final AlmadiaTemplate template;

  Shipping(AlmadiaClient client, AlmadiaTemplate template) {
    this.client = client;
    this.template = template;
  }

  /** A job can run twice, but only the run that accepts it stores a shipment. */
  @AlmadiaWorker(topic = "shipping-jobs", group = "shipping", threads = "4", jobTimeout = "1m")
  void ship(Order order, Job job) {
    var shipment = new Shipment(order.id(), Math.ceilDiv(order.quantity(), ITEMS_PER_PARCEL));
    try (var transaction = client.transaction()) {
      transaction.send("shipments", template.record(order.id(), shipment));
      transaction.accept(job);
      transaction.commit();
    }
  }
}
