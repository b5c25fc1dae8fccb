// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A channel to another broker that protects every message with a {@link MessageChecksum}. Any
 * thread.
 *
 * <p>A corrupted call fails with a {@link DamagedMessageException} as its cause. The channel is
 * then spoiled, and its owner must replace it: HTTP/2 caches headers, so a corrupted header would
 * recur in every later call.
 */
public final class ChecksumChannel extends ForwardingChannel {
  private static final int NUMBER_RADIX = 36;
  private static final String NOT_FOUND = "Method not found: ";

  private final Runnable onDamage;
  private final AtomicInteger calls = new AtomicInteger();
  // Written and read by all that call.
  private volatile boolean spoiled;

  /**
   * The channel with checksums on it.
   *
   * @param onDamage hears of each answer that was damaged
   */
  public ChecksumChannel(ManagedChannel channel, Runnable onDamage) {
    super(channel);
    this.onDamage = onDamage;
  }

  /** Whether a message on this channel was corrupted; new calls should use another connection. */
  public boolean isSpoiled() {
    return spoiled;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new Call<>(method, channel.newCall(RawMethods.of(method), options));
  }

  private final class Call<Q, R> extends ClientCall<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final ClientCall<InputStream, InputStream> call;
    private @Nullable MessageChecksum requests;

    private Call(MethodDescriptor<Q, R> method, ClientCall<InputStream, InputStream> call) {
      this.method = method;
      this.call = call;
    }

    @Override
    public void start(Listener<R> answers, Metadata headers) {
      String number = Integer.toString(calls.getAndIncrement(), NUMBER_RADIX);
      headers.put(MessageChecksum.CALL, number);
      MessageChecksum.announce(headers);
      requests = MessageChecksum.ofRequests(method.getFullMethodName(), headers);
      call.start(new Answers<>(method, number, call, answers), headers);
    }

    @Override
    public void sendMessage(Q message) {
      MessageChecksum checksum = requests;
      if (checksum == null) {
        throw new IllegalStateException("not started");
      }
      call.sendMessage(checksum.add(method.streamRequest(message)));
    }

    @Override
    public void request(int messages) {
      call.request(messages);
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      call.cancel(message, cause);
    }

    @Override
    public void halfClose() {
      call.halfClose();
    }

    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void setMessageCompression(boolean enabled) {
      call.setMessageCompression(enabled);
    }

    @Override
    public Attributes getAttributes() {
      return call.getAttributes();
    }
  }

  /** Receives the responses of one call, on one thread at a time. */
  private final class Answers<R> extends ClientCall.Listener<InputStream> {
    private final MethodDescriptor<?, R> method;
    private final MessageChecksum checksum;
    private final ClientCall<?, ?> call;
    private final ClientCall.Listener<R> answers;
    private boolean isChecked;
    private boolean isDamaged;
    private int messages;

    private Answers(
        MethodDescriptor<?, R> method,
        String number,
        ClientCall<?, ?> call,
        ClientCall.Listener<R> answers) {
      this.method = method;
      this.checksum = MessageChecksum.ofAnswers(method.getFullMethodName(), number);
      this.call = call;
      this.answers = answers;
    }

    @Override
    public void onHeaders(Metadata headers) {
      isChecked = MessageChecksum.isAnnounced(headers);
      spoiled |= MessageChecksum.isHalfAnnounced(headers);
      answers.onHeaders(headers);
    }

    @Override
    public void onMessage(InputStream stream) {
      try (stream) {
        if (!isDamaged) {
          deliver(stream);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void deliver(InputStream stream) {
      R message = MessageChecksum.read(isChecked ? checksum : null, stream, method::parseResponse);
      if (message == null) {
        isDamaged = true;
        call.cancel("a response was damaged", null);
        return;
      }
      messages++;
      answers.onMessage(message);
    }

    @Override
    public void onReady() {
      answers.onReady();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      DamagedMessageException damage = damageOf(status, trailers);
      if (damage == null) {
        answers.onClose(status, trailers);
        return;
      }
      spoiled = true;
      if (!damage.isRequest()) {
        onDamage.run(); // a request is counted where it arrived
      }
      answers.onClose(
          Status.UNAVAILABLE.withDescription(damage.getMessage()).withCause(damage),
          new Metadata());
    }

    private @Nullable DamagedMessageException damageOf(Status status, Metadata trailers) {
      boolean isOne = method.getType().serverSendsOneMessage();
      if (isDamaged || (status.isOk() && isOne && messages != 1)) {
        return DamagedMessageException.answer();
      }
      if (status.isOk()) {
        return null;
      }
      if (trailers.containsKey(ChecksumService.DAMAGED_REQUEST) || strayed(status)) {
        return DamagedMessageException.request();
      }
      String told = trailers.get(MessageChecksum.OF_STATUS);
      if (told == null) {
        spoiled |= isOfTransport(status) && !MessageChecksum.hasDetails(trailers);
        return null;
      }
      return told.equals(checksum.ofFailure(status, trailers))
          ? null
          : DamagedMessageException.answer();
    }

    /** Whether gRPC itself failed the call. A broker's own failures carry more detail. */
    private static boolean isOfTransport(Status status) {
      return status.getCode() == Status.Code.INTERNAL || status.getCode() == Status.Code.UNKNOWN;
    }

    /** Whether the other side was asked for a method that nobody here called. */
    private boolean strayed(Status status) {
      String text = status.getDescription();
      return status.getCode() == Status.Code.UNIMPLEMENTED
          && text != null
          && text.startsWith(NOT_FOUND)
          && !text.equals(NOT_FOUND + method.getFullMethodName());
    }
  }
}
