// SPDX-License-Identifier: Apache-2.0
package org.example.orders;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.spring.AlmadiaTemplate;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
class OrderController {
  record Reservation(String order, int quantity) {}

  private final AlmadiaClient client;
  private final AlmadiaTemplate template;

  OrderController(AlmadiaClient client, AlmadiaTemplate template) {
    this.client = client;
    this.template = template;
  }

  /** Stores the order and the reservation of its item, or neither. */
  @PostMapping("/orders")
  @ResponseStatus(HttpStatus.ACCEPTED)
  void place(@RequestBody Order order) {
    try (var transaction = client.transaction()) {
      transaction.send("orders", template.record(order.id(), order));
      var reservation = new Reservation(order.id(), order.quantity());
      transaction.send("reservations", template.record(order.item(), reservation));
      transaction.commit();
    }
  }

  /** After 503 the caller may send the order again. After 504 it may have been stored. */
  @ExceptionHandler
  ProblemDetail failed(AlmadiaException failure) {
    return ProblemDetail.forStatusAndDetail(
        failure.outcome() == Outcome.NOT_APPLIED
            ? HttpStatus.SERVICE_UNAVAILABLE
            : HttpStatus.GATEWAY_TIMEOUT,
        failure.getMessage());
  }
}
