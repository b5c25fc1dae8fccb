// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A second cluster in a site's network, as the source of mirrors. It has one broker and no
 * security, and the site's faults do not hit it. Any thread.
 */
public final class SourceCluster {
  /** Its broker's id and number in the network, which no broker of the site has. */
  private static final int BROKER = Site.BROKERS_MAX + 1;

  private final SiteSpec spec;
  private final CleanupLog cleanupLog;
  private final HostNetwork network;
  private final Path data;
  private final ServerProcess process;

  SourceCluster(SiteSpec spec, CleanupLog cleanupLog, HostNetwork network, Path data) {
    this.spec = spec;
    this.cleanupLog = cleanupLog;
    this.network = network;
    this.data = data;
    this.process = new ServerProcess("the source", spec.directory().resolve("source.log"));
    network.add(BROKER);
  }

  /** Where clients in this process reach it. */
  public String address() {
    return network.address(BROKER);
  }

  /** Where the site's brokers reach its Kafka port. */
  public String kafkaAddress() {
    return network.kafkaAddress(BROKER);
  }

  /** Starts the stopped broker on its existing directory. Does not wait for readiness. */
  public void start() {
    List<String> command = new ArrayList<>(network.entry(BROKER));
    command.addAll(spec.command());
    command.addAll(List.of("--broker-id", "" + BROKER, "--data", data.toString()));
    command.addAll(List.of("--initial-brokers", BROKER + "=" + network.internalAddress(BROKER)));
    command.addAll(network.flags(BROKER));
    command.addAll(HostNetwork.INSECURE);
    cleanupLog.note(HostResource.of(process.start(command, spec.environment())));
  }

  /** Whether {@code /health/ready} reports ready within one second. */
  public boolean isReady() {
    return Health.isReady(network.httpAddress(BROKER));
  }

  Path log() {
    return process.log();
  }

  /** SIGKILL; returns when the process is gone. */
  public void kill() {
    process.kill();
  }
}
