// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.cluster.TopicRestores;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.schema.core.RegistryCopy.Purpose;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The schemas of one restore of a cluster. Its steps follow each other; nothing blocks. */
final class RegistryRestore {
  private final BrokerContext broker;
  private final SchemaLog log;
  private final TopicRestores restores;
  private final List<String> losses = new ArrayList<>();
  private RegistryLoad.@Nullable Source source;
  private @Nullable RegistryLoad lastPass;

  RegistryRestore(BrokerContext broker, SchemaLog log, TopicRestores restores) {
    this.broker = broker;
    this.log = log;
    this.restores = restores;
  }

  /** Changes nothing. It fails if restored records would be read with another schema. */
  CompletableFuture<Ok> plan(String clusterId, Catalog catalog) {
    if (!catalog.hasRegistry()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    ObjectKeys keys = new ObjectKeys(clusterId);
    return restores
        .read(store -> Optional.ofNullable(RegistryObjects.find(store, keys, catalog, losses::add)))
        .thenCompose(found -> {
          source = found.map(this::sourceOf).orElse(null);
          return pass(true);
        });
  }

  private RegistryLoad.Source sourceOf(String key) {
    return new RegistryLoad.Source(
        key, position -> restores.read(store -> RegistryObjects.frame(store, key, position)));
  }

  /** Adds what is missing. */
  CompletableFuture<Ok> carryOut() {
    return pass(false);
  }

  private CompletableFuture<Ok> pass(boolean isDryRun) {
    if (source == null) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return new RegistryLoad(broker, log, source, Purpose.RESTORE, isDryRun)
        .run()
        .thenApply(pass -> {
          if (!pass.taken.isEmpty()) {
            throw new BrokerException(taken(pass.taken.text()));
          }
          lastPass = pass;
          return Ok.OK;
        });
  }

  private static BrokerError taken(String conflicts) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED,
        "Restored records would be read with the wrong schemas: "
            + conflicts
            + ". Delete their versions permanently with 'almadia schemas delete', or restore into a new cluster");
  }

  /** How many schemas were added, or would be. */
  int newSchemas() {
    return lastPass == null ? 0 : lastPass.newSchemas();
  }

  /** What is not as it was saved, each as a sentence. */
  List<String> problems() {
    List<String> problems = new ArrayList<>(losses);
    if (lastPass != null && !lastPass.differences.isEmpty()) {
      problems.add(
          "the schema registry differs from the saved one: " + lastPass.differences.text());
    }
    return problems;
  }
}
