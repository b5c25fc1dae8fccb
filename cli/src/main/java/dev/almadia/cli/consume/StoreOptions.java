// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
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
      description = "As the broker's object-endpoint")
  private String endpoint = "";

  @Option(
      names = "--store-region",
      paramLabel = "REGION",
      description = "As the broker's object-region")
  private String region = "";

  @Option(
      names = "--store-credentials",
      paramLabel = "SOURCE",
      description = "As the broker's object-credentials")
  private String credentials = "";

  void checkUnused() {
    if (!(endpoint + region + credentials).isEmpty()) {
      throw CliException.usage(
          "--store-endpoint, --store-region and --store-credentials need --from-store");
    }
  }

  StoreAddress address() {
    try {
      return new StoreAddress(String.valueOf(location), endpoint, region, credentials);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(inOptions(e));
    }
  }

  /** The messages name the broker's settings. */
  static String inOptions(RuntimeException failure) {
    return String.valueOf(failure.getMessage())
        .replace("object-store", "--from-store")
        .replaceAll("object-(endpoint|region|credentials)", "--store-$1");
  }
}
