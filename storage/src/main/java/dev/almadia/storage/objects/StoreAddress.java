// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where an object store is, and how to log in. It holds no secret.
 *
 * @param location {@code s3://BUCKET/PREFIX} or {@code file:DIRECTORY}
 * @param endpoint of a store other than Amazon's; empty for Amazon's
 * @param region may be empty if there is an endpoint
 * @param credentials {@code file:PATH}, {@code env}, {@code web-identity}, {@code container} or
 *     {@code instance}
 */
public record StoreAddress(
    String location, String endpoint, String region, String credentials, S3Options options) {
  static final String FILE = "file:";

  /** The provider judges a bucket's name. Here it only must need no escaping in a URL. */
  private static final Pattern S3 =
      Pattern.compile("s3://([\\w-][\\w.-]*)((?:/[\\w-][\\w.-]*)*)/?");

  /** The names that the SDK puts into a host name. */
  private static final Pattern HOST_BUCKET = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

  private static final Pattern ENDPOINT =
      Pattern.compile("https?://([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9a-f:]+])(:\\d{1,5})?/?");

  /**
   * Checks the parts. No message repeats a value, because it may be a secret in the wrong place.
   *
   * @throws IllegalArgumentException with the name of the setting
   */
  public StoreAddress {
    if (location.startsWith(FILE) && location.length() > FILE.length()) {
      demand(
          (endpoint + region + credentials).isEmpty(),
          "object-endpoint, object-region and object-credentials need an object-store that begins with s3://");
      demand(
          options.equals(S3Options.NONE),
          "object-addressing, object-encryption and object-tls-ca need an object-store that begins with s3://");
    } else {
      Matcher s3 = S3.matcher(location);
      demand(
          s3.matches(),
          "object-store must be s3://BUCKET, s3://BUCKET/PREFIX or file:DIRECTORY; a bucket and a prefix may have letters, digits, dots, hyphens and underscores");
      demand(
          endpoint.isEmpty() || ENDPOINT.matcher(endpoint).matches(),
          "object-endpoint must be like https://s3.example.org:9000, without a user or a path");
      demand(
          region.matches("[\\w-]{1,40}") || (region.isEmpty() && !endpoint.isEmpty()),
          "object-region must name the bucket's region, such as eu-west-1");
      demand(
          credentials.matches("file:.+|env|web-identity|container|instance"),
          "object-credentials must be file:PATH, env, web-identity, container or instance");
      demand(
          options.caFile().isEmpty() || !endpoint.startsWith("http:"),
          "object-tls-ca needs an object-endpoint with https");
      if (options.addressing().equals(S3Options.VIRTUAL_HOST)) {
        // These cases are refused, because the SDK would silently fall back to path addressing.
        demand(
            !endpoint.matches("https?://([\\d.]+|\\[.*])(:\\d+)?/?"),
            "object-addressing virtual-host needs a host name in object-endpoint, not an IP address");
        demand(
            HOST_BUCKET.matcher(s3.group(1)).matches(),
            "object-addressing virtual-host needs a bucket whose name fits into a host name: 3 to 63 characters, without capitals or underscores; set it to path");
        demand(
            !s3.group(1).contains(".") || endpoint.startsWith("http:"),
            "object-addressing virtual-host needs a bucket without dots in its name, because no certificate would match");
      }
    }
  }

  public static StoreAddress of(Path directory) {
    return new StoreAddress(FILE + directory, "", "", "", S3Options.NONE);
  }

  static void demand(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  /** Whether the store lies within a directory, and so is lost with it. */
  public boolean isIn(Path directory) {
    return location.startsWith(FILE)
        && Path.of(location.substring(FILE.length()))
            .toAbsolutePath()
            .normalize()
            .startsWith(directory.toAbsolutePath().normalize());
  }

  /**
   * Reads the credentials if they are in a file.
   *
   * @throws ObjectStoreException if requests would fail because of that file
   */
  public void checkCredentialsFile() {
    if (credentials.startsWith(FILE)) {
      var _ =
          new CredentialsFile(Path.of(credentials.substring(FILE.length()))).resolveCredentials();
    }
  }

  /** Makes no request. Only a bucket loads the classes of the SDK. */
  public ObjectStore open() {
    Matcher s3 = S3.matcher(location);
    return s3.matches()
        ? S3Store.open(
            this, s3.group(1), s3.group(2).isEmpty() ? "" : s3.group(2).substring(1) + "/")
        : new ObjectDirectory(Path.of(location.substring(FILE.length())));
  }

  @Override
  public String toString() {
    return endpoint.isEmpty() ? location : location + " at " + endpoint;
  }
}
