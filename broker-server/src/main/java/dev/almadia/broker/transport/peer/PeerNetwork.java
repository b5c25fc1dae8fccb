// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.raft.link.PeerLinks;
import io.grpc.BindableService;
import java.util.Collection;
import java.util.List;

/** Manages the Raft links to the other brokers. Any thread. */
public interface PeerNetwork extends PeerLinks, AutoCloseable {
  /** Keeps links to these brokers from now on. */
  void connectTo(Collection<Integer> brokerIds);

  /** Metadata changed: ends links with brokers that are not who they should be. */
  void recheck();

  /** Whether all streams with the broker are up. */
  boolean isConnected(int brokerId);

  /** The internal port must serve these services. */
  List<BindableService> services();

  /** Closes all streams at once. */
  @Override
  void close();
}
