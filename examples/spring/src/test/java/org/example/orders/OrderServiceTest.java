// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.spring.AlmadiaListener;
import dev.almadia.testkit.spring.EmbeddedAlmadia;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.web.client.RestClient;

@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@EmbeddedAlmadia
class OrderServiceTest {
  @TestConfiguration
  static class Results {
    final BlockingQueue<Billing.Invoice> invoices = new LinkedBlockingQueue<>();
    final BlockingQueue<Shipping.Shipment> shipments = new LinkedBlockingQueue<>();

    @AlmadiaListener(topics = "invoices", group = "test-invoices")
    void invoiced(Billing.Invoice invoice) {
      invoices.add(invoice);
    }

    @AlmadiaListener(topics = "shipments", group = "test-shipments")
    void shipped(Shipping.Shipment shipment) {
      shipments.add(shipment);
    }
  }

  @Autowired Results results;
  @LocalServerPort int port;

  @Test
  void anOrderIsBilledAndShipped() throws InterruptedException {
    RestClient.create("http://127.0.0.1:" + port)
        .post()
        .uri("/orders")
        .body(new Order("o-1", "tea", 12, 250))
        .retrieve()
        .toBodilessEntity();

    assertThat(results.invoices.poll(1, MINUTES)).isEqualTo(new Billing.Invoice("o-1", 3000));
    assertThat(results.shipments.poll(1, MINUTES)).isEqualTo(new Shipping.Shipment("o-1", 2));
  }
}
