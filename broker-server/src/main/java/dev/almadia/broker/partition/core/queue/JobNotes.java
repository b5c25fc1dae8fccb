// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.v1.QueueWorker;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What only a leader knows about open records: who holds them, and why they failed. No rule depends
 * on it, so the oldest notes are dropped when they take too much memory. One thread at a time.
 */
public final class JobNotes {
  public static final int ERROR_CHARS_MAX = 1_000;

  /** The most for one queue in one partition. */
  private static final long BYTES_MAX = 32 << 20;

  /** The heap that a note takes beside its characters. */
  private static final int NOTE_BYTES = 200;

  /**
   * The note on one record.
   *
   * @param worker null unless the record is leased
   * @param event how the last delivery failed, if its worker gave no reason
   * @param reason the last one that a worker gave
   */
  record Note(@Nullable String worker, long leaseTimeMs, String event, String reason) {
    private static final Note NONE = new Note(null, 0, "", "");

    String error() {
      return event.isEmpty() || reason.isEmpty()
          ? event + reason
          : cut(event + ". Earlier error: " + reason, ERROR_CHARS_MAX);
    }

    private long bytes() {
      return NOTE_BYTES
          + 2L * ((worker == null ? 0 : worker.length()) + event.length() + reason.length());
    }
  }

  /** The leases of one worker. */
  private static final class Holder {
    int leases;
    long seenMs;
  }

  private final Map<Long, Note> oldestFirst = new LinkedHashMap<>();
  private final Map<String, Holder> holders = new LinkedHashMap<>();

  /** A record is here or has a note, never both. */
  private final FirstLeases firstLeases = new FirstLeases();

  private long bytes;

  /** The first characters of a text. */
  public static String cut(String text, int charsMax) {
    return text.length() <= charsMax || text.codePointCount(0, text.length()) <= charsMax
        ? text
        : text.substring(0, text.offsetByCodePoints(0, charsMax));
  }

  Note of(long offset) {
    FirstLeases.Run run = firstLeases.find(offset);
    return run != null
        ? new Note(run.worker, run.leaseTimeMs, "", "")
        : oldestFirst.getOrDefault(offset, Note.NONE);
  }

  void leased(long offset, String worker, long wallMs) {
    if ((oldestFirst.isEmpty() || !oldestFirst.containsKey(offset))
        && firstLeases.maybeAdd(offset, worker, wallMs)) {
      trim(BYTES_MAX);
      return;
    }
    Note old = of(offset);
    put(offset, new Note(worker, wallMs, old.event, old.reason));
    renewed(offset, wallMs);
  }

  void renewed(long offset, long wallMs) {
    FirstLeases.Run run = firstLeases.find(offset);
    if (run != null) {
      run.seenMs = wallMs;
      return;
    }
    Holder holder = holders.get(of(offset).worker);
    if (holder != null) {
      holder.seenMs = wallMs;
    }
  }

  /** The lease has ended without a failure. */
  void freed(long offset) {
    Note old = of(offset);
    if (old.event.isEmpty() && old.reason.isEmpty()) {
      remove(offset);
    } else {
      put(offset, new Note(null, 0, old.event, old.reason));
    }
  }

  /** Without a reason, the event is the error, and the earlier reason stays beside it. */
  void failed(long offset, String event, String reason) {
    put(
        offset,
        reason.isEmpty()
            ? new Note(null, 0, event, of(offset).reason)
            : new Note(null, 0, "", reason));
  }

  private void put(long offset, Note note) {
    remove(offset);
    oldestFirst.put(offset, note);
    count(note, 1);
    trim(BYTES_MAX);
  }

  void remove(long offset) {
    firstLeases.remove(offset);
    Note old = oldestFirst.isEmpty() ? null : oldestFirst.remove(offset);
    if (old != null) {
      count(old, -1);
    }
  }

  private void count(Note note, int sign) {
    bytes += sign * note.bytes();
    if (note.worker != null) {
      Holder holder = holders.computeIfAbsent(note.worker, _ -> new Holder());
      holder.leases += sign;
      if (holder.leases == 0) {
        holders.remove(note.worker);
      }
    }
  }

  /**
   * The workers that hold records. One may appear several times, each with a part of its leases.
   */
  public Stream<QueueWorker> holders() {
    return Stream.concat(
        holders.entrySet().stream()
            .map(one -> workerOf(one.getKey(), one.getValue().leases, one.getValue().seenMs)),
        firstLeases.runs().stream().map(run -> workerOf(run.worker, run.size(), run.seenMs)));
  }

  private static QueueWorker workerOf(String name, int leases, long seenMs) {
    return QueueWorker.newBuilder().setName(name).setLeased(leases).setLastSeenMs(seenMs).build();
  }

  public long bytes() {
    return bytes + firstLeases.bytes();
  }

  /** Drops the oldest notes until the others fit. */
  public void trim(long bytesMax) {
    while (bytes() > Math.max(0, bytesMax)) {
      if (firstLeases.bytes() > bytes) {
        firstLeases.dropOldest();
      } else {
        remove(oldestFirst.keySet().iterator().next());
      }
    }
  }
}
