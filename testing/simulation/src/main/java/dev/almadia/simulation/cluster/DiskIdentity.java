// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.simulation.disk.SimDisk;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A broker's identity, stored on its simulated disk. */
record DiskIdentity(SimDisk disk) implements BrokerIdentity {
  @Override
  public String incarnation() {
    return disk.incarnation();
  }

  @Override
  public String clusterId() {
    return disk.clusterId();
  }

  @Override
  public void setClusterId(String clusterId) {
    disk.setClusterId(clusterId);
  }

  @Override
  public SortedMap<Integer, String> formedWith() {
    return disk.formedWith();
  }

  @Override
  public void setFormedWith(SortedMap<Integer, String> incarnations) {
    disk.setFormedWith(incarnations);
  }

  @Override
  public long securedRevision() {
    byte[] note = disk.note("secured");
    return note == null ? 0 : ByteBuffer.wrap(note).getLong();
  }

  @Override
  public void setSecuredRevision(long revision) {
    disk.keepNote("secured", ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
  }

  @Override
  public byte @Nullable [] note(String name) {
    return disk.note(name);
  }

  @Override
  public void keepNote(String name, byte[] content) {
    disk.keepNote(name, content);
  }

  @Override
  public void setAside(String name, byte[] content) {
    disk.keepNote(name, content);
  }
}
