// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Version of this software. */
public final class Version {
  private static final String CURRENT = read();

  private Version() {}

  /** Its number and the commit that it was built from, such as 1.2.0+1a2b3c4. */
  public static String current() {
    return CURRENT;
  }

  private static String read() {
    Properties properties = new Properties();
    try (InputStream in = Version.class.getResourceAsStream("version.properties")) {
      if (in == null) {
        throw new IllegalStateException("version.properties is missing in this build");
      }
      properties.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String commit = properties.getProperty("commit", "");
    // Without git the build leaves the name of its property there.
    return properties.getProperty("version", "unknown")
        + (commit.isEmpty() || commit.startsWith("$") ? "" : "+" + commit);
  }
}
