// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FileBudget;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.RepairingLogStore;
import dev.almadia.storage.SegmentDirectory;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.StoreOptions;

/** The opened data directory of a broker, with its store and its segments. */
record BrokerData(DataDirectory directory, RepairingLogStore store, SegmentFiles segments) {
  /**
   * Locks and opens the directory. If it is damaged and the other brokers have all its data, it is
   * set aside, and the broker gets an empty one.
   */
  static BrokerData open(BrokerConfig config, BrokerTls tls, StartOptions options)
      throws StartupException {
    return open(config, tls, options, true);
  }

  private static BrokerData open(
      BrokerConfig config, BrokerTls tls, StartOptions options, boolean maySetAside)
      throws StartupException {
    DataDirectory directory = null;
    try {
      directory = DataDirectory.open(config.data(), config.brokerId());
      StartRules.markVolume(config);
      EarlyQuestions.checkJoin(config, tls, directory);
      SegmentFiles segments = SegmentDirectory.open(directory);
      StoreOptions sizes = storeOptions(config).withLogs(options.logFamilies());
      return new BrokerData(
          directory,
          DamagedDirectory.openStore(config, directory, sizes, options.damageWaitMs()),
          segments);
    } catch (StoreException e) {
      try (DataDirectory refused = directory) {
        if (refused == null || e.reason() != StoreException.Reason.CORRUPT || !maySetAside) {
          throw new StartupException(String.valueOf(e.getMessage()), e);
        }
        DamagedDirectory.setAside(config, tls, refused, e, options.damageWaitMs());
      } catch (StoreException failed) {
        throw new StartupException(e.getMessage() + "; " + failed.getMessage(), failed);
      }
      return open(config, tls, options, false);
    }
  }

  private static StoreOptions storeOptions(BrokerConfig config) {
    return StoreOptions.defaults()
        .withMemtableBytes(config.memory().memtableBytes())
        .withBlockCacheBytes(config.memory().blockCacheBytes())
        .withOpenFilesMax(FileBudget.of(config).tableFiles());
  }
}
