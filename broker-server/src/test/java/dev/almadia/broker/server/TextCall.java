// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.gate.Protos;
import dev.almadia.broker.transport.grpc.Statuses;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** A call of any RPC, whose messages are in protobuf's text format. */
public final class TextCall extends ClientCall.Listener<Message> {
  private static final List<Descriptors.MethodDescriptor> PUBLIC = Protos.publicRpcs();

  private final Descriptors.MethodDescriptor rpc;
  private final ClientCall<Message, Message> call;
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  public TextCall(Channel channel, String rpc, String request) {
    this(
        channel,
        PUBLIC.stream().filter(one -> one.getName().equals(rpc)).findAny().orElseThrow(),
        request);
  }

  public TextCall(Channel channel, Descriptors.MethodDescriptor rpc, String request) {
    this.rpc = rpc;
    call =
        channel.newCall(
            MethodDescriptor.newBuilder(
                    marshallerOf(rpc.getInputType()), marshallerOf(rpc.getOutputType()))
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .setFullMethodName(rpc.getService().getFullName() + "/" + rpc.getName())
                .build(),
            CallOptions.DEFAULT.withDeadlineAfter(HANG));
    call.start(this, new Metadata());
    call.request(Integer.MAX_VALUE);
    send(request);
    if (!rpc.isClientStreaming()) {
      call.halfClose();
    }
  }

  private static MethodDescriptor.Marshaller<Message> marshallerOf(Descriptors.Descriptor type) {
    return ProtoUtils.<Message>marshaller(DynamicMessage.getDefaultInstance(type));
  }

  public void send(String request) {
    call.sendMessage(Protos.parse(DynamicMessage.newBuilder(rpc.getInputType()), request).build());
  }

  /** "OK: " and the next response, or the reason, message and metadata of the call's end. */
  public String next() {
    return Uninterruptibles.takeUninterruptibly(events);
  }

  /** The first event; ends a stream. */
  public String first() {
    String first = next();
    if (rpc.isServerStreaming()) {
      call.cancel("done", null);
    }
    return first;
  }

  /** The events up to the first that contains this text, or up to the call's end. */
  public String until(String text) {
    String event = next();
    return event.contains(text) || !event.startsWith("OK: ") ? event : event + "\n" + until(text);
  }

  @Override
  public void onMessage(Message response) {
    events.add("OK: " + TextFormat.printer().emittingSingleLine(true).printToString(response));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    BrokerError error = Statuses.errorOf(status.asRuntimeException(trailers));
    events.add(
        error == null
            ? "END: " + status
            : Statuses.nameOf(error)
                + ": "
                + error.message()
                + " "
                + new TreeMap<>(error.metadata()));
  }
}
