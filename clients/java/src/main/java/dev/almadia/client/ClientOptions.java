// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * How an {@link AlmadiaClient} connects. Immutable; made with a builder, so that later versions can
 * add to it.
 *
 * <pre>{@code
 * var options =
 *     ClientOptions.to("broker1:9400,broker2:9400")
 *         .name("billing")
 *         .timeout(Duration.ofSeconds(5))
 *         .producerListener(new ProducerMetrics(registry))
 *         .consumerListener(new ConsumerMetrics(registry))
 *         .build();
 * }</pre>
 */
public final class ClientOptions {
  private static final int SERVERS_MAX = 100;
  private static final int NAME_CHARS_MAX = 200;
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(1);
  private static final Duration TIMEOUT_MAX = Duration.ofHours(24);
  private static final Duration CONNECT_TIMEOUT_MAX = Duration.ofMinutes(10);

  /** Brokers close the connections of clients that ping more often. */
  private static final Duration PING_INTERVAL_MIN = Duration.ofSeconds(10);

  private static final Duration PING_INTERVAL_MAX = Duration.ofHours(1);

  private final Builder values;

  private ClientOptions(Builder values) {
    this.values = values;
  }

  /**
   * Starts a builder with these bootstrap brokers.
   *
   * @param servers comma-separated {@code host:port} addresses; one is enough, and more allow
   *     failover
   * @throws IllegalArgumentException if an address is invalid; the message quotes it
   */
  public static Builder to(String servers) {
    return to(HostAndPort.parseList(servers));
  }

  /**
   * Starts a builder with these bootstrap brokers.
   *
   * @param servers 1 to 100 addresses
   */
  public static Builder to(List<HostAndPort> servers) {
    return new Builder(checked(servers));
  }

  /** The default options for these comma-separated {@code host:port} addresses. */
  public static ClientOptions of(String servers) {
    return to(servers).build();
  }

  private static List<HostAndPort> checked(List<HostAndPort> servers) {
    check(
        !servers.isEmpty() && servers.size() <= SERVERS_MAX,
        "1 to " + SERVERS_MAX + " addresses are needed");
    return List.copyOf(servers);
  }

