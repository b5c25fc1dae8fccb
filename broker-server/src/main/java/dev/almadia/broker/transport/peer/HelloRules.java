// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.v1.ErrorReason;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides from its hello whether a broker may be a peer. Both ends of a stream check it, and check
 * again when the metadata changes. After a restart of all brokers, the first hello precedes the
 * metadata, and a broker that lost its disk must stop voting as soon as the metadata shows it. Any
 * thread.
 */
public final class HelloRules {
  /** Version of the protocol. */
  static final int PROTOCOL = 1;

  private final int self;
  private final String incarnation;
  private final Supplier<String> clusterId;
  private final Supplier<MetadataImage> images;
  private final Supplier<Set<Integer>> expected;
  private final HelloExtension extension;
  private final IntPredicate isConnected;

  /** By broker: the incarnation in its last accepted hello. */
  private final Map<Integer, String> disks = new ConcurrentHashMap<>();

  /** By broker: the feature level in its last hello, accepted or not. */
  private final SortedMap<Integer, Integer> levels = new ConcurrentSkipListMap<>();

  /** The hello of a cluster's member that came while this broker had no cluster. */
  private volatile @Nullable PeerHello invitation;

  /**
   * A broker's identity.
   *
   * @param clusterId empty while the cluster forms
   */
  public record Self(int brokerId, String incarnation, Supplier<String> clusterId) {}

  /**
   * Rules of this broker.
   *
   * @param expected brokers that are expected before metadata know any
   * @param isConnected whether the links to a broker are up
   */
  public HelloRules(
      Self self,
      Supplier<MetadataImage> images,
      Supplier<Set<Integer>> expected,
      IntPredicate isConnected,
      HelloExtension extension) {
    this.isConnected = isConnected;
    this.self = self.brokerId();
    this.incarnation = self.incarnation();
    this.clusterId = self.clusterId();
    this.images = images;
    this.expected = expected;
    this.extension = extension;
  }

  public PeerHello helloTo(int brokerId) {
    PeerHello.Builder hello =
        PeerHello.newBuilder()
            .setProtocol(PROTOCOL)
            .setClusterId(clusterId.get())
            .setBrokerId(self)
            .setIncarnation(incarnation)
            .setToBrokerId(brokerId)
            .setMetadataRevision(images.get().revision())
            .setFeatureLevel(FeatureLevels.NEWEST);
    BrokerImage own = images.get().brokers().get(self);
    hello.setInternalEndpoint(own == null ? "" : own.internalEndpoint());
    extension.addTo(hello);
    return hello.build();
  }

  /** The sender of this hello, which has just come, is a peer from now on. */
  public void met(PeerHello hello) {
    disks.put(hello.getBrokerId(), hello.getIncarnation());
    extension.met(hello);
  }

  /** The incarnation of the disk on which a broker runs; empty while its links are down. */
  public String linkedDisk(int brokerId) {
    return brokerId == self
        ? incarnation
        : isConnected.test(brokerId) ? disks.getOrDefault(brokerId, "") : "";
  }

  /**
   * The hello of a broker that looks for this one as a member of its cluster, while this one has no
   * cluster; null if none has come.
   */
  public @Nullable PeerHello invitation() {
    return invitation;
  }

  /** By broker: the newest feature level of the version that it ran at its last hello. */
  public SortedMap<Integer, Integer> levels() {
    return Collections.unmodifiableSortedMap(levels);
  }

  /** A peer has refused the hello of this broker. */
  public void refused(BrokerError refusal) {
    extension.refused(refusal);
  }

  /** Checks whether the sender of this hello may be a peer. */
  public Decision<Ok> check(PeerHello hello) {
    int peer = hello.getBrokerId();
    if (hello.getProtocol() != PROTOCOL) {
      return Decision.refuse(
          refusal("speaks version " + hello.getProtocol() + " of the protocol", peer));
    }
    if (hello.getToBrokerId() != self) {
      return Decision.refuse(
          refusal("looks for broker " + hello.getToBrokerId() + ", this is " + self, peer));
    }
    String own = clusterId.get();
    if (own.isEmpty() && !hello.getClusterId().isEmpty()) {
      invitation = hello;
    }
    if (!own.isEmpty() && !hello.getClusterId().isEmpty() && !own.equals(hello.getClusterId())) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_WRONG_CLUSTER,
              "Broker "
                  + peer
                  + " belongs to cluster "
                  + hello.getClusterId()
                  + ", broker "
                  + self
                  + " to cluster "
                  + own
                  + "; correct initial-brokers or data of the one that is wrong",
              "cluster_id",
              own,
              "peer_cluster_id",
              hello.getClusterId()));
    }
    MetadataImage image = images.get();
    if (image.wasGivenUp(peer, hello.getIncarnation())) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(peer));
    }
    BrokerImage known = image.brokers().get(peer);
    if (peer == self || (known == null && !expected.get().contains(peer))) {
      return Decision.refuse(refusal("is not a broker of this cluster", peer));
    }
    levels.put(peer, hello.getFeatureLevel());
    if (hello.getFeatureLevel() < Math.max(FeatureLevels.OLDEST, image.featureLevel())) {
      String version =
          Features.reachesFloor(image)
              ? image.featureVersion()
              : FeatureLevels.firstVersionOf(FeatureLevels.OLDEST);
      return Decision.refuse(ClusterErrors.versionTooOld(List.of(peer), version));
    }
    // A broker with older metadata cannot judge. It may not have read yet that the peer's disk was
    // replaced, and the peer may be the leader that must send it that entry.
    boolean knowsEnough = image.revision() >= hello.getMetadataRevision();
    if (known != null && knowsEnough && !mayRunOn(image, known, hello.getIncarnation())) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_WRONG_INCARNATION,
              "Broker "
                  + peer
                  + " is registered with another data directory; see 'almadia cluster health'",
              "broker_id",
              peer));
    }
    return extension.check(hello);
  }

  /**
   * A former disk is a peer before it has registered again, because the metadata group may need its
   * vote for that. Its replicas have their own lives, so they count only where they are members.
   */
  private boolean mayRunOn(MetadataImage image, BrokerImage known, String disk) {
    return known.incarnation().equals(disk)
        || (image.formerDisk(known.brokerId(), disk) != null
            && !linkedDisk(known.brokerId()).equals(known.incarnation()));
  }

  private static BrokerError refusal(String why, int peer) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
        "Broker " + peer + " " + why,
        "field",
        "hello",
        "value",
        peer,
        "rule",
        why);
  }
}
