// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.cluster.core.health.MirrorFindings;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.MetadataDuty;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Runs each mirror's {@link MirrorSync} while this broker leads the metadata. Timer thread only.
 */
final class MirrorController implements MetadataDuty.Owner<MirrorController.Term> {
  private static final long TICK_MS = 500;

  /** A term in which this broker leads, with its syncs by mirror id. */
  record Term(long number, Map<Long, MirrorSync> syncs) {}

  private final MirrorContext context;
  private final MetadataDuty<Term> duty;
  private long rounds;

  MirrorController(MirrorContext context) {
    this.context = context;
    this.duty = new MetadataDuty<>("the mirrors' turn", context.broker(), TICK_MS, this);
  }

  /** Takes turns until the broker stops. Any thread. */
  void start() {
    duty.startNow();
  }

  @Override
  public Term open(long term) {
    return new Term(term, new TreeMap<>());
  }

  @Override
  public CompletableFuture<?> turn(Term term) {
    Collection<MirrorSync> syncs = refresh(term).values();
    syncs.forEach(MirrorSync::tick);
    publish(syncs);
    return Loop.DONE;
  }

  @Override
  public void standBy() {
    publish(List.of());
  }

  private void publish(Collection<MirrorSync> syncs) {
    Map<MirrorMeters.Name, MirrorMeters.Lack> lacks = new LinkedHashMap<>();
    syncs.forEach(sync -> lacks.putAll(sync.lacks()));
    context.fetchers().meters.setLacks(lacks);
    context
        .parts()
        .load()
        .setMirrorFindings(
            MirrorFindings.bounded(
                syncs.stream().flatMap(sync -> sync.findings().stream()).toList()));
  }

  /** Throws if there is no such mirror, or another broker leads. */
  MirrorSync syncOf(String name) {
    long mirrorId = MirrorSpecs.find(context.image(), name).value().getMirror().getMirrorId();
    Term term = duty.current();
    MirrorSync sync = term == null ? null : refresh(term).get(mirrorId);
    if (sync == null) {
      throw new BrokerException(
          LeaderReads.noLeader(context.broker(), MetadataImage.METADATA_GROUP));
    }
    return sync;
  }

  /** Gives the term one sync for each mirror of the metadata, and returns them. */
  private Map<Long, MirrorSync> refresh(Term term) {
    Map<Long, MirrorSync> syncs = term.syncs();
    Map<Long, String> names = new TreeMap<>();
    context
        .image()
        .mirrors()
        .forEach((name, stored) -> names.put(stored.getMirror().getMirrorId(), name));
    syncs.keySet().retainAll(names.keySet());
    // The rounds of a deposed leader are older than all of its successor's.
    names.forEach((id, name) ->
        syncs.computeIfAbsent(
            id,
            same ->
                new MirrorSync(context, name, () -> (term.number() << Integer.SIZE) + ++rounds)));
    return syncs;
  }
}
