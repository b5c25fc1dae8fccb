// SPDX-License-Identifier: Apache-2.0
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.requests.*;

/** One connection to a single broker, for requests of a chosen version. */
final class Wire {
  /** A producer id with its epoch. */
  record Pair(long id, short epoch) {}

  private static final List<Errors> PASSING =
      List.of(Errors.CONCURRENT_TRANSACTIONS, Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.NOT_COORDINATOR, Errors.NOT_ENOUGH_REPLICAS);

  private final Socket socket;
  private final DataInputStream in;

  Wire(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
  }

  /** Repeats the request for up to a minute after an error that all clients retry. */
  @SuppressWarnings("unchecked")
  <R extends ApiMessage> R call(int version, ApiMessage request) {
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "wire", 1);
    ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
    byte[] frame = ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array();
    try {
      for (int tries = 1; ; tries++) {
        socket.getOutputStream().write(frame);
        AbstractResponse response = AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
        if (tries == 1_200 || PASSING.stream().noneMatch(response.errorCounts()::containsKey)) {
          return (R) response.data();
        }
        LockSupport.parkNanos(50_000_000);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Has the broker create the coordinators of groups (0) or of transactions (1). */
  void findCoordinator(int kind) {
    call(3, new FindCoordinatorRequestData().setKeyType((byte) kind).setKey("any"));
  }

  InitProducerIdResponseData init(String name, Pair pair, int timeoutMs) {
    var request = new InitProducerIdRequestData().setTransactionalId(name).setTransactionTimeoutMs(timeoutMs);
    return call(4, request.setProducerId(pair.id()).setProducerEpoch(pair.epoch()));
  }

  Pair init(String name, int timeoutMs) {
    InitProducerIdResponseData response = init(name, new Pair(-1, (short) -1), timeoutMs);
    Errors.forCode(response.errorCode()).maybeThrow();
    return new Pair(response.producerId(), response.producerEpoch());
  }

  /** Writes one record to partition 0. Without a name, the batch is not transactional. */
  ProduceResponseData.PartitionProduceResponse produce(int version, String topic, String name, Pair pair, int sequence, String value) {
    var record = new SimpleRecord(value.getBytes());
    MemoryRecords batch =
        name == null
            ? MemoryRecords.withIdempotentRecords(Compression.NONE, pair.id(), pair.epoch(), sequence, record)
            : MemoryRecords.withTransactionalRecords(Compression.NONE, pair.id(), pair.epoch(), sequence, record);
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000).setTransactionalId(name);
    var data = new ProduceRequestData.PartitionProduceData().setRecords(batch);
    request.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic).setPartitionData(List.of(data)));
    return this.<ProduceResponseData>call(version, request).responses().iterator().next().partitionResponses().get(0);
  }

  EndTxnResponseData end(int version, String name, Pair pair, boolean commits) {
    var request = new EndTxnRequestData().setTransactionalId(name).setCommitted(commits);
    return call(version, request.setProducerId(pair.id()).setProducerEpoch(pair.epoch()));
  }
}