  private static void check(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  private static boolean isWithin(Duration value, Duration min, Duration max) {
    return value.compareTo(min) >= 0 && value.compareTo(max) <= 0;
  }

  /** Returns a builder initialized with these options. */
  public Builder toBuilder() {
    return new Builder(values);
  }

  /** Returns a copy with other bootstrap brokers, 1 to 100. */
  public ClientOptions withServers(List<HostAndPort> servers) {
    Builder changed = toBuilder();
    changed.servers = checked(servers);
    return changed.build();
  }

  /** Returns a copy with {@link Builder#certs}. */
  public ClientOptions withCerts(Path directory) {
    return toBuilder().certs(directory).build();
  }

  /** Returns a copy with {@link Builder#ca}. */
  public ClientOptions withCa(Path file) {
    return toBuilder().ca(file).build();
  }

  /** Returns a copy with {@link Builder#token}. */
  public ClientOptions withToken(TokenSource source) {
    return toBuilder().token(source).build();
  }

  /** Returns a copy with a token that never changes. */
  public ClientOptions withToken(String token) {
    return withToken(TokenSource.of(token));
  }

  /** The bootstrap brokers. */
  public List<HostAndPort> servers() {
    return values.servers;
  }

  /** The client's name, which brokers record as the requester of operations. */
  public String name() {
    return values.name;
  }

  /** Timeout of a blocking call, including retries. */
  public Duration timeout() {
    return values.timeout;
  }

  /** How long producers that are still open are flushed when the client closes or the JVM exits. */
  public Duration flushTimeout() {
    return values.flushTimeout;
  }

  /** Timeout for opening a connection. */
  public Duration connectTimeout() {
    return values.connectTimeout;
  }

  /** Interval between pings on a connection with calls in flight. */
  public Duration pingInterval() {
    return values.pingInterval;
  }

  /** How long a ping may go unanswered before the connection is closed. */
  public Duration pingTimeout() {
    return values.pingTimeout;
  }

  /** The listener for producers that have none of their own. */
  public ProducerListener producerListener() {
    return values.producerListener;
  }

  /** The listener for consumers that have none of their own. */
  public ConsumerListener consumerListener() {
    return values.consumerListener;
  }

  /** The listener for workers that have none of their own. */
  public WorkerListener workerListener() {
    return values.workerListener;
  }

  /** The tracer of all producers, transactions and consumers. */
  public ClientTracer tracer() {
    return values.tracer;
  }

  /** The source of the bearer token, if there is one. */
  public Optional<TokenSource> token() {
    return Optional.ofNullable(values.token);
  }

  /**
   * Reads the TLS files into a context for other libraries, for example to call the HTTP port. It
   * is not reloaded.
   *
   * @return empty if these options do not use TLS
   * @throws IOException if a file is unusable
   */
  public Optional<SSLContext> loadSslContext() throws IOException {
    return values.tls == null ? Optional.empty() : Optional.of(values.tls.loadForJdk());
  }

  /** Null without TLS. */
  @Nullable TlsFiles tlsFiles() {
    return values.tls;
  }

  @SuppressWarnings("ReferenceEquality")
  ProducerOptions withListener(ProducerOptions options) {
    return options.listener() == ProducerListener.NONE
        ? options.withListener(values.producerListener)
        : options;
  }

  @SuppressWarnings("ReferenceEquality")
  ConsumerOptions withListener(ConsumerOptions options) {
    return options.listener() == ConsumerListener.NONE
        ? options.withListener(values.consumerListener)
        : options;
  }

  @SuppressWarnings("ReferenceEquality")
  WorkerOptions withListener(WorkerOptions options) {
    return options.listener() == WorkerListener.NONE
        ? options.withListener(values.workerListener)
        : options;
  }

  /** Builds {@link ClientOptions}. Not thread-safe. */
  public static final class Builder {
    private List<HostAndPort> servers;
    private String name = System.getProperty("user.name", "unknown");
    private Duration timeout = Duration.ofSeconds(10);
    private Duration flushTimeout = Duration.ofSeconds(5);
    private Duration connectTimeout = Duration.ofSeconds(3);
    private Duration pingInterval = Duration.ofSeconds(10);
    private Duration pingTimeout = Duration.ofSeconds(5);
    private ProducerListener producerListener = ProducerListener.NONE;
    private ConsumerListener consumerListener = ConsumerListener.NONE;
    private WorkerListener workerListener = WorkerListener.NONE;
    private ClientTracer tracer = ClientTracer.NONE;
    private @Nullable TlsFiles tls;
    private @Nullable TokenSource token;

    private Builder(List<HostAndPort> servers) {
      this.servers = servers;
    }

    private Builder(Builder other) {
      this.servers = other.servers;
      this.name = other.name;
      this.timeout = other.timeout;
      this.flushTimeout = other.flushTimeout;
      this.connectTimeout = other.connectTimeout;
      this.pingInterval = other.pingInterval;
      this.pingTimeout = other.pingTimeout;
      this.producerListener = other.producerListener;
      this.consumerListener = other.consumerListener;
      this.workerListener = other.workerListener;
      this.tracer = other.tracer;
      this.tls = other.tls;
      this.token = other.token;
    }

    /**
     * Sets the name that brokers record as the requester of operations; 1 to 200 characters.
     * Default: the operating system's user name.
     */
    public Builder name(String text) {
      check(
          !text.isEmpty() && text.length() <= NAME_CHARS_MAX,
          "the name must have 1 to 200 characters");
      name = text;
      return this;
    }

    /** Sets the timeout of a blocking call, including retries; 1 ms to 24 h. Default 10 s. */
    public Builder timeout(Duration duration) {
      check(isWithin(duration, TIMEOUT_MIN, TIMEOUT_MAX), "the timeout must be from 1 ms to 24 h");
      timeout = duration;
      return this;
    }

    /**
     * Sets how long producers that are still open are flushed when the client closes or the JVM
     * exits; 0 to 24 h. Default 5 s. What is left then is reported. With 0, producers need no
     * shutdown hook.
     */
    public Builder flushTimeout(Duration duration) {
      check(
          isWithin(duration, Duration.ZERO, TIMEOUT_MAX),
          "the flush timeout must be from 0 to 24 h");
      flushTimeout = duration;
      return this;
    }

    /** Sets the timeout for opening a connection; 1 ms to 10 min. Default 3 s. */
    public Builder connectTimeout(Duration duration) {
      check(
          isWithin(duration, TIMEOUT_MIN, CONNECT_TIMEOUT_MAX),
          "the connect timeout must be from 1 ms to 10 min");
      connectTimeout = duration;
      return this;
    }

    /**
     * Configures the pings that detect a dead machine or network.
     *
     * @param interval time between pings while calls are in flight; 10 s (the default, and the
     *     brokers' minimum) to 1 h
     * @param answer timeout of a ping; 1 ms to 1 h, default 5 s
     */
    public Builder keepAlive(Duration interval, Duration answer) {
      check(
          isWithin(interval, PING_INTERVAL_MIN, PING_INTERVAL_MAX),
          "the ping interval must be from 10 s to 1 h");
      check(
          isWithin(answer, TIMEOUT_MIN, PING_INTERVAL_MAX),
          "the ping timeout must be from 1 ms to 1 h");
      pingInterval = interval;
      pingTimeout = answer;
      return this;
    }

    /**
     * Sets the listener for producers that have none of their own, such as {@code new
     * ProducerMetrics(registry)}.
     */
    public Builder producerListener(ProducerListener hears) {
      producerListener = hears;
      return this;
    }

    /**
     * Sets the listener for consumers that have none of their own, such as {@code new
     * ConsumerMetrics(registry)}.
     */
    public Builder consumerListener(ConsumerListener hears) {
      consumerListener = hears;
      return this;
    }

    /**
     * Sets the listener for workers that have none of their own, such as {@code new
     * WorkerMetrics(registry)}.
     */
    public Builder workerListener(WorkerListener hears) {
      workerListener = hears;
      return this;
    }

    /** Sets the tracer, such as {@code new OpenTelemetryTracer(openTelemetry)}. Default: none. */
    public Builder tracer(ClientTracer wanted) {
      tracer = wanted;
      return this;
    }

    /** Uses TLS. Without {@link #ca} or {@link #certs}, the JVM's trust store verifies brokers. */
    public Builder tls() {
      tls = tlsOrDefault();
      return this;
    }

    /** Uses TLS, and trusts only the CAs in this PEM file. The file is reloaded when it changes. */
    public Builder ca(Path file) {
      TlsFiles before = tlsOrDefault();
      tls = new TlsFiles(file, before.certificate(), before.key());
      return this;
    }

    /** Uses TLS, and authenticates with these PEM files. They are reloaded when they change. */
    public Builder certificate(Path chain, Path key) {
      tls = new TlsFiles(tlsOrDefault().ca(), chain, key);
      return this;
    }

    /**
     * Uses TLS with a directory from {@code almadia certs} or a Kubernetes TLS secret: {@code
     * ca.crt} as the {@link #ca}, and {@code tls.crt} and {@code tls.key} as the {@link
     * #certificate} if they exist.
     */
    public Builder certs(Path directory) {
      Path chain = directory.resolve("tls.crt");
      Path key = directory.resolve("tls.key");
      Builder trusting = ca(directory.resolve("ca.crt"));
      return Files.exists(chain) || Files.exists(key) ? trusting.certificate(chain, key) : trusting;
    }

    /**
     * Authenticates with an API key or a JWT, which brokers prefer to a certificate. A token needs
     * TLS, except on loopback.
     */
    public Builder token(TokenSource source) {
      token = source;
      return this;
    }

    private TlsFiles tlsOrDefault() {
      return tls == null ? TlsFiles.NONE : tls;
    }

    /** Builds the options. The builder can be reused. */
    public ClientOptions build() {
      return new ClientOptions(new Builder(this));
    }
  }
}
