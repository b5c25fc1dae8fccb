// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the class path of the brokers in the resources that pom.xml writes. Any thread. */
final class BrokerJars {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerJars.class);

  private BrokerJars() {}

  /** The temporary directory gets the jars if the user has no cache, as in many CI containers. */
  static String classPath(Path temporary) throws IOException {
    // Only the module's folder of classes has this file. It serves builds that make no jars.
    URL built = BrokerJars.class.getResource("broker.classpath");
    if (built != null) {
      return read(built);
    }
    Path root = cacheRoot();
    if (!root.isAbsolute() || !isWritableFolder(root)) {
      LOG.info("cannot write to {}, so each run unpacks the broker; set XDG_CACHE_HOME", root);
      root = temporary;
    }
    Path copy =
        new JarCache(root).unpack(read(resource("broker.zip.sha256")), resource("broker.zip"));
    return Folders.list(copy).stream()
        .map(Path::toString)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static Path cacheRoot() {
    String named = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path cache =
        named.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(named);
    return cache.resolve("almadia/testkit");
  }

  private static boolean isWritableFolder(Path folder) {
    try {
      return Files.isWritable(Files.createDirectories(folder));
    } catch (IOException e) {
      return false;
    }
  }

  private static URL resource(String name) throws IOException {
    URL url = BrokerJars.class.getResource(name);
    if (url == null) {
      throw new IOException("the test kit lacks its resource " + name + "; build it with Maven");
    }
    return url;
  }

  private static String read(URL url) throws IOException {
    try (InputStream input = url.openStream()) {
      return new String(input.readAllBytes(), UTF_8).strip();
    }
  }
}
