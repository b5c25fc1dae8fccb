// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of {@link ChecksumChannel}: verifies the {@link MessageChecksum} of each request
 * and adds one to each response. A corrupted request never reaches the handler, and the caller
 * learns that it was not applied. Any thread.
 */
final class ChecksumService {
  /** In the trailers of a call that failed because its request was damaged. */
  static final Metadata.Key<String> DAMAGED_REQUEST =
      Metadata.Key.of("almadia-damaged-request", Metadata.ASCII_STRING_MARSHALLER);

  private static final Logger LOG = LoggerFactory.getLogger(ChecksumService.class);
  private static final String YES = "1";

  private ChecksumService() {}

  /**
   * The service with checksums around it.
   *
   * @param onDamage hears of each damaged request
   */
  static ServerServiceDefinition around(ServerServiceDefinition service, Runnable onDamage) {
    ServerServiceDefinition.Builder checked =
        ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      checked.addMethod(around(method, onDamage));
    }
    return checked.build();
  }

  private static <Q, R> ServerMethodDefinition<InputStream, InputStream> around(
      ServerMethodDefinition<Q, R> plain, Runnable onDamage) {
    MethodDescriptor<Q, R> method = plain.getMethodDescriptor();
    ServerCallHandler<Q, R> handler = plain.getServerCallHandler();
    return ServerMethodDefinition.create(
        RawMethods.of(method),
        (call, headers) -> {
          boolean isChecked = MessageChecksum.isAnnounced(headers);
          String name = method.getFullMethodName();
          // Before the handler gets the headers, which it may change.
          MessageChecksum requests = isChecked ? MessageChecksum.ofRequests(name, headers) : null;
          Call<Q, R> answers =
              new Call<>(
                  method,
                  call,
                  isChecked
                      ? MessageChecksum.ofAnswers(name, headers.get(MessageChecksum.CALL))
                      : null);
          String from = headers.get(Forwarder.FORWARDED);
          return new Requests<>(
              answers,
              requests,
              handler.startCall(answers, headers),
              () -> {
                onDamage.run();
                LOG.warn("a request of broker {} to {} was damaged on its way", from, name);
              });
        });
  }

  /** Receives the requests of one call, on one thread at a time. */
  private static final class Requests<Q> extends ServerCall.Listener<InputStream> {
    private final Call<Q, ?> answers;
    private final @Nullable MessageChecksum checksum;
    private final ServerCall.Listener<Q> listener;
    private final Runnable onDamage;

    private Requests(
        Call<Q, ?> answers,
        @Nullable MessageChecksum checksum,
        ServerCall.Listener<Q> listener,
        Runnable onDamage) {
      this.answers = answers;
      this.checksum = checksum;
      this.listener = listener;
      this.onDamage = onDamage;
    }

    @Override
    public void onMessage(InputStream stream) {
      if (answers.isRefused) {
        return;
      }
      Q message = MessageChecksum.read(checksum, stream, answers.method::parseRequest);
      if (message != null) {
        listener.onMessage(message);
        return;
      }
      onDamage.run();
      answers.refuse();
      listener.onCancel();
    }

    @Override
    public void onHalfClose() {
      if (!answers.isRefused) {
        listener.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!answers.isRefused) {
        listener.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!answers.isRefused) {
        listener.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (!answers.isRefused) {
        listener.onReady();
      }
    }
  }

  /** The call as its handler sees it. */
  private static final class Call<Q, R> extends ServerCall<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final ServerCall<InputStream, InputStream> call;
    private final @Nullable MessageChecksum checksum;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    // Written by the thread that brings a damaged request, read by those that answer.
    private volatile boolean isRefused;

    private Call(
        MethodDescriptor<Q, R> method,
        ServerCall<InputStream, InputStream> call,
        @Nullable MessageChecksum checksum) {
      this.method = method;
      this.call = call;
      this.checksum = checksum;
    }

    /** Ends the call without invoking the handler, and ignores the handler's further output. */
    private void refuse() {
      isRefused = true;
      if (isClosed.compareAndSet(false, true)) {
        Metadata trailers = new Metadata();
        trailers.put(DAMAGED_REQUEST, YES);
        call.close(
            Status.UNAVAILABLE.withDescription("the request was damaged on its way"), trailers);
      }
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (checksum != null) {
        MessageChecksum.announce(headers);
      }
      if (!isRefused) {
        call.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(R message) {
      InputStream stream = method.streamResponse(message);
      if (!isRefused) {
        call.sendMessage(checksum == null ? stream : checksum.add(stream));
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!isClosed.compareAndSet(false, true) && isRefused) {
        return;
      }
      if (checksum == null || status.isOk()) {
        call.close(status, trailers);
        return;
      }
      Metadata told = new Metadata();
      told.merge(trailers);
      told.put(MessageChecksum.OF_STATUS, checksum.ofFailure(status, trailers));
      call.close(status, told);
    }

    @Override
    public void request(int messages) {
      call.request(messages);
    }

    @Override
    public boolean isReady() {
      return !isRefused && call.isReady();
    }

    @Override
    public boolean isCancelled() {
      return isRefused || call.isCancelled();
    }

    @Override
    public void setOnReadyThreshold(int bytes) {
      call.setOnReadyThreshold(bytes);
    }

    @Override
    public void setMessageCompression(boolean enabled) {
      call.setMessageCompression(enabled);
    }

    @Override
    public void setCompression(String compressor) {
      call.setCompression(compressor);
    }

    @Override
    public SecurityLevel getSecurityLevel() {
      return call.getSecurityLevel();
    }

    @Override
    public Attributes getAttributes() {
      return call.getAttributes();
    }

    @Override
    public @Nullable String getAuthority() {
      return call.getAuthority();
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method;
    }
  }
}
