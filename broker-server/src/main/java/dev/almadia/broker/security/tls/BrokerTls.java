// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.v1.BrokerCertificate;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's certificate. New files are checked as at the start before they replace it, so a
 * half-copied or wrong file changes nothing. A broker without certificates has {@link #NONE}. Any
 * thread.
 */
public final class BrokerTls {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerTls.class);

  /** The TLS of a broker without certificates. */
  public static final BrokerTls NONE = new BrokerTls(null);

  /** Time that a client has for its handshake. */
  public static final long HANDSHAKE_SECONDS = 5;

  private final AtomicLong reloadFailures = new AtomicLong();
  private final AcceptedConnections accepted = new AcceptedConnections();

  /** Whether the last reload removed a CA. */
  private boolean isCaRemoved;

  // Replaced by reloads, read by any thread.
  private volatile @Nullable Loaded loaded;
  private volatile String reloadError = "";

  private record Loaded(
      BrokerConfig config,
      CertificateFiles files,
      TlsContexts contexts,
      BrokerCertificate description) {}

  private BrokerTls(@Nullable Loaded loaded) {
    this.loaded = loaded;
  }

  /**
   * Reads and checks the directory of the setting certs.
   *
   * @throws StartupException naming the file and the remedy
   */
  public static BrokerTls open(BrokerConfig config) throws StartupException {
    Path directory = config.security().certs();
    if (directory == null) {
      return NONE;
    }
    if (!OpenSsl.isAvailable()) {
      LOG.warn(
          "TLS uses the JDK, which is slower, because BoringSSL did not load: {}",
          OpenSsl.unavailabilityCause().getMessage());
    }
    try {
      return new BrokerTls(load(config, CertificateFiles.read(directory)));
    } catch (CertificateException e) {
      throw new StartupException("cannot use the setting certs: " + e.getMessage(), e);
    }
  }

  private static Loaded load(BrokerConfig config, CertificateFiles files)
      throws CertificateException {
    Instant caExpiry = files.verify(Instant.now());
    Caller self = files.owner();
    String remedy =
        "; issue one with 'almadia certs issue --broker "
            + config.brokerId()
            + "="
            + internalHost(config)
            + "'";
    String owner = files.certificateFile() + " belongs to " + self.principal();
    if (!new BrokerNames(config.security().brokerNames()).isBroker(self)) {
      throw new CertificateException(
          owner + ", which is not a broker" + remedy + ", or set broker-names");
    }
    if (!BrokerNames.fits(self.principal(), config.brokerId())) {
      throw new CertificateException(owner + ", but this is broker " + config.brokerId() + remedy);
    }
    TlsContexts contexts = files.contextsAsBroker(internalHost(config), remedy);
    LOG.info(
        "uses the certificate of {}, valid until {}, fingerprint {}; trusts {}",
        self.principal(),
        Instant.ofEpochMilli(self.expireTimeMs()),
        self.credentialId(),
        files.caNames());
    return new Loaded(
        config,
        files,
        contexts,
        BrokerCertificate.newBuilder()
            .setBrokerId(config.brokerId())
            .setTls(true)
            .setPrincipal(self.principal())
            .setFingerprint(self.credentialId())
            .setExpireTimeMs(self.expireTimeMs())
            .setCaExpireTimeMs(caExpiry.toEpochMilli())
            .build());
  }

  private static String internalHost(BrokerConfig config) {
    BrokerConfig.Network network = config.network();
    return Objects.requireNonNullElse(network.internalAdvertise(), network.internalListen()).host();
  }

  /** Reads the files again. Blocks. */
  public synchronized void reload() {
    Loaded before = current();
    if (isCaRemoved) {
      // One reload later, because all handshakes that began with that CA have ended by now.
      isCaRemoved = false;
      accepted.endUntrusted(before.files());
    }
    try {
      CertificateFiles files = CertificateFiles.read(before.files().directory());
      if (!files.equals(before.files())) {
        loaded = load(before.config(), files);
        isCaRemoved = !files.cas().containsAll(before.files().cas());
      }
      reloadError = "";
    } catch (CertificateException | RuntimeException e) {
      reloadFailures.incrementAndGet();
      String error = String.valueOf(e.getMessage());
      if (reloadError.isEmpty()) {
        LOG.warn("keeps its current certificate: {}", error);
      }
      reloadError = error;
    }
  }

  public boolean isEnabled() {
    return loaded != null;
  }

  /** A handler for a port without HTTP/2. A client certificate is optional. */
  public SslHandler newHandler(ByteBufAllocator allocator) {
    SslHandler handler = contexts().otherPorts().newHandler(allocator);
    handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    return handler;
  }

  /**
   * A first handler for a pipeline. It becomes {@link #newHandler} if the client begins with TLS,
   * and otherwise removes itself.
   */
  public ChannelHandler newDetector() {
    return new TlsDetector((context, isTls) -> {
      if (isTls) {
        context.pipeline().addAfter(context.name(), null, newHandler(context.alloc()));
        Channel channel = context.channel();
        accepted.watch(
            channel,
            () -> {
              var _ = channel.close();
            });
      }
    });
  }

  /** The certificate in use; an empty message without one. */
  public BrokerCertificate describe() {
    return isEnabled()
        ? current().description().toBuilder().setReloadError(reloadError).build()
        : BrokerCertificate.getDefaultInstance();
  }

  /** The names of the trusted CAs, for error messages; empty without certificates. */
  public String acceptedCas() {
    return isEnabled() ? current().files().caNames() : "";
  }

  void register(MeterRegistry meters) {
    Metric.CERTIFICATE_EXPIRY.read(
        meters, this, tls -> secondsUntil(tls.describe().getExpireTimeMs()), "broker");
    Metric.CERTIFICATE_EXPIRY.read(
        meters, this, tls -> secondsUntil(tls.describe().getCaExpireTimeMs()), "ca");
    Metric.CERTIFICATE_RELOAD_FAILURES.read(meters, reloadFailures, AtomicLong::doubleValue);
  }

  private static double secondsUntil(long timeMs) {
    return (timeMs - System.currentTimeMillis()) / 1_000.0;
  }

  AcceptedConnections accepted() {
    return accepted;
  }

  TlsContexts contexts() {
    return current().contexts();
  }

  private Loaded current() {
    return Objects.requireNonNull(loaded, "the broker has no certificates");
  }
}
