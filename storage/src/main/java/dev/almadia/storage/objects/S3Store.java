// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * A bucket of S3, or of a store that speaks its protocol. An object is one PUT, so no unfinished
 * upload can stay behind.
 *
 * <p>The SDK searches for nothing: it gets the region and the source of credentials, and reads no
 * profile. Its newer checksums and its chunked encoding are off, because other stores refuse them.
 */
final class S3Store implements ObjectStore {
  private static final Duration CONNECT_TIME = Duration.ofSeconds(3);

  /**
   * An attempt gets this long, and another second for each MiB. It also ends after so long without
   * a byte.
   */
  private static final Duration ATTEMPT_TIME = Duration.ofSeconds(15);

  /** The SDK repeats timeouts, 429 and 5xx with a growing random pause. Callers try again later. */
  private static final int ATTEMPTS = 3;

  private static final int CONNECTIONS_MAX = 64;

  /** The largest object that a broker copies. */
  private static final int COPIED_BYTES_MAX = 256 << 20;

  private final SdkHttpClient http;
  private final S3Client client;
  private final String bucket;
  private final String prefix;

  static ObjectStore open(StoreAddress address, String bucket, String prefix) {
    return new S3Store(address, bucket, prefix);
  }

  private S3Store(StoreAddress address, String bucket, String prefix) {
    this.bucket = bucket;
    this.prefix = prefix;
    http =
        Apache5HttpClient.builder()
            .maxConnections(CONNECTIONS_MAX)
            .connectionTimeout(CONNECT_TIME)
            .socketTimeout(ATTEMPT_TIME)
            .expectContinueEnabled(false)
            .build();
    Region region = address.region().isEmpty() ? Region.US_EAST_1 : Region.of(address.region());
    S3ClientBuilder builder =
        configured(S3Client.builder().httpClient(http), region)
            .credentialsProvider(credentials(address.credentials(), region))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false));
    if (!address.endpoint().isEmpty()) {
      builder.endpointOverride(URI.create(address.endpoint())).forcePathStyle(true);
    }
    client = builder.build();
  }

  private static <B extends AwsClientBuilder<B, ?>> B configured(B builder, Region region) {
    return builder
        .region(region)
        .defaultsMode(DefaultsMode.STANDARD)
        .overrideConfiguration(
            settings ->
                settings
                    .defaultProfileFile(ProfileFile.aggregator().build())
                    .apiCallAttemptTimeout(ATTEMPT_TIME)
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(ATTEMPTS)
                            .build()));
  }

  private AwsCredentialsProvider credentials(String source, Region region) {
    return switch (source) {
      case "env" -> EnvironmentVariableCredentialsProvider.create();
      case "instance" ->
          InstanceProfileCredentialsProvider.builder()
              .profileFile(ProfileFile.aggregator().build())
              .build();
      case "web-identity" ->
          StsWebIdentityTokenFileCredentialsProvider.builder()
              .stsClient(
                  configured(StsClient.builder().httpClient(http), region)
                      .credentialsProvider(AnonymousCredentialsProvider.create())
                      .build())
              .build();
      default -> new CredentialsFile(Path.of(source.substring(StoreAddress.FILE.length())));
    };
  }

  private static Consumer<AwsRequestOverrideConfiguration.Builder> timeFor(long bytes) {
    return settings -> settings.apiCallAttemptTimeout(ATTEMPT_TIME.plusSeconds(bytes >> 20));
  }

  private static <T> T call(String permission, String key, Supplier<T> request) {
    try {
      return request.get();
    } catch (SdkException e) {
      throw S3Errors.of(e, permission, key);
    } catch (UncheckedIOException | IllegalStateException e) {
      throw ObjectStoreException.unavailable(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void put(String key, Content content) {
    var unused =
        call(
            "s3:PutObject",
            key,
            () ->
                client.putObject(
                    request ->
                        request
                            .bucket(bucket)
                            .key(prefix + key)
                            .contentMD5(content.md5())
                            .overrideConfiguration(timeFor(content.bytes())),
                    RequestBody.fromContentProvider(
                        content::open, content.bytes(), "application/octet-stream")));
  }

  @Override
  public byte[] get(String key, long position, int length) {
    byte[] bytes = new byte[length];
    long given =
        call(
            "s3:GetObject, or s3:ListBucket",
            key,
            () ->
                client.getObject(
                    request ->
                        request
                            .bucket(bucket)
                            .key(prefix + key)
                            .range("bytes=" + position + "-" + (position + length - 1))
                            .overrideConfiguration(timeFor(length)),
                    (response, body) -> {
                      long announced =
                          Objects.requireNonNullElse(response.contentLength(), (long) length);
                      if (announced != length) {
                        body.abort();
                      } else if (body.readNBytes(bytes, 0, length) != length) {
                        throw RetryableException.create("the answer broke off");
                      }
                      return announced;
                    }));
    if (given != length) {
      throw given < length
          ? ObjectStoreException.damaged(key, "it is too short")
          : ObjectStoreException.unavailable(
              "it ignores the range of a request; is object-endpoint an S3 server?");
    }
    return bytes;
  }

  @Override
  public void copy(String fromKey, String toKey) {
    var unused =
        call(
            "s3:GetObject, or s3:PutObject",
            fromKey,
            () ->
                client.copyObject(
                    request ->
                        request
                            .sourceBucket(bucket)
                            .sourceKey(prefix + fromKey)
                            .destinationBucket(bucket)
                            .destinationKey(prefix + toKey)
                            .overrideConfiguration(timeFor(COPIED_BYTES_MAX))));
  }

  @Override
  public List<Item> list(String folder) {
    String start = prefix + folder;
    return call(
        "s3:ListBucket",
        folder,
        () -> {
          List<Item> items = new ArrayList<>();
          for (ListObjectsV2Response page :
              client.listObjectsV2Paginator(
                  request -> request.bucket(bucket).prefix(start).delimiter("/"))) {
            page.commonPrefixes()
                .forEach(
                    inner -> items.add(new Item(inner.prefix().substring(start.length()), 0, 0)));
            page.contents()
                .forEach(
                    object ->
                        items.add(
                            new Item(
                                object.key().substring(start.length()),
                                object.size(),
                                object.lastModified().toEpochMilli())));
          }
          // Consoles make an empty object for a folder.
          items.removeIf(item -> item.name().isEmpty());
          items.sort(Comparator.comparing(Item::name));
          return items;
        });
  }

  @Override
  public void delete(String key) {
    try {
      var unused =
          call(
              "s3:DeleteObject",
              key,
              () -> client.deleteObject(request -> request.bucket(bucket).key(prefix + key)));
    } catch (ObjectStoreException e) {
      // Unlike S3, some stores report that the object was not there.
      if (e.reason() != ObjectStoreException.Reason.NOT_FOUND) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    client.close();
    http.close();
  }
}
