// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A cluster of broker processes on this machine, each with its own address and disk, with fault
 * injection. It only ever kills processes that it started. Any thread.
 */
public interface Site extends AutoCloseable {
  /** Most brokers that a site can have. */
  int BROKERS_MAX = 100;

  /** Describes the number of brokers and where they run. */
  String text();

  /** Ids of all brokers, running or not, ascending. */
  List<Integer> brokers();

  /** Adds a broker that joins the cluster when started. Returns its id. */
  int add();

  /** Where clients in this process reach a broker: {@code host:port}. It never changes. */
  String address(int broker);

  /** Where Kafka's clients in this process reach a broker. */
  String kafkaAddress(int broker);

  /** Starts a stopped broker on its existing directory. Does not wait for readiness. */
  void start(int broker);

  /** Starts all brokers that do not run, and the object store's server. */
  void startAll();

  /** SIGKILL; returns when the process is gone. */
  void kill(int broker);

  /** SIGKILL for all at once; returns when they are gone. */
  void killAll();

  /**
   * SIGTERM; returns when the process is gone.
   *
   * @return false if it had to be killed after that time
   */
  boolean stop(int broker, Duration atMost);

  /** Stops all threads of a broker at once, until {@link #thaw}. */
  void freeze(int broker);

  /** Lets a frozen broker go on. */
  void thaw(int broker);

  /** Whether its process is there, frozen or not. */
  boolean isRunning(int broker);

  /** Whether {@code /health/ready} reports ready within one second. */
  boolean isReady(int broker);

  /** Returns the file with a broker's standard output and error, over all of its starts. */
  Path log(int broker);

  /** The logs of all brokers, with the source cluster's. A broker's first start creates its log. */
  List<Path> brokerLogs();

  /** The network between all brokers and clients. */
  Network network();

  /** The certificates; empty if the cluster runs without security. */
  Optional<Certificates> certificates();

  /** The S3 server; empty if the brokers have no object store, or only a directory. */
  Optional<StoreServer> storeServer();

  /** The second cluster. The first call makes it, but does not start it. */
  SourceCluster sourceCluster();

  Disk disk(int broker);

  /** The clock, processors and memory of a broker. */
  Machine machine(int broker);

  /** Kills all brokers and removes the site's namespaces, mounts and files. Never throws. */
  @Override
  void close();
}
