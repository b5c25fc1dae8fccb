// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import dev.almadia.spring.NewQueue;
import dev.almadia.spring.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Takes orders over HTTP, bills them and ships them. It creates its topics and its queue. */
@SpringBootApplication
class OrderService {
  static void main(String[] args) {
    SpringApplication.run(OrderService.class, args);
  }

  @Bean
  NewTopic orders() {
    return new NewTopic("orders", 6);
  }

  @Bean
  NewTopic reservations() {
    return new NewTopic("reservations", 6);
  }

  @Bean
  NewTopic invoices() {
    return new NewTopic("invoices", 6);
  }

  @Bean
  NewTopic shippingJobs() {
    return new NewTopic("shipping-jobs", 6);
  }

  @Bean
  NewTopic shipments() {
    return new NewTopic("shipments", 6);
  }

  @Bean
  NewQueue shippingQueue() {
    return new NewQueue("shipping", "shipping-jobs");
  }
}
