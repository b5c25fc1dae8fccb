// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.security.tls.BrokerNames;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.PeerPolicy;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.FullDisk;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.SecurityMode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The security mode and the refused certificates that this broker acts on. Any thread; the space
 * thread calls {@link #turn}, and so does a clean stop.
 *
 * <p>The ports open before the metadata is replayed, and a replay passes through all earlier modes.
 * The data directory therefore keeps a copy, which counts until the metadata has reached it.
 */
public final class SecurityState {
  private static final Logger LOG = LoggerFactory.getLogger(SecurityState.class);

  /** The mark of a new broker with certificates, which has not seen its cluster's mode yet. */
  private static final long NEW_BROKER = 1;

  /**
   * The directory has this note once its broker has gone from enforcing security to a lower mode.
   * An administrator chose that mode, so the broker restarts in it without the setting insecure.
   */
  public static final String LOWERED_NOTE = "lowered";

  private static final String REFUSED_NOTE = "refused";

  private final BrokerConfig config;
  private final BrokerIdentity identity;
  private final BrokerTls tls;
  private final Supplier<@Nullable MetadataImage> replayed;

  // The directory's copy. Written in a turn, read by any thread.
  private volatile long securedRevision;
  private volatile Set<String> refused;

  // Used only in a turn.
  private long accessRevision = -1;
  private Set<String> keptRefused;
  private boolean hasWarned;

  /**
   * Reads the directory's copy.
   *
   * @param replayed the metadata; null until it is replayed
   */
  public SecurityState(
      BrokerConfig config,
      BrokerIdentity identity,
      BrokerTls tls,
      Supplier<@Nullable MetadataImage> replayed) {
    this.config = config;
    this.identity = identity;
    this.tls = tls;
    this.replayed = replayed;
    securedRevision = identity.securedRevision();
    byte[] note = identity.note(REFUSED_NOTE);
    refused =
        note == null
            ? Set.of()
            : Set.copyOf(new String(note, StandardCharsets.US_ASCII).lines().toList());
    keptRefused = refused;
    if (!identity.hasEntered()) {
      // Stored before the cluster forms, so that a crash cannot leave it unsecured.
      mark(hasCerts() && !config.security().insecure() ? NEW_BROKER : 0);
    }
  }

  /** Refuses to start a broker that could let a refused certificate in. */
  public static void checkStart(BrokerConfig config, BrokerIdentity identity)
      throws StartupException {
    byte[] note = identity.note(REFUSED_NOTE);
    if (note != null && !new String(note, StandardCharsets.US_ASCII).matches("[\\p{Print}\\n]*")) {
      throw new StartupException(
          config.data().resolve("almadia-refused.note")
              + " lists the refused certificates, and is damaged or unreadable: replace it by another broker's copy, or delete it if there is no other broker");
    }
  }

  public SecurityMode mode() {
    MetadataImage image = current();
    if (image != null) {
      return image.access().mode();
    }
    return securedRevision > 0
        ? SecurityMode.SECURITY_MODE_ENFORCED
        : SecurityMode.SECURITY_MODE_OFF;
  }

  /** Whether the metadata is replayed and has reached the directory's copy. */
  public boolean isCurrent() {
    return current() != null;
  }

  /** Whether the effective mode is enforced. */
  public boolean isEnforced() {
    return mode() == SecurityMode.SECURITY_MODE_ENFORCED;
  }

  /** The rules for connections between brokers. */
  public PeerPolicy peerPolicy() {
    return new PeerPolicy(
        isEnforced(), new BrokerNames(config.security().brokerNames()), refused, current() != null);
  }

  /** The metadata, or null while it is older than the directory's copy. */
  private @Nullable MetadataImage current() {
    MetadataImage image = replayed.get();
    // A founder may register before the entry that names the cluster and sets its mode.
    return image == null || image.clusterId().isEmpty() || image.revision() < securedRevision
        ? null
        : image;
  }

  public synchronized void turn() {
    MetadataImage image = current();
    if (image == null) {
      return;
    }
    if (image.access().revision() != accessRevision) {
      try {
        keep(image.access());
        accessRevision = image.access().revision();
      } catch (StoreException e) {
        // The metadata decides while this broker runs. The next turn tries again.
        if (!FullDisk.isCause(e)) {
          throw e;
        }
      }
    }
    if (!hasWarned && isOpenToNetwork()) {
      hasWarned = true;
      LOG.warn(
          "anyone who reaches this broker's ports may read and delete all data; see 'almadia explain OPEN_TO_NETWORK'");
    }
  }

  private void keep(AccessImage access) {
    boolean isEnforced = access.mode() == SecurityMode.SECURITY_MODE_ENFORCED;
    refused = Set.copyOf(access.refusedFingerprints());
    if (!isEnforced && securedRevision > 0) {
      // The note comes first, because a crash after the mark would leave a broker that cannot
      // start.
      identity.keepNote(LOWERED_NOTE, new byte[0]);
    }
    mark(isEnforced ? access.revision() : 0);
    keepRefused(access.refusedFingerprints());
    if (isEnforced && !hasCerts()) {
      LOG.error("the cluster enforces security: restart this broker with the setting certs");
    }
  }

  private void keepRefused(List<String> fingerprints) {
    if (!refused.equals(keptRefused)) {
      identity.keepNote(
          REFUSED_NOTE, String.join("\n", fingerprints).getBytes(StandardCharsets.US_ASCII));
      keptRefused = refused;
    }
  }

  private void mark(long revision) {
    if (revision != securedRevision) {
      identity.setSecuredRevision(revision);
      securedRevision = revision;
    }
  }

  /**
   * Whether other machines may call without credentials, and the operator has not accepted that.
   */
  public boolean isOpenToNetwork() {
    return isOpenWithoutConsent() && !config.portsBeyondLoopback().isEmpty();
  }

  /** Whether security is not enforced, and the setting insecure does not accept that. */
  public boolean isOpenWithoutConsent() {
    return !isEnforced() && !config.security().insecure();
  }

  /** The listeners through which Kafka's clients reach this broker. */
  public List<KafkaConfig.Listener> kafkaListeners() {
    return config.kafka().listeners();
  }

  /** The Kafka listeners that are exempt from TLS. A broker without certificates has none. */
  public List<String> plaintextListeners() {
    return kafkaListeners().stream()
        .filter(listener -> hasCerts() && listener.allowsPlaintext())
        .map(KafkaConfig.Listener::name)
        .toList();
  }

  public BrokerCertificate certificate() {
    return tls.describe().toBuilder().setBrokerId(config.brokerId()).setTls(hasCerts()).build();
  }

  /**
   * Adds the certificate to a registration. A shared one gets no fingerprint, because
   * decommissioning a broker refuses its fingerprint.
   */
  public BrokerRegistration addTo(BrokerRegistration registration) {
    if (!hasCerts()) {
      return registration;
    }
    BrokerCertificate own = tls.describe();
    return registration.toBuilder()
        .setTls(true)
        .setCertificateFingerprint(
            BrokerNames.isShared(own.getPrincipal()) ? "" : own.getFingerprint())
        .build();
  }

  boolean hasCerts() {
    return config.security().certs() != null;
  }
}
