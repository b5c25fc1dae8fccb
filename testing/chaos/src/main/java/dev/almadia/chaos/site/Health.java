// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** Asks the servers of a site over HTTP whether they serve. */
public final class Health {
  private static final int WAIT_MILLIS = 1_000;

  private Health() {}

  public static boolean isReady(String broker) {
    return succeeds("GET", broker + "/health/ready", WAIT_MILLIS);
  }

  /** Whether a request to HOST:PORT/PATH succeeds. A PUT sends one byte. */
  static boolean succeeds(String method, String target, int waitMillis) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create("http://" + target).toURL().openConnection();
      connection.setConnectTimeout(waitMillis);
      connection.setReadTimeout(waitMillis);
      connection.setRequestMethod(method);
      try {
        if (method.equals("PUT")) {
          connection.setDoOutput(true);
          connection.getOutputStream().write('1');
        }
        return connection.getResponseCode() < HttpURLConnection.HTTP_MULT_CHOICE;
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }
}
