// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.FairShares;
import dev.almadia.kafka.data.ShareSession.Held;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions of a broker. Any thread.
 *
 * <p>As in Kafka, any connection may use a session, and its epochs refuse an overtaken request. A
 * session ends with the final epoch, or with the connection that opened it last. A member that
 * opens its session again keeps its leases.
 */
final class ShareSessions {
  /** Member ids are no secret, so the principal keeps others from a member's leases. */
  record Key(String principal, String group, String member) implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparing(Key::member).thenComparing(Key::group).thenComparing(Key::principal);

    /** Keeps a hash map fast if a client chooses ids with equal hash codes. */
    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * A session with the opening in which it has admitted a request. Another connection may open it
   * again at once.
   */
  record Admitted(ShareSession session, int opening) {}

  /** The sessions that end with one connection. */
  static final class Opener {
    private final Set<Key> keys = new HashSet<>();
  }

  private record Entry(ShareSession session, Opener opener) {}

  /** What a further session of a connection takes from the room; the first one is free. */
  private static final int FURTHER_ENTRIES = 10;

  private final Map<Key, Entry> entries = new HashMap<>();
  private final FairShares memory;
  private final LongSupplier nanoTime;

  ShareSessions(FairShares memory, LongSupplier nanoTime) {
    this.memory = memory;
    this.nanoTime = nanoTime;
  }

  /** Opens a session, or begins its epochs anew. Null if there is no room. */
  synchronized @Nullable Admitted open(Key key, Opener opener) {
    boolean isFurther = opener.keys.size() > (opener.keys.contains(key) ? 1 : 0);
    if (isFurther
        && !opener.keys.contains(key)
        && ShareSession.roomOf(memory, key) < FURTHER_ENTRIES) {
      return null;
    }
    Entry old = entries.get(key);
    ShareSession session = old == null ? new ShareSession(key, memory, nanoTime) : old.session;
    if (old != null) {
      old.opener.keys.remove(key);
    }
    session.open(isFurther ? FURTHER_ENTRIES : 0);
    entries.put(key, new Entry(session, opener));
    opener.keys.add(key);
    return new Admitted(session, session.opening());
  }

  /** The session whose next request has this epoch. */
  synchronized Admitted advance(Key key, int epoch) {
    if (epoch == ShareSession.FIRST_EPOCH) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    Entry entry = entries.get(key);
    if (entry == null) {
      throw Errors.SHARE_SESSION_NOT_FOUND.exception();
    }
    entry.session.advance(epoch);
    return new Admitted(entry.session, entry.session.opening());
  }

  /** Ends a session unless it was opened again since, and returns the leases to release. */
  synchronized List<Held> close(ShareSession session, int opening) {
    Entry entry = entries.get(session.key());
    if (entry != null && entry.session.equals(session)) {
      if (!session.isIn(opening)) {
        return List.of();
      }
      entries.remove(session.key());
      entry.opener.keys.remove(session.key());
    }
    return session.close();
  }

  /** Ends the sessions of a closed connection, and returns the leases to release. */
  synchronized Map<Key, List<Held>> closeAll(Opener opener) {
    Map<Key, List<Held>> left = new HashMap<>();
    for (Key key : opener.keys) {
      Entry entry = entries.remove(key);
      if (entry != null) {
        left.put(key, entry.session.close());
      }
    }
    opener.keys.clear();
    return left;
  }
}
