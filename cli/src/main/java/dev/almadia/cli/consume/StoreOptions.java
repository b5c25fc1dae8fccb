// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.storage.objects.S3Options;
import dev.almadia.storage.objects.StoreAddress;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name an object store. */
final class StoreOptions {
  @Option(
      names = "--from-store",
      paramLabel = "STORE",
      description =
          "Read the uploaded records from s3://BUCKET/PREFIX or file:DIRECTORY, without a broker. TOPIC may be CLUSTER_ID/NAME or NAME@TOPIC_ID")
  @Nullable String location;

  @Option(
      names = "--store-endpoint",
      paramLabel = "URL",
      description = "With --from-store: the S3 endpoint, like the broker's object-endpoint")
  private String endpoint = "";

  @Option(
      names = "--store-region",
      paramLabel = "REGION",
      description = "With --from-store: the bucket's region, like the broker's object-region")
  private String region = "";

  @Option(
      names = "--store-credentials",
      paramLabel = "SOURCE",
      description =
          "With --from-store: where to get credentials, like the broker's object-credentials")
  private String credentials = "";

  @Option(
      names = "--store-addressing",
      paramLabel = "STYLE",
      description =
          "With --from-store: how URLs name the bucket, like the broker's object-addressing")
  private String addressing = "";

  @Option(
      names = "--store-tls-ca",
      paramLabel = "FILE",
      description = "With --from-store: the CAs to trust, like the broker's object-tls-ca")
  private String caFile = "";

  void checkUnused() {
    if (!(addressing + caFile).isEmpty()) {
      throw CliException.usage("--store-addressing and --store-tls-ca need --from-store");
    }
    if (!(endpoint + region + credentials).isEmpty()) {
      throw CliException.usage(
          "--store-endpoint, --store-region and --store-credentials need --from-store");
    }
  }

  StoreAddress address() {
    try {
      // The store decrypts without being asked, so a reader has no option for encryption.
      return new StoreAddress(
          String.valueOf(location),
          endpoint,
          region,
          credentials,
          new S3Options(addressing, "", caFile));
    } catch (IllegalArgumentException e) {
      throw CliException.usage(inOptions(e));
    }
  }

  /** The messages name the broker's settings. */
  static String inOptions(RuntimeException failure) {
    return String.valueOf(failure.getMessage())
        .replace(", object-encryption and", " and")
        .replace("object-store", "--from-store")
        .replaceAll("object-(endpoint|region|credentials|addressing|tls-ca)", "--store-$1");
  }
}
