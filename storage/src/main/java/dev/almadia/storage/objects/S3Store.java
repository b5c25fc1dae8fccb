// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import dev.almadia.storage.objects.ObjectStore.Item;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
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

  /** An attempt has no deadline. It ends after so long without a byte. */
  private static final Duration SILENCE = Duration.ofSeconds(15);

  /** In effect no limit, because {@link WatchedHttpClient} ends a silent request long before. */
  private static final Duration SOCKET_TIME = Duration.ofDays(1);

  /** The SDK repeats timeouts, 429 and 5xx with a growing random pause. Callers try again later. */
  private static final int ATTEMPTS = 3;

  /**
   * After a 429 or a SlowDown, the pauses are 1 to 2 s and then 2 to 4 s. Google and R2 allow one
   * write a second to a key, and the SDK's own pauses may be shorter than that.
   */
  private static final BackoffStrategy THROTTLED_PAUSES =
      BackoffStrategy.exponentialDelayHalfJitter(Duration.ofSeconds(2), Duration.ofSeconds(4));

  private static final int CONNECTIONS_MAX = 64;

  private final SdkHttpClient http;
  private final S3Client client;
  private final String bucket;
  private final String prefix;
  private final S3Errors errors;
  private final @Nullable ServerSideEncryption encryption;
  private final @Nullable String kmsKey;

  static ObjectStore open(StoreAddress address, String bucket, String prefix) {
    return new S3Store(
        address,
        bucket,
        prefix,
        OutsideProxy.ofEnvironment().settings(),
        http -> new WatchedHttpClient(http, SILENCE, System::nanoTime));
  }

  S3Store(
      StoreAddress address,
      String bucket,
      String prefix,
      ProxyConfiguration proxy,
      UnaryOperator<SdkHttpClient> watched) {
    this.bucket = bucket;
    this.prefix = prefix;
    S3Options options = address.options();
    errors =
        new S3Errors(
            proxy.host() == null || proxy.port() <= 0 ? "" : proxy.host() + ":" + proxy.port());
    String[] kindAndKey = options.encryption().split(":", 2);
    encryption =
        switch (kindAndKey[0]) {
          case "s3" -> ServerSideEncryption.AES256;
          case "kms" -> ServerSideEncryption.AWS_KMS;
          default -> null;
        };
    kmsKey = kindAndKey.length > 1 ? kindAndKey[1] : null;
    http = watched.apply(httpClient(options, proxy));
    Region region = address.region().isEmpty() ? Region.US_EAST_1 : Region.of(address.region());
    S3ClientBuilder builder =
        configured(S3Client.builder().httpClient(http), region)
            .credentialsProvider(credentials(address.credentials(), region))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false))
            .forcePathStyle(
                options.addressing().isEmpty()
                    ? !address.endpoint().isEmpty()
                    : options.addressing().equals(S3Options.PATH));
    if (!address.endpoint().isEmpty()) {
      builder.endpointOverride(URI.create(address.endpoint()));
    }
    client = builder.build();
  }

  private static SdkHttpClient httpClient(S3Options options, ProxyConfiguration proxy) {
    Apache5HttpClient.Builder builder =
        Apache5HttpClient.builder()
            .maxConnections(CONNECTIONS_MAX)
            .connectionTimeout(CONNECT_TIME)
            .socketTimeout(SOCKET_TIME)
            .proxyConfiguration(proxy)
            .expectContinueEnabled(false);
    if (!options.caFile().isEmpty()) {
      builder.tlsTrustManagersProvider(() -> TrustedCas.with(Path.of(options.caFile())));
    }
    return builder.build();
  }

  private static <B extends AwsClientBuilder<B, ?>> B configured(B builder, Region region) {
    return builder
        .region(region)
        .defaultsMode(DefaultsMode.STANDARD)
        .overrideConfiguration(settings ->
            settings.defaultProfileFile(ProfileFile.aggregator().build()).retryStrategy(retries()));
  }

  static RetryStrategy retries() {
    return AwsRetryStrategy.standardRetryStrategy().toBuilder()
        .maxAttempts(ATTEMPTS)
        .throttlingBackoffStrategy(THROTTLED_PAUSES)
        .build();
  }

  private AwsCredentialsProvider credentials(String source, Region region) {
    return switch (source) {
      case "env" ->
          explained(
              source,
              "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
              EnvironmentVariableCredentialsProvider.create());
      case "container" ->
          explained(
              source,
              "an ECS task role or an EKS Pod Identity, which set AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI",
              ContainerCredentialsProvider.builder().build());
      case "instance" ->
          explained(
              source,
              "an EC2 instance with a role",
              InstanceProfileCredentialsProvider.builder()
                  .profileFile(ProfileFile.aggregator().build())
                  .build());
      case "web-identity" ->
          explained(
              source,
              "AWS_ROLE_ARN, AWS_WEB_IDENTITY_TOKEN_FILE and a connection to STS",
              StsWebIdentityTokenFileCredentialsProvider.builder()
                  .stsClient(
                      configured(StsClient.builder().httpClient(http), region)
                          .credentialsProvider(AnonymousCredentialsProvider.create())
                          .build())
                  .build());
      default -> new CredentialsFile(Path.of(source.substring(StoreAddress.FILE.length())));
    };
  }

  /** Keeps a failure of the source from being blamed on the store. Answers of STS have a code. */
  private static AwsCredentialsProvider explained(
      String source, String needs, AwsCredentialsProvider provider) {
    return () -> {
      try {
        return provider.resolveCredentials();
      } catch (RuntimeException e) {
        throw e instanceof AwsServiceException ? e : S3Errors.ofCredentials(e, source, needs);
      }
    };
  }

  private <T> T call(String permission, String key, Supplier<T> request) {
    try {
      return request.get();
    } catch (RuntimeException e) {
      throw errors.translate(e, permission, key);
    }
  }

  @Override
  public void put(String key, Content content) {
    var _ =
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
                            .serverSideEncryption(encryption)
                            .ssekmsKeyId(kmsKey),
                    RequestBody.fromContentProvider(
                        content::open, content.bytes(), "application/octet-stream")));
  }

  @Override
  public byte[] get(String key, long position, int length) {
    return get(key, position, length, () -> {});
  }

  @Override
  public byte[] get(String key, long position, int length, Runnable onBytes) {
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
                            .range("bytes=" + position + "-" + (position + length - 1)),
                    (response, body) -> {
                      long announced =
                          Objects.requireNonNullElse(response.contentLength(), (long) length);
                      if (announced != length) {
                        body.abort();
                      } else {
                        fill(bytes, body, onBytes);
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

  private static void fill(byte[] bytes, InputStream body, Runnable onBytes) {
    try {
      for (int filled = 0; filled < bytes.length; ) {
        int count = body.read(bytes, filled, bytes.length - filled);
        if (count < 0) {
          throw new EOFException("the response broke off");
        }
        filled += count;
        onBytes.run();
      }
    } catch (IOException e) {
      throw RetryableException.create("the response broke off", e);
    }
  }

  @Override
  public void copy(String fromKey, String toKey) {
    var _ =
        call(
            "s3:GetObject, or s3:PutObject",
            fromKey,
            () ->
                client.copyObject(request ->
                    request
                        .sourceBucket(bucket)
                        .sourceKey(prefix + fromKey)
                        .destinationBucket(bucket)
                        .destinationKey(prefix + toKey)
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKey)));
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
                .forEach(object ->
                    items.add(
                        new Item(
                            object.key().substring(start.length()),
                            object.size(),
                            object.lastModified().toEpochMilli())));
          }
          // The empty object that web consoles make for a folder is left out.
          items.removeIf(item -> item.name().isEmpty());
          items.sort(Comparator.comparing(Item::name));
          return items;
        });
  }

  @Override
  public void delete(String key) {
    try {
      var _ =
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
