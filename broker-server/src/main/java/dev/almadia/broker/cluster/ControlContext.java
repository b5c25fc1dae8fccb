// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.PeerHello;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The parts of a running broker that only the control services need. Any thread may call. */
public interface ControlContext extends BrokerContext {
  /** This broker's identity, as stored on its disk. */
  BrokerIdentity identity();

  /** Checks that this broker currently serves clients. */
  Decision<Ok> checkServing();

  /** This machine's own clock. Use it only to compare clocks. */
  long machineMillis();

  /**
   * Proposes a metadata command, if this broker leads the metadata group; completes when it is
   * applied here. Fails with a {@link BrokerException} otherwise.
   */
  default CompletableFuture<MetadataResult> proposeMetadata(MetadataCommand command) {
    return metadataShares().propose(image(), command, true);
  }

  /** Every proposal passes it. */
  MetadataShares metadataShares();

  /**
   * The last round that a peer's disk had confirmed and now lacks, by this broker's records; 0 if
   * none.
   *
   * @param disk the runs that the peer reports
   */
  long forgottenRound(int brokerId, String incarnation, DiskRuns disk);

  /** The incarnation of the disk on which a broker runs; empty while its links are down. */
  String linkedDisk(int brokerId);

  /** The hello of a cluster's member that came while this broker had no cluster; null if none. */
  @Nullable PeerHello invitation();

  /** The ends of partitions that this broker has heard of. */
  HeardEnds heardEnds();

  /** The brokers that ask for the cluster and cannot serve. */
  WaitingBrokers waiting();

  /** What keeps this broker from serving clients; null if it serves them, or is stopping. */
  @Nullable Obstacle obstacle();

  /** Whether this broker's object store lies in its data directory. */
  boolean hasStoreInData();
}
