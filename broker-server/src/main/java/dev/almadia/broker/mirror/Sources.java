// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.Mirror;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** This broker's connections to the sources of the mirrors in its metadata. Any thread. */
final class Sources implements AutoCloseable {
  private final Function<Mirror, MirrorSource> opener;
  private final Map<Mirror, MirrorSource> open = new LinkedHashMap<>();
  private boolean isClosed;

  Sources(Function<Mirror, MirrorSource> opener) {
    this.opener = opener;
  }

  /** The shared connection of a stored mirror. */
  synchronized MirrorSource of(Mirror mirror) {
    if (isClosed) {
      throw MirrorErrors.ofSource(MirrorCode.SOURCE_UNREACHABLE.note("the broker is stopping"));
    }
    return open.computeIfAbsent(addressOf(mirror), opener);
  }

  private static Mirror addressOf(Mirror mirror) {
    return mirror.toBuilder().clearTopics().clearBytesPerSecond().build();
  }

  /** Runs steps on a connection of their own. */
  <T> CompletableFuture<T> once(Mirror mirror, Function<MirrorSource, CompletableFuture<T>> steps) {
    MirrorSource source = opener.apply(mirror);
    return CompletableFuture.completedFuture(source)
        .thenCompose(steps)
        .whenComplete(Cleanup.of((answer, thrown) -> source.close()));
  }

  /** Closes the connections of mirrors that are gone, or have another address now. */
  synchronized void retain(Collection<StoredMirror> mirrors) {
    List<Mirror> unused = new ArrayList<>(open.keySet());
    mirrors.forEach(stored -> unused.remove(addressOf(stored.getMirror())));
    unused.forEach(mirror -> Objects.requireNonNull(open.remove(mirror)).close());
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    retain(List.of());
  }
}
