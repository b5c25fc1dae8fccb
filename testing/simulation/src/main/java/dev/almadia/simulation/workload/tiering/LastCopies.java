// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.tiering;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimBucket;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimSegments;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks at each deletion of a file or an object that no broker removes the last intact copy of a
 * record that retention keeps. {@link SimBucket} checks the overwrites.
 *
 * <p>A fault can strike between a look and a deletion. Only these windows excuse a broker:
 *
 * <ul>
 *   <li>A file goes within {@code retryMs} of the response in which its broker got the whole
 *       object, plus the time of its last request for it. If another broker got it, the call to
 *       that one comes on top. A pause of the broker starts the window again.
 *   <li>A replaced object goes, and its broker has got the whole rewrite since {@code retryMs}
 *       before that sweep read its manifest.
 *   <li>A replica drops a file that a listed rewrite has replaced. {@code SegmentLedger} checks
 *       that the rewrite was stored before it was listed.
 * </ul>
 */
final class LastCopies implements SimBucket.Watcher {
  private static final String RULE = "no broker removes the last copy";

  /** The deadline of ConfirmObject. */
  private static final long CALL_MILLIS = 5_000;

  /** A broker's clock runs slow by less. */
  private static final double DRIFT = 1.03;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /** What a broker knows of a key or a folder. */
  private record Seen(int broker, String key) {}

  private final Backup backup;
  private final SimCluster cluster;
  private final SimBucket bucket;
  private final long retryMillis;

  /** When a broker last got the whole object. */
  private final Map<Seen, Long> wholeMillis = new HashMap<>();

  /** How long its last request for the object took. */
  private final Map<Seen, Long> lookMillis = new HashMap<>();

  /** When its last sweep got a manifest of a folder. */
  private final Map<Seen, Long> planMillis = new HashMap<>();

  LastCopies(Backup backup) {
    this.backup = backup;
    this.cluster = backup.cluster;
    this.bucket = backup.bucket;
    this.retryMillis = (long) (DRIFT * cluster.world().options().segments().retryMs());
  }

  void start() {
    bucket.watch(this);
    for (SimBroker broker : cluster.brokers()) {
      broker
          .disk()
          .segments()
          .watch(
              new SimSegments.Watcher() {
                @Override
                public void finished(long groupId, String name, byte[] bytes) {}

                @Override
                public void deleted(long groupId, String name, byte[] bytes) {
                  checkFile(broker, groupId, name, bytes);
                }
              });
    }
  }

  @Override
  public void answered(SimBucket.Request request) {
    if (request.lane() == Lane.READS) {
      return;
    }
    long nowMillis = backup.nowMillis();
    long tookMillis = nowMillis - TimeUnit.NANOSECONDS.toMillis(request.sentNanos());
    request.found().forEach(key -> lookMillis.put(new Seen(request.broker(), key), tookMillis));
    for (String key : request.readWhole()) {
      wholeMillis.put(new Seen(request.broker(), key), nowMillis);
      if (request.lane() == Lane.SWEEPS && !request.hasListed()) {
        planMillis.put(new Seen(request.broker(), ObjectKeys.folderOf(key)), nowMillis);
      }
    }
  }

  @Override
  public void written(String key) {
    backup.written(key);
    backup.checkUpload(key);
  }

  /** A replica that has left may rely on the files of the others. */
  private void checkFile(SimBroker broker, long groupId, String name, byte[] bytes) {
    if (!backup.groups().contains(groupId)) {
      return;
    }
    for (Backup.Listed one : backup.listed(groupId)) {
      if (one.segment().getName().equals(name)
          && ByteSlice.of(bytes).crc32c() == one.segment().getCrc32C()
          && !bucket.isIntact(one.key())
          && !wasJustSeen(broker, one.key())) {
        String text = "broker " + broker.id() + " deleted the file of " + one.key();
        if (!backup.hasCopy(one)) {
          backup.broken("G1", RULE, text);
        } else if (Backup.replica(broker, groupId) != null) {
          backup.broken("G1", "a file goes only when its object was just seen", text);
        }
      }
    }
  }

