// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.internal.v1.Beats;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.internal.v1.PeerHeader;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.raft.link.GroupMessage;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.link.NewerMessage;
import dev.almadia.raft.link.PeerBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Converts batches of Raft messages to and from frames. Stateless; any thread.
 *
 * <p>Checksums cover every byte. The frame's checksum covers the header. The header holds each
 * entry's checksum, which covers payload, Raft group and index. The numbers of payloads and entries
 * must match, so a corrupted tag cannot hide a payload.
 *
 * <p>A large batch is split, so that frames stay well below the receiver's limit. Heartbeats follow
 * the other messages of their frame, which Raft tolerates.
 *
 * <p>A message that needs a newer version affects only its own Raft group.
 */
public final class PeerFrameCodec {
  /** Bytes of payloads after which a frame is closed. A larger single message goes alone. */
  static final int FRAME_PAYLOAD_BYTES = 1 << 20;

  /** Messages after which a frame is closed; bounds its header to about 4 MiB. */
  static final int FRAME_MESSAGES = 20_000;

  public sealed interface Decoded {
    record Sound(PeerBatch batch) implements Decoded {}

    /** Bytes that are not what the sender sent; nothing of them may be used. */
    record Damaged(String why) implements Decoded {}
  }

  private PeerFrameCodec() {}

  /** Frames of a batch, in order. */
  public static List<PeerFrame> encode(PeerBatch batch) {
    List<PeerFrame> frames = new ArrayList<>(1);
    FrameBuilder frame = new FrameBuilder(batch.synced());
    frame.header.setAccessRevision(batch.accessRevision());
    if (batch.disk() != null) {
      frame.header.setDisk(DiskReportCodec.encode(batch.disk()));
    }
    for (Leadership leadership : batch.leaderships()) {
      frame.header.addLeaderships(
          dev.almadia.internal.v1.Leadership.newBuilder()
              .setGroupId(leadership.groupId())
              .setTerm(leadership.term())
              .setLeaderBrokerId(leadership.leaderBrokerId())
              .setSleepIndex(leadership.sleepIndex())
              .addAllInSyncReplicaIds(leadership.inSync()));
      frame = frame.nextIfFull(frames);
    }
    for (GroupMessage message : batch.messages()) {
      frame.add(message);
      frame = frame.nextIfFull(frames);
    }
    if (frame.messages > 0 || frame.header.getLeadershipsCount() > 0 || frames.isEmpty()) {
      frames.add(frame.build());
    }
    return frames;
  }

  /**
   * The batch of a frame.
   *
   * @param from broker id of the sender, as its hello said
   * @param to this broker
   */
  public static Decoded decode(int from, int to, PeerFrame frame) {
    if (crc(frame.getHeader()) != frame.getHeaderCrc32C()) {
      return new Decoded.Damaged("the header's checksum is wrong");
    }
    try {
      PeerHeader header = PeerHeader.parseFrom(frame.getHeader());
      return new FrameReader(from, to, frame.getPayloadsList()).read(header);
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      // The checksum is right, so the sender made it like that: a newer version, or a defect.
      return new Decoded.Damaged("the header is not of this version: " + e.getMessage());
    }
  }

  static int crc(ByteString bytes) {
    CRC32C crc = new CRC32C();
    bytes.asReadOnlyByteBufferList().forEach(crc::update);
    return (int) crc.getValue();
  }

  /** A frame that is being filled. */
  private static final class FrameBuilder {
    private final PeerHeader.Builder header = PeerHeader.newBuilder();
    private final PeerFrame.Builder frame = PeerFrame.newBuilder();
    private final BeatColumns heartbeats = new BeatColumns(false);
    private final BeatColumns answers = new BeatColumns(true);
    private final PeerBatch.Synced synced;
    private int messages;
    private long payloadBytes;

    FrameBuilder(PeerBatch.Synced synced) {
      this.synced = synced;
      header.setRunId(synced.runId()).setSyncedRound(synced.round());
    }

    void add(GroupMessage message) {
      messages++;
      if (message.message() instanceof Message.Heartbeat beat) {
        heartbeats.add(message, beat.commitIndex(), beat.readRound());
      } else if (message.message() instanceof Message.HeartbeatResponse answer) {
        answers.add(message, answer.verifiedIndex(), answer.readRound());
      } else {
        header.addMessages(MessageCodec.encode(message));
        if (message.message() instanceof Message.AppendRequest append) {
          append.entries().forEach(this::addPayload);
        } else if (message.message() instanceof Message.ResetLog reset) {
          Checkpoint checkpoint = reset.checkpoint();
          payloadBytes += checkpoint == null ? 0 : checkpoint.state().length;
        }
      }
    }

    private void addPayload(Entry entry) {
      payloadBytes += entry.payload().length;
      // Entries are immutable, so their arrays may be wrapped instead of copied.
      frame.addPayloads(UnsafeByteOperations.unsafeWrap(entry.payload()));
    }

    FrameBuilder nextIfFull(List<PeerFrame> frames) {
      if (messages + header.getLeadershipsCount() < FRAME_MESSAGES
          && payloadBytes < FRAME_PAYLOAD_BYTES) {
        return this;
      }
      frames.add(build());
      return new FrameBuilder(synced);
    }

    PeerFrame build() {
      heartbeats.addTo(header);
      answers.addTo(header);
      ByteString bytes = header.build().toByteString();
      return frame.setHeader(bytes).setHeaderCrc32C(crc(bytes)).build();
    }
  }

