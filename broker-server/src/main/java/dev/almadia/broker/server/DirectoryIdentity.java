// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.storage.DataDirectory;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The identity of a broker as its data directory stores it. Any thread. */
record DirectoryIdentity(DataDirectory directory) implements BrokerIdentity {
  @Override
  public String incarnation() {
    return directory.incarnation().toString();
  }

  @Override
  public String clusterId() {
    return directory.clusterId();
  }

  @Override
  public void setClusterId(String clusterId) {
    directory.setClusterId(clusterId);
  }

  @Override
  public SortedMap<Integer, String> formedWith() {
    return directory.formedWith();
  }

  @Override
  public void setFormedWith(SortedMap<Integer, String> incarnations) {
    directory.setFormedWith(incarnations);
  }

  @Override
  public long securedRevision() {
    return directory.securedRevision();
  }

  @Override
  public void setSecuredRevision(long revision) {
    directory.setSecuredRevision(revision);
  }

  @Override
  public byte @Nullable [] note(String name) {
    return directory.note(name);
  }

  @Override
  public void keepNote(String name, byte[] content) {
    directory.keepNote(name, content);
  }

  @Override
  public void setAside(String name, byte[] content) {
    directory.keepReplaced(name, content);
  }
}