  private boolean wasJustSeen(SimBroker deleting, String key) {
    long resumedMillis = TimeUnit.NANOSECONDS.toMillis(deleting.resumedNanos());
    long windowMillis = retryMillis + lookMillis.getOrDefault(new Seen(deleting.id(), key), 0L);
    return cluster.brokers().stream()
        .anyMatch(reader -> {
          Long seenMillis = wholeMillis.get(new Seen(reader.id(), key));
          return seenMillis != null
              && backup.nowMillis() - Math.max(seenMillis, resumedMillis)
                  <= windowMillis + (reader.id() == deleting.id() ? 0 : CALL_MILLIS);
        });
  }

  @Override
  public void deleted(SimBucket.Request request, String key, boolean wasIntact) {
    String text = "broker " + request.broker() + " deleted " + key;
    String document = key.replace(ObjectKeys.COPY, "");
    if (document.equals(backup.catalogKey()) || document.equals(backup.keys.marker())) {
      backup.broken("G1", "the newest catalog and the marker stay", text);
    }
    List<Long> groups = backup.groups();
    for (long groupId : groups) {
      if (names(groupId, backup.list(groupId), key)) {
        backup.broken("G1", "an object stays while a list names it", text + " of " + groupId);
      }
      if (names(groupId, backup.manifest(groupId), key)
          || document.equals(backup.manifestKey(groupId))
          || backup.pagesOf(backup.manifestKey(groupId)).contains(document)) {
        backup.broken("G1", "the newest manifest can be restored", text + " of " + groupId);
      }
    }
    Backup.Listed replaced = backup.everUploaded().get(key);
    if (wasIntact && replaced != null && groups.contains(replaced.groupId())) {
      for (Backup.Listed rewrite : backup.listed(replaced.groupId())) {
        if (rewrite.segment().getUploaded()
            && !backup.hasCopy(rewrite)
            && !wasSeenBySweep(request.broker(), rewrite)
            && hasLostRecord(rewrite, replaced.segment())) {
          backup.broken("G1", RULE, text + ", and its rewrite " + rewrite.key() + " is lost");
        }
      }
    }
  }

  private boolean names(long groupId, SegmentList list, String key) {
    return list.segments().subList(0, list.uploadedCount()).stream()
        .anyMatch(segment -> backup.keys.objectOf(groupId, segment).equals(key));
  }

  private boolean wasSeenBySweep(int broker, Backup.Listed rewrite) {
    Long plannedMillis = planMillis.get(new Seen(broker, backup.keys.manifests(rewrite.groupId())));
    return plannedMillis != null
        && wholeMillis.getOrDefault(new Seen(broker, rewrite.key()), NEVER)
            >= plannedMillis - retryMillis;
  }

  /** Whether a lost rewrite has a record of a deleted segment that no other segment has. */
  private boolean hasLostRecord(Backup.Listed rewrite, Segment deleted) {
    byte[] bytes = bucket.rightBytes(rewrite.key());
    long startOffset = backup.list(rewrite.groupId()).state().getStartOffset();
    List<Segment> left =
        backup.everUploaded().values().stream()
            .filter(one -> one.groupId() == rewrite.groupId() && backup.hasCopy(one))
            .map(Backup.Listed::segment)
            .toList();
    return RecordLedger.recordsOf(
            rewrite.segment(),
            (at, length) -> Arrays.copyOfRange(bytes, (int) at, (int) at + length))
        .stream()
        .map(RecordLedger.Placed::offset)
        .filter(offset -> offset >= startOffset && covers(deleted, offset))
        .anyMatch(offset -> left.stream().noneMatch(segment -> covers(segment, offset)));
  }

  private static boolean covers(Segment segment, long offset) {
    return segment.getFirstOffset() <= offset && offset < segment.getEndOffset();
  }

  /** A list can also come to name an object after its deletion. */
  void checkLists() {
    for (Backup.Listed one : backup.uploaded()) {
      if (!bucket.isIntact(one.key()) && !bucket.isHarmed(one.key())) {
        backup.broken(
            "G1", "an object stays while a list names it", one.groupId() + " lacks " + one.key());
      }
    }
  }
}
