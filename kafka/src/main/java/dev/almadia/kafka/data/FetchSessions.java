// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.kafka.api.RequestContext;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fetch sessions of a broker by id, on any connection of their principal. Event loops
 * only.
 *
 * <p>A session is evicted when the connection that opened it closes or opens another. That bounds
 * their number. Kafka may evict a session at any time too, so clients then start a new one.
 */
final class FetchSessions {
  private record Opened(int id, String principal, FetchSession session) {}

  /** The session that a connection has opened last. */
  private static final class Slot {
    private @Nullable Opened opened;
  }

  private final Map<Integer, Opened> byId = new ConcurrentHashMap<>();
  private final MemoryBounds memory;

  FetchSessions(MemoryBounds memory) {
    this.memory = memory;
  }

  /**
   * The session that a request continues, or else an empty one. A full request ends the session
   * that it names.
   */
  FetchSession find(RequestContext context, FetchRequestData request) {
    Opened named = byId.get(request.sessionId());
    if (named != null && named.principal().equals(context.caller().principal())) {
      if (!FetchSession.isFull(request)) {
        return named.session();
      }
      evict(named);
    }
    return new FetchSession(memory.openReader(context.caller().principal()));
  }

  /** Gives a new session the first free id from this positive one on. */
  int register(RequestContext context, FetchSession session, int wantedId) {
    Slot slot = context.connectionState(Slot.class, () -> newSlot(context));
    evict(slot.opened);
    Opened opened = new Opened(wantedId, context.caller().principal(), session);
    while (byId.putIfAbsent(opened.id(), opened) != null) {
      opened = new Opened(opened.id() % Integer.MAX_VALUE + 1, opened.principal(), session);
    }
    slot.opened = opened;
    return opened.id();
  }

  private Slot newSlot(RequestContext context) {
    Slot slot = new Slot();
    context.call().context().addListener(closed -> evict(slot.opened), context.executor());
    return slot;
  }

  private void evict(@Nullable Opened opened) {
    if (opened != null) {
      byId.remove(opened.id(), opened);
      opened.session().close();
    }
  }
}
