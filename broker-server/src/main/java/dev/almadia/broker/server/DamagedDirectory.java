// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.cluster.core.SetAsideDecision;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.RepairingLogStore;
import dev.almadia.storage.StoreOptions;
import dev.almadia.storage.objects.StoreAddress;
import io.grpc.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a data directory whose store does not open. It asks the other brokers, and sets the data
 * aside if {@link SetAsideDecision} allows that. It blocks.
 */
final class DamagedDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedDirectory.class);
  private static final long TURN_MS = 500;

  /** The metadata leader answers from the second question on, and must be found first. */
  private static final int TURNS_MIN = 3;

  private static final long REREAD_MS = 5_000;

  private DamagedDirectory() {}

  /**
   * Opens the store. Failed reads may pass, so a broker that would set its data aside repeats them
   * first.
   *
   * @throws StoreException CORRUPT if the damage lasts; otherwise as {@link RepairingLogStore#open}
   */
  static RepairingLogStore openStore(
      BrokerConfig config, DataDirectory directory, StoreOptions options, long waitMs) {
    Deadline end =
        Deadline.after(othersOf(config).isEmpty() ? -1 : 2 * waitMs, TimeUnit.MILLISECONDS);
    while (true) {
      try {
        RepairNote _ = new RepairNote(new DirectoryIdentity(directory));
        return RepairingLogStore.open(directory, options);
      } catch (StoreException e) {
        boolean mayPass =
            e.reason() == StoreException.Reason.CORRUPT && e.getCause() instanceof IOException;
        if (!mayPass || end.isExpired()) {
          throw e;
        }
        LOG.warn("{}; reading it again", e.getMessage());
        Uninterruptibles.sleepUninterruptibly(REREAD_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  private static Set<Endpoint> othersOf(BrokerConfig config) {
    Set<Endpoint> others = new LinkedHashSet<>(config.join());
    config
        .initialBrokers()
        .forEach((id, address) -> {
          if (id != config.brokerId()) {
            others.add(address);
          }
        });
    return others;
  }

  /**
   * Sets the directory's data aside. Only closing it may follow.
   *
   * @param waitMs how long to wait for brokers that may be starting too
   * @throws StartupException with the damage and the way out, if the data must be kept
   */
  static void setAside(
      BrokerConfig config,
      BrokerTls tls,
      DataDirectory directory,
      StoreException damage,
      long waitMs)
      throws StartupException {
    String what = String.valueOf(damage.getMessage());
    String path = directory.path().toString();
    Set<Endpoint> others = othersOf(config);
    if (others.isEmpty()) {
      throw new StartupException(
          what
              + "; no other broker is configured; to salvage what is intact: "
              + RepairHints.repair(path),
          damage);
    }
    LOG.warn("{}; asking whether the other brokers have all its data", what);
    SetAsideDecision decision =
        new SetAsideDecision(
            config.brokerId(),
            directory.clusterId(),
            path,
            (int) (2L * config.timing().electionTimeoutMs() / TURN_MS));
    DataDirectory.Usage usage = directory.usage();
    String obstacle =
        decision.checkDirectory(
            usage.bytes(), usage.freeBytes(), usage.asideFolders(), holdsObjects(config));
    Deadline end = Deadline.after(waitMs, TimeUnit.MILLISECONDS);
    for (int turn = 0; !decision.maySetAside(); turn++) {
      if (turn >= TURNS_MIN && end.isExpired() && !decision.isLikely()) {
        throw new StartupException(what + "; " + decision.advice(), damage);
      }
      if (turn > 0) {
        Uninterruptibles.sleepUninterruptibly(TURN_MS, TimeUnit.MILLISECONDS);
      }
      try (EarlyQuestions questions = new EarlyQuestions(config, tls, directory, others)) {
        decision.hear(
            questions.ask(request ->
                request.setPutBack(true).setObstacle(decision.obstacle(what, obstacle))));
      }
      decision.addresses().forEach(address -> add(address, others));
    }
    if (!obstacle.isEmpty()) {
      throw new StartupException(what + "; " + obstacle, damage);
    }
    moveData(config.brokerId(), directory);
  }

  /** By default the object store lies in the data directory, and is empty without tiering. */
  private static boolean holdsObjects(BrokerConfig config) {
    StoreAddress store = config.objects().address();
    if (!store.isIn(config.data())) {
      return false;
    }
    String[] names = Path.of(store.location().substring("file:".length())).toFile().list();
    return names != null && names.length > 0;
  }

  private static void add(String address, Set<Endpoint> others) {
    try {
      others.add(Endpoint.parse(address));
    } catch (IllegalArgumentException e) {
      LOG.debug("a broker has an invalid address", e);
    }
  }

  /** Moves the data into a folder, and tells the operator. */
  static void moveData(int brokerId, DataDirectory directory) {
    String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replace(':', '-');
    Path folder = directory.setAside(time);
    LOG.warn(
        "broker {} restarts empty and copies its replicas from the other brokers; its"
            + " old data is in {}: delete that folder when 'almadia cluster health' reports"
            + " no problem",
        brokerId,
        folder);
  }
}
