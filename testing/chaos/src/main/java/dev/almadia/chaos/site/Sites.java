// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiFunction;

/** Creates sites. It first removes resources left behind by killed runs. */
public final class Sites {
  private Sites() {}

  /**
   * The best that this machine allows: {@link #namespacesMissing} says whether that is loopback
   * only. No broker runs yet.
   */
  public static Site open(SiteSpec spec) {
    return namespacesMissing().isPresent()
        ? openOnLoopback(spec)
        : found(spec, (cleanupLog, scratch) -> NamespaceNetwork.open(cleanupLog));
  }

  /**
   * On loopback, where every user may run brokers, but packets cannot be lost. No broker runs yet.
   */
  public static Site openOnLoopback(SiteSpec spec) {
    return found(spec, (cleanupLog, scratch) -> new LoopbackHosts(scratch));
  }

  /**
   * Why brokers cannot have network namespaces on this machine, with what would help; empty if they
   * can.
   */
  public static Optional<String> namespacesMissing() {
    return NamespaceNetwork.missing();
  }

  private static Site found(SiteSpec spec, BiFunction<CleanupLog, Path, HostNetwork> network) {
    CleanupLog cleanupLog = CleanupLog.open(CleanupLog.home());
    LocalSite site;
    try {
      BrokerHosts hosts = new BrokerHosts(spec, cleanupLog);
      site = new LocalSite(spec, cleanupLog, network.apply(cleanupLog, hosts.scratch()), hosts);
    } catch (IOException e) {
      cleanupLog.close();
      throw new SiteException("cannot make a site in " + spec.directory(), e);
    } catch (RuntimeException e) {
      cleanupLog.close();
      throw e;
    }
    try {
      site.found();
      return site;
    } catch (RuntimeException e) {
      site.close();
      throw e;
    }
  }
}
