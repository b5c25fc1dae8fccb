// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

/**
 * The settings of a bucket that most stores do without. Each may be empty.
 *
 * @param addressing {@code path} or {@code virtual-host}; by default the first with an endpoint,
 *     and the second without
 * @param encryption what the store is asked for: {@code s3}, {@code kms} or {@code kms:KEY}
 * @param caFile has the certificates of CAs that are trusted besides those of the JVM
 */
public record S3Options(String addressing, String encryption, String caFile) {
  public static final S3Options NONE = new S3Options("", "", "");

  static final String PATH = "path";
  static final String VIRTUAL_HOST = "virtual-host";

  /**
   * Checks the parts.
   *
   * @throws IllegalArgumentException with the name of the setting
   */
  public S3Options {
    StoreAddress.demand(
        addressing.matches("|path|virtual-host"), "object-addressing must be path or virtual-host");
    StoreAddress.demand(
        encryption.matches("|s3|kms(:[\\w:/.-]{1,2048})?"),
        "object-encryption must be s3, kms or kms:KEY, with the key's ARN, id or alias");
  }
}
