// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.WriteOutcome;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;

/**
 * One ProduceStream over HTTP/2 for {@link Unbatched}. Its arguments are followed by the port of
 * each partition's leader. One small message at a time never fills the broker's window.
 */
final class UnbatchedGrpc implements Unbatched.Protocol {
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int MESSAGE_HEADER_BYTES = 5;
  private static final int WINDOW_BYTES = 1 << 30;
  private static final String[][] HEADERS = {
    {":method", "POST"},
    {":scheme", "http"},
    {":authority", "localhost"},
    {":path", "/almadia.v1.ProducerService/ProduceStream"},
    {"content-type", "application/grpc"},
    {"te", "trailers"},
    {"almadia-routing", "direct"}
  };

  private final String topic;
  private long batchId;

  private UnbatchedGrpc(String topic) {
    this.topic = topic;
  }

  public static void main(String[] args) throws Exception {
    Unbatched.run(
        args,
        Arrays.stream(args, 5, args.length).map(Integer::valueOf).toList(),
        () -> new UnbatchedGrpc(args[0]));
  }

  private static ByteBuffer frame(ByteBuffer out, int bytes, byte type, int flags, int stream) {
    return out.putInt(bytes << 8 | type).put((byte) flags).putInt(stream);
  }

  private static void send(ByteBuffer out, ProduceStreamRequest.Builder request) {
    byte[] bytes = request.build().toByteArray();
    frame(out, MESSAGE_HEADER_BYTES + bytes.length, Http2FrameTypes.DATA, 0, 1);
    out.put((byte) 0).putInt(bytes.length).put(bytes);
  }

  @Override
  public void open(ByteBuffer out, int[] partitions) {
    out.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    frame(out, 0, Http2FrameTypes.SETTINGS, 0, 0);
    ByteBuffer block = ByteBuffer.allocate(512);
    for (String[] header : HEADERS) {
      block.put((byte) 0); // A literal name and value follow.
      for (String text : header) {
        block.put((byte) text.length()).put(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    frame(out, block.position(), Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 1);
    out.put(block.flip());
    for (int stream = 0; stream <= 1; stream++) {
      frame(out, Integer.BYTES, Http2FrameTypes.WINDOW_UPDATE, 0, stream).putInt(WINDOW_BYTES);
    }
    var open = ProduceStreamOpen.newBuilder().setTopic(topic).setProducerId("~" + UUID.randomUUID());
    Arrays.stream(partitions).forEach(open::addPartitions);
    send(out, ProduceStreamRequest.newBuilder().setOpen(open));
  }

  @Override
  public void write(ByteBuffer out, int partition, int sequence, byte[] value) {
    var record = Record.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(value));
    var batch =
        ProduceStreamBatch.newBuilder()
            .setBatchId(++batchId)
            .setPartition(partition)
            .setFirstSequence(sequence + 1)
            .setBatch(RecordBatch.newBuilder().setRecords(RecordSet.newBuilder().addRecords(record)));
    send(out, ProduceStreamRequest.newBuilder().setBatch(batch));
  }

  @Override
  public boolean read(ByteBuffer in, ByteBuffer out) {
    boolean isAnswered = false;
    while (in.remaining() >= FRAME_HEADER_BYTES
        && in.remaining() >= FRAME_HEADER_BYTES + (in.getInt(in.position()) >>> 8)) {
      int head = in.getInt();
      byte type = (byte) head;
      Http2Flags flags = new Http2Flags(in.get());
      in.getInt();
      ByteBuffer body = take(in, head >>> 8);
      if (type == Http2FrameTypes.DATA) {
        isAnswered |= hasAnswer(body);
      } else if (type == Http2FrameTypes.PING) {
        frame(out, body.remaining(), type, Http2Flags.ACK, 0).put(body);
      } else if (type == Http2FrameTypes.SETTINGS && !flags.ack()) {
        frame(out, 0, type, Http2Flags.ACK, 0);
      } else if (type == Http2FrameTypes.HEADERS && flags.endOfStream()) {
        throw new IllegalStateException("stream ended: " + StandardCharsets.US_ASCII.decode(body));
      }
    }
    return isAnswered;
  }

  private static ByteBuffer take(ByteBuffer from, int bytes) {
    return from.position(from.position() + bytes).slice(from.position() - bytes, bytes);
  }

  private static boolean hasAnswer(ByteBuffer messages) {
    boolean isAnswered = false;
    while (messages.hasRemaining()) {
      messages.get();
      try {
        var answer = ProduceStreamResponse.parseFrom(take(messages, messages.getInt()));
        if (answer.hasAck()
            && answer.getAck().getResults(0).getOutcome() != WriteOutcome.WRITE_OUTCOME_APPLIED) {
          throw new IllegalStateException("a record was not appended: " + answer);
        }
        isAnswered |= answer.hasAck() || answer.hasOpened();
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(e);
      }
    }
    return isAnswered;
  }
}
