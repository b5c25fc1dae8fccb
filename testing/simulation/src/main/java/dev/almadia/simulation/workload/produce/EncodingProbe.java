// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WriteOutcome;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends a record whose value length takes six bytes. Java parses it and other languages do not, so
 * the broker must reject it: it would block their readers permanently.
 */
public final class EncodingProbe {
  private static final String TOPIC = "fresh-encoding";
  private static final long DEADLINE_MILLIS = 5_000;

  /** A value of one byte. */
  private static final byte[] RECORD = {0x12, (byte) 0x81, -128, -128, -128, -128, 0, 'x'};

  private final Caller caller;
  private final List<Integer> brokers;
  private boolean done;

  /**
   * Creates the probe.
   *
   * @param brokers healthy ones
   */
  public EncodingProbe(Caller caller, List<Integer> brokers) {
    this.caller = caller;
    this.brokers = List.copyOf(brokers);
  }

  public boolean isDone() {
    return done;
  }

  public void start() {
    int broker = caller.random().pick(brokers);
    Topic wanted =
        Topic.newBuilder().setTopic(TOPIC).setPartitions(1).setReplicationFactor(1).build();
    caller.<TopicServiceGrpc.TopicServiceStub, CreateTopicResponse>call(
        new Caller.Ask("CreateTopic", broker, DEADLINE_MILLIS, false),
        TopicServiceGrpc::newStub,
        (stub, out) ->
            stub.createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build(), out),
        response -> send(broker),
        problem -> done = true);
  }

  private void send(int broker) {
    Channel channel = ClientInterceptors.intercept(caller.channel(broker), new Sending());
    ProducerServiceGrpc.newStub(channel)
        .withDeadline(
            Deadline.after(
                DEADLINE_MILLIS,
                TimeUnit.MILLISECONDS,
                caller.world().environment().ticker(caller.process())))
        .produce(ProduceRequest.getDefaultInstance(), new Answer(caller.where("Produce", broker)));
  }

  private final class Answer implements StreamObserver<ProduceResponse> {
    private final String where;

    private Answer(String where) {
      this.where = where;
    }

    @Override
    public void onNext(ProduceResponse response) {
      if (response.getResults(0).getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED) {
        caller
            .world()
            .responseChecks()
            .broken("G13", "what other languages cannot read is refused", where + ": " + response);
      }
    }

    @Override
    public void onError(Throwable error) {
      done = true;
    }

    @Override
    public void onCompleted() {
      done = true;
    }
  }

  /** Sends these bytes whatever is asked for. */
  private static final class Sending implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      Marshaller<Q> usual = method.getRequestMarshaller();
      Marshaller<Q> odd =
          new Marshaller<>() {
            @Override
            public InputStream stream(Q message) {
              return new ByteArrayInputStream(request());
            }

            @Override
            public Q parse(InputStream stream) {
              return usual.parse(stream);
            }
          };
      return next.newCall(method.toBuilder().setRequestMarshaller(odd).build(), options);
    }
  }

  private static byte[] request() {
    byte[] set = field(RecordSet.RECORDS_FIELD_NUMBER, RECORD);
    byte[] batch = field(RecordBatch.RECORDS_FIELD_NUMBER, set);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(
        ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(0).build().toByteArray());
    out.writeBytes(field(ProduceRequest.BATCH_FIELD_NUMBER, batch));
    return out.toByteArray();
  }

  private static byte[] field(int number, byte[] content) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      CodedOutputStream coded = CodedOutputStream.newInstance(out);
      coded.writeBytes(number, ByteString.copyFrom(content));
      coded.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }
}
