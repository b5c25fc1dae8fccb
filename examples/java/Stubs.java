// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.util.concurrent.TimeUnit;

/**
 * Writes a record and reads it back, with nothing but generated stubs.
 *
 * <p>usage: java -cp CLASS-PATH examples/java/Stubs.java HOST:PORT TOPIC
 */
public final class Stubs {
  public static void main(String[] args) {
    var channel = Grpc.newChannelBuilder(args[0], InsecureChannelCredentials.create()).build();
    var producer = ProducerServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    var consumer = ConsumerServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);

    var write = ProduceRequest.newBuilder().setTopic(args[1]);
    write.getBatchBuilder().getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8("paid"));
    var stored = producer.produce(write.build()).getResults(0);

    var read = FetchRequest.newBuilder().setTopic(args[1]).setPartition(stored.getPartition());
    read.getPositionBuilder().setOffset(stored.getFirstOffset());
    var record = consumer.fetch(read.build()).getBatches(0).getRecords().getRecords(0);
    System.out.println("java: stubs wrote and read '" + record.getValue().toStringUtf8() + "'");
    channel.shutdownNow();
  }
}
