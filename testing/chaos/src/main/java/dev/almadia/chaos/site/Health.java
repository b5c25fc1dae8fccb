// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** Queries a broker's health endpoint. */
final class Health {
  private static final int WAIT_MILLIS = 1_000;

  private Health() {}

  static boolean isReady(String address) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://" + address + "/health/ready").toURL().openConnection();
      connection.setConnectTimeout(WAIT_MILLIS);
      connection.setReadTimeout(WAIT_MILLIS);
      try {
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }
}
