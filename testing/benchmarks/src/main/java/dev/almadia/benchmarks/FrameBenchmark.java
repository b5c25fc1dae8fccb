// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.transport.peer.PeerFrameCodec;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.link.GroupMessage;
import dev.almadia.raft.link.PeerBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Encodes and decodes frames between brokers, including protobuf: heartbeats of 1,000 Raft groups,
 * 16 Raft groups with a 1 KiB entry each, and one with a 128 KiB entry.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class FrameBenchmark {
  public enum Content {
    /** The frame has the heartbeats of 1,000 Raft groups. */
    HEARTBEATS,
    /** 16 groups, 1 KiB each. */
    SMALL_APPENDS,
    /** One group, 128 KiB. */
    LARGE_APPEND
  }

  @Param({"HEARTBEATS", "SMALL_APPENDS", "LARGE_APPEND"})
  public Content content = Content.HEARTBEATS;

  private PeerBatch batch = new PeerBatch(List.of(), List.of());
  private ByteString frame = ByteString.EMPTY;

  /** Makes the batch and its frame. */
  @Setup
  public void make() throws InvalidProtocolBufferException {
    List<GroupMessage> messages = new ArrayList<>();
    switch (content) {
      case HEARTBEATS -> {
        for (int group = 1; group <= 1_000; group++) {
          messages.add(new GroupMessage(group, new Message.Heartbeat(1, 2, 7, 1_000 + group, 0)));
        }
      }
      case SMALL_APPENDS -> {
        for (int group = 1; group <= 16; group++) {
          messages.add(append(group, 1 << 10));
        }
      }
      case LARGE_APPEND -> messages.add(append(1, 128 << 10));
    }
    batch = new PeerBatch(messages, List.of());
    frame = encode();
    if (!(decode() instanceof PeerFrameCodec.Decoded.Sound)) {
      throw new IllegalStateException("the frame is damaged");
    }
  }

  private static GroupMessage append(long group, int payloadBytes) {
    return new GroupMessage(
        group,
        new Message.AppendRequest(
            1,
            2,
            7,
            new EntryId(1, 9),
            9,
            9,
            Samples.entries(group, 10, 1, Samples.payload(payloadBytes))));
  }

  /** To the bytes of its only frame. */
  @Benchmark
  public ByteString encode() {
    return PeerFrameCodec.encode(batch).get(0).toByteString();
  }

  /** From the bytes, with all checksums. */
  @Benchmark
  public PeerFrameCodec.Decoded decode() throws InvalidProtocolBufferException {
    return PeerFrameCodec.decode(1, 2, PeerFrame.parseFrom(frame));
  }
}