  /** Heartbeats in columns: a Raft group costs a few bytes. */
  private static final class BeatColumns {
    private final Beats.Builder columns;
    private long lastRaftGroup;
    private boolean laterLives;

    BeatColumns(boolean answers) {
      columns = Beats.newBuilder().setAnswers(answers);
    }

    void add(GroupMessage beat, long index, long readRound) {
      Message message = beat.message();
      int fromLife = ReplicaId.life(message.from());
      int toLife = ReplicaId.life(message.to());
      columns.addGroupIdDeltas(beat.groupId() - lastRaftGroup).addTerms(message.term());
      columns.addIndexes(index).addReadRounds(readRound);
      columns.addFromLives(fromLife).addToLives(toLife);
      laterLives |= fromLife != 0 || toLife != 0;
      lastRaftGroup = beat.groupId();
    }

    void addTo(PeerHeader.Builder header) {
      if (!laterLives) {
        // As it is almost everywhere: then lives cost nothing.
        columns.clearFromLives().clearToLives();
      }
      if (columns.getTermsCount() > 0) {
        header.addBeats(columns);
      }
    }
  }

  /** Reads one frame. */
  private static final class FrameReader {
    private final int from;
    private final int to;
    private final List<ByteString> payloads;
    private final List<GroupMessage> messages = new ArrayList<>();
    private final List<NewerMessage> newer = new ArrayList<>();
    private int nextPayload;

    FrameReader(int from, int to, List<ByteString> payloads) {
      this.from = from;
      this.to = to;
      this.payloads = payloads;
    }

    Decoded read(PeerHeader header) {
      for (dev.almadia.internal.v1.GroupMessage message : header.getMessagesList()) {
        int entries = message.getAppendRequest().getEntriesCount();
        if (payloads.size() - nextPayload < entries) {
          return new Decoded.Damaged("payloads are missing");
        }
        List<ByteString> own = payloads.subList(nextPayload, nextPayload + entries);
        nextPayload += entries;
        String damage;
        try {
          damage = take(message, own);
        } catch (NewerVersionException e) {
          newer.add(
              new NewerMessage(
                  message.getGroupId(),
                  ReplicaId.of(to, message.getToLife()),
                  message.getTerm(),
                  e.found()));
          continue;
        }
        if (damage != null) {
          return new Decoded.Damaged(damage);
        }
      }
      if (nextPayload != payloads.size()) {
        return new Decoded.Damaged("there are more payloads than entries");
      }
      header.getBeatsList().forEach(this::readBeats);
      List<Leadership> leaderships =
          header.getLeadershipsList().stream()
              .map(l ->
                  new Leadership(
                      l.getGroupId(),
                      l.getTerm(),
                      l.getLeaderBrokerId(),
                      l.getSleepIndex(),
                      l.getInSyncReplicaIdsList()))
              .toList();
      PeerBatch.Synced synced = new PeerBatch.Synced(header.getRunId(), header.getSyncedRound());
      DiskReport disk = header.hasDisk() ? DiskReportCodec.decode(header.getDisk()) : null;
      return new Decoded.Sound(
          new PeerBatch(messages, leaderships, newer, synced, disk, header.getAccessRevision()));
    }

    /** Returns what is wrong with it; null if it is as it was sent. */
    private @Nullable String take(
        dev.almadia.internal.v1.GroupMessage message, List<ByteString> own) {
      Message decoded = MessageCodec.decode(from, to, message, own);
      if (decoded instanceof Message.AppendRequest append) {
        for (Entry entry : append.entries()) {
          if (!entry.isIntact(message.getGroupId())) {
            return "entry " + entry + " of group " + message.getGroupId() + " has a wrong checksum";
          }
          if (entry.kind() == EntryKind.CONFIG) {
            GroupConfigCodec.checkVersion(entry.payload());
          } else if (entry.kind() == EntryKind.LOG_START) {
            LogStart.checkVersion(entry.payload());
          }
        }
      }
      messages.add(new GroupMessage(message.getGroupId(), decoded));
      return null;
    }

    private void readBeats(Beats beats) {
      int count = beats.getTermsCount();
      if (beats.getGroupIdDeltasCount() != count
          || beats.getIndexesCount() != count
          || beats.getReadRoundsCount() != count
          || beats.getFromLivesCount() != beats.getToLivesCount()
          || (beats.getFromLivesCount() != count && beats.getFromLivesCount() != 0)) {
        throw new IllegalArgumentException("columns of unequal length");
      }
      boolean hasLives = beats.getFromLivesCount() > 0;
      long raftGroup = 0;
      for (int row = 0; row < count; row++) {
        raftGroup += beats.getGroupIdDeltas(row);
        long term = beats.getTerms(row);
        long index = beats.getIndexes(row);
        long readRound = beats.getReadRounds(row);
        int sender = ReplicaId.of(from, hasLives ? beats.getFromLives(row) : 0);
        int meant = ReplicaId.of(to, hasLives ? beats.getToLives(row) : 0);
        messages.add(
            new GroupMessage(
                raftGroup,
                beats.getAnswers()
                    ? new Message.HeartbeatResponse(sender, meant, term, index, readRound)
                    : new Message.Heartbeat(sender, meant, term, index, readRound)));
      }
    }
  }
}
