// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Makes the application contexts of the tests. */
final class Applications {
  private Applications() {}

  static ApplicationContextRunner connectedTo(String servers) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(AlmadiaAutoConfiguration.class))
        .withPropertyValues("almadia.servers=" + servers, "spring.application.name=shop");
  }

  static ApplicationContextRunner withoutBrokers() {
    return connectedTo(closedPort()).withPropertyValues("almadia.timeout=200ms");
  }

  private static String closedPort() {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
