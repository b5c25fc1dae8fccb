// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the metadata group: turns committed entries into images. Shard thread only.
 * Any thread may call {@link #image()}, and {@link #addListener} is called before the Raft group
 * opens.
 *
 * <p>A proposer calls {@link #resultOf} in its {@code onCommitted}. The last {@link #REFUSALS_KEPT}
 * refusals are kept by index. That is enough, because a shard has fewer proposals in flight.
 * Intermediate images are not kept, because each may take megabytes.
 */
public final class MetadataStateMachine implements StateMachine {
  /** How many refusals are kept. */
  static final int REFUSALS_KEPT = 4096;

  /** The latest refusals by log index, oldest first. */
  private final Map<Long, Decision<Ok>> refusals = new LinkedHashMap<>();

  /** The skipped revisions, by the log index from which they count. */
  private final NavigableMap<Long, Long> skipped = new TreeMap<>(Map.of(0L, 0L));

  private final List<MetadataListener> listeners = new ArrayList<>();
  // Written by the shard thread only; volatile because any thread reads the newest image.
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** Adds a listener; before the Raft group is opened. */
  public void addListener(MetadataListener listener) {
    listeners.add(listener);
  }

  /** Newest image applied here. Any thread. */
  public MetadataImage image() {
    return image;
  }

  /**
   * The outcome of the command at this index, with the newest image. That image may include later
   * commands.
   */
  public MetadataResult resultOf(long index) {
    long revision = index + Objects.requireNonNull(skipped.floorEntry(index)).getValue();
    return new MetadataResult(refusals.getOrDefault(index, Decision.ok()), image, revision);
  }

  /** Below the level of checkpoints, only the whole log gives the state. */
  @Override
  public boolean keepsLog() {
    return image.featureLevel() < FrozenLevels.CHECKPOINTS;
  }

  @Override
  public boolean isVital() {
    return true;
  }

  @Override
  public byte[] checkpoint() {
    return ImageWriter.write(image);
  }

  /** An older image is refused, because its missing topics would look deleted. */
  @Override
  public boolean canRestore(byte[] state) {
    MetadataImage read = ImageReader.read(state);
    return read != null && read.revision() >= image.revision();
  }

  @Override
  public void restore(byte[] state) {
    MetadataImage before = image;
    image = Objects.requireNonNull(ImageReader.read(state));
    noteSkips(before, image.revision() - image.skips().revisions());
    publish(before);
  }

  @Override
  public void apply(Entry entry) {
    MetadataImage before = image;
    if (entry.kind() == EntryKind.CONFIG) {
      image = Skips.afterConfig(before, entry.index(), GroupConfigCodec.decode(entry.payload()));
      noteSkips(before, entry.index());
      if (!image.skips().equals(before.skips())) {
        publish(before);
      }
      return;
    }
    if (entry.kind() != EntryKind.DATA) {
      image = MetadataImages.atRevision(before, revisionOf(entry, before));
      return;
    }
    MetadataResult result = applyCommand(before, entry);
    image = result.image();
    noteSkips(before, entry.index());
    if (result.outcome().isRefused()) {
      keepRefusal(entry.index(), result.outcome());
      return;
    }
    publish(before);
  }

  private void publish(MetadataImage before) {
    ImageDiff diff = ImageDiff.between(before, image);
    listeners.forEach(listener -> listener.imageChanged(diff));
  }

  @Override
  public void viewChanged(GroupView view) {
    for (MetadataListener listener : listeners) {
      listener.viewChanged(view);
    }
  }

  /**
   * Every broker refuses a payload that does not parse. Its checksum was verified, so it was
   * proposed that way, and halting would stop the whole cluster permanently.
   *
   * @throws NewerVersionException for a command of a newer version; refusing it would make this
   *     image differ from those of newer brokers
   */
  private static MetadataResult applyCommand(MetadataImage before, Entry entry) {
    MetadataCommand command = parse(entry.payload());
    if (command == null) {
      return new MetadataResult(
          Decision.refuse(Errors.invalid("command", "", "must be a serialized MetadataCommand")),
          MetadataImages.atRevision(before, revisionOf(entry, before)),
          revisionOf(entry, before));
    }
    if (command.getCommandCase() == MetadataCommand.CommandCase.COMMAND_NOT_SET) {
      NewerFields.checkCommand(command);
    }
    MetadataImage ready = Skips.beforeCommand(before, entry.index(), command.getTimeMs());
    return MetadataImages.apply(ready, revisionOf(entry, ready), command);
  }

  private static long revisionOf(Entry entry, MetadataImage image) {
    return entry.index() + image.skips().revisions();
  }

  private void noteSkips(MetadataImage before, long index) {
    if (image.skips().revisions() != before.skips().revisions()) {
      skipped.put(index, image.skips().revisions());
    }
  }

  private static @Nullable MetadataCommand parse(byte[] payload) {
    try {
      return MetadataCommand.parseFrom(payload);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private void keepRefusal(long index, Decision<Ok> refusal) {
    refusals.put(index, refusal);
    if (refusals.size() > REFUSALS_KEPT) {
      refusals.remove(refusals.keySet().iterator().next());
    }
  }
}
