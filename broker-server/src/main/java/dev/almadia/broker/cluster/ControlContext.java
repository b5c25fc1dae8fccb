// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.concurrent.CompletableFuture;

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
  CompletableFuture<MetadataResult> proposeMetadata(MetadataCommand command);

  /**
   * The last round that a peer's disk had confirmed and now lacks, by this broker's records; 0 if
   * none.
   *
   * @param disk the runs that the peer reports
   */
  long forgottenRound(int brokerId, String incarnation, DiskRuns disk);

  /** Whether a broker was refused because its disk was put back to an older state. */
  boolean isPutBack(int brokerId);

  /** Whether this broker's object store lies in its data directory. */
  boolean hasStoreInData();
}
