// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.CompositeCallCredentials;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses brokers that are older than this client, because they would ignore fields that they do
 * not know. One for each client. Thread-safe.
 *
 * <p>Until one broker has passed, a call waits for its broker's answer to GetServerInfo. It waits
 * in its call credentials. gRPC asks for those once it has a connection, and meanwhile holds the
 * call back without a thread and watches its deadline. Calls of ClusterService and GetSecurity
 * never wait, because an operator needs them during an upgrade.
 *
 * <p>Only a pass is remembered, so a refused client works once the brokers are upgraded.
 */
final class VersionCheck {
  /** The release of this client. */
  private static final int MAJOR = 0;

  private static final int MINOR = 7;
  private static final Pattern VERSION = Pattern.compile("([0-9]{1,9})\\.([0-9]{1,9})(?![0-9])");

  /** Ends a lookup that gets no answer. The calls that wait for it keep their own deadlines. */
  private static final long LOOKUP_SECONDS = 30;

  /** The last lookup at each address. A silent broker must not delay the calls to another. */
  private final Map<HostAndPort, CompletableFuture<Void>> lookups = new ConcurrentHashMap<>();

  // Written on a gRPC thread, read by every call.
  private volatile boolean hasPassed;

  /** Checks the calls to this address. It must run after the interceptor that adds the token. */
  ClientInterceptor interceptor(HostAndPort address) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        if (hasPassed || isForUpgrades(method)) {
          return next.newCall(method, options);
        }
        CallCredentials token = options.getCredentials();
        CallCredentials gate = new Gate(address, next, token);
        CallCredentials both = token == null ? gate : new CompositeCallCredentials(gate, token);
        return withRefusal(next.newCall(method, options.withCallCredentials(both)));
      }
    };
  }

  private static boolean isForUpgrades(MethodDescriptor<?, ?> method) {
    return ClusterServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
        || method
            .getFullMethodName()
            .equals(AccessServiceGrpc.getGetSecurityMethod().getFullMethodName());
  }

  /**
   * Credentials may fail only with some codes, and without trailers. This carries the real error.
   */
  private static final class Refusal extends Exception {
    private Refusal(Throwable error) {
      super(null, error, false, false);
    }
  }

  private static <Q, R> ClientCall<Q, R> withRefusal(ClientCall<Q, R> call) {
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                if (!(status.getCause() instanceof Refusal refusal)) {
                  super.onClose(status, trailers);
                  return;
                }
                Metadata told = Status.trailersFromThrowable(refusal);
                if (told != null) {
                  trailers.merge(told);
                }
                super.onClose(Status.fromThrowable(refusal), trailers);
              }
            },
            headers);
      }
    };
  }

  /** Holds one call back until its broker has passed. */
  private final class Gate extends CallCredentials {
    private final HostAndPort address;
    private final Channel channel;
    private final @Nullable CallCredentials token;

    Gate(HostAndPort address, Channel channel, @Nullable CallCredentials token) {
      this.address = address;
      this.channel = channel;
      this.token = token;
    }

    @Override
    public void applyRequestMetadata(
        RequestInfo request, Executor executor, MetadataApplier applier) {
      CompletableFuture<Void> lookup =
          lookups.compute(
              address, (key, last) -> last == null || last.isDone() ? begin(executor) : last);
      var unused =
          lookup.whenComplete((passed, error) -> {
            if (error == null) {
              applier.apply(new Metadata());
            } else {
              applier.fail(Status.UNAVAILABLE.withCause(new Refusal(error)));
            }
          });
    }

    private CompletableFuture<Void> begin(Executor executor) {
      if (hasPassed) {
        return CompletableFuture.completedFuture(null);
      }
      Lookup lookup = new Lookup(address);
      CallOptions options =
          CallOptions.DEFAULT
              .withCallCredentials(token)
              .withDeadlineAfter(LOOKUP_SECONDS, TimeUnit.SECONDS);
      // Other calls share the lookup, so it must not end with the gRPC context of this one.
      executor.execute(
          Context.ROOT.wrap(() ->
              ClientCalls.asyncUnaryCall(
                  channel.newCall(ClusterServiceGrpc.getGetServerInfoMethod(), options),
                  GetServerInfoRequest.getDefaultInstance(),
                  lookup)));
      return lookup.verdict;
    }
  }

  /** Judges the answer of one broker. */
  private final class Lookup implements StreamObserver<GetServerInfoResponse> {
    private final CompletableFuture<Void> verdict = new CompletableFuture<>();
    private final HostAndPort address;
    private String version = "";

    Lookup(HostAndPort address) {
      this.address = address;
    }

    @Override
    public void onNext(GetServerInfoResponse info) {
      version = info.getVersion();
    }

    @Override
    public void onCompleted() {
      if (isTooOld(version)) {
        verdict.completeExceptionally(tooOld(address, version));
      } else {
        pass();
      }
    }

    /** Any other failure leaves the version open, so the waiting calls fail with it, unsent. */
    @Override
    public void onError(Throwable error) {
      Status.Code code = Status.fromThrowable(error).getCode();
      if (code == Status.Code.PERMISSION_DENIED || code == Status.Code.UNIMPLEMENTED) {
        pass();
      } else {
        verdict.completeExceptionally(error);
      }
    }

    private void pass() {
      hasPassed = true;
      verdict.complete(null);
    }
  }

  /** False if the text is no version. */
  private static boolean isTooOld(String version) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.lookingAt()) {
      return false;
    }
    int major = Integer.parseInt(parts.group(1));
    return major == MAJOR ? Integer.parseInt(parts.group(2)) < MINOR : major < MAJOR;
  }

  private static RuntimeException tooOld(HostAndPort address, String version) {
    ErrorReason reason = ErrorReason.ERROR_REASON_VERSION_TOO_OLD;
    String needed = MAJOR + "." + MINOR + ".0";
    ErrorInfo info =
        ErrorInfo.newBuilder()
            .setDomain(AlmadiaException.DOMAIN)
            .setReason(Reasons.name(reason))
            .putMetadata("version", version)
            .putMetadata("needs_version", needed)
            .build();
    return StatusProto.toStatusRuntimeException(
        com.google.rpc.Status.newBuilder()
            .setCode(Reasons.info(reason).getGrpcCode())
            .setMessage(
                "Broker %s runs version %s, and this client needs %s or later; upgrade the brokers first"
                    .formatted(address, version, needed))
            .addDetails(Any.pack(info))
            .build());
  }
}
