// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.transport.core.Hop;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The caller and headers of a call. Immutable. A handler reads it before it returns, and passes it
 * on.
 *
 * @param hop whether the call may be forwarded
 * @param isChecksummed whether it came over the internal port with verified message checksums
 * @param requestedBy the caller's user agent and address, for display; empty outside of calls
 * @param clientBytesMax largest message that the client accepts; 0 if unspecified
 * @param topicId the intended topic, since names can be reused; 0 for the current topic of that
 *     name
 * @param connection the call's connection, or {@link #BROKERS}
 * @param caller the authenticated identity; for a forwarded call, that of the client
 * @param context the gRPC context; it ends with the call and cancels work started in it
 */
public record CallContext(
    Hop hop,
    boolean isChecksummed,
    String requestedBy,
    int clientBytesMax,
    long topicId,
    Object connection,
    Caller caller,
    Context context) {
  /** The connection of forwarded calls and of this broker's own calls. */
  public static final Object BROKERS = new Object();

  private static final Metadata.Key<String> ROUTING =
      Metadata.Key.of("almadia-routing", Metadata.ASCII_STRING_MARSHALLER);

  /** The header that sets {@link #clientBytesMax}. */
  public static final Metadata.Key<String> MESSAGE_BYTES_MAX =
      Metadata.Key.of("almadia-max-message-bytes", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<CallContext> KEY = Context.key("almadia-call");

  /** A client that wants to find the leader itself says so. */
  private static final String DIRECT = "direct";

  private static final int REQUESTED_BY_CHARS_MAX = 200;
  private static final int DIGITS_MAX = 9;
  private static final long NO_TOPIC = -1;

  /**
   * The context of the call whose handler runs on this thread. Outside of calls the caller is
   * anonymous, so a lost context gains no rights.
   */
  public static CallContext current() {
    Context context = Context.current();
    CallContext call = KEY.get(context);
    return call == null ? detached(Caller.ANONYMOUS, context) : call.in(context);
  }

  /** Work for a caller that belongs to no gRPC call. */
  public static CallContext detached(Caller caller, Context context) {
    return new CallContext(Hop.PROXY, false, "", 0, 0, BROKERS, caller, context);
  }

  /** A copy whose memory counts for a principal that another broker has named. It has no rights. */
  public CallContext countedFor(String principal) {
    Caller named = new Caller(Caller.Kind.ANONYMOUS, principal, List.of(), "", Caller.NEVER);
    return KEY.get(contextWith(named)).in(context);
  }

  /** A copy that is bound to this topic id. */
  public CallContext about(long wantedTopicId) {
    return new CallContext(
        hop,
        isChecksummed,
        requestedBy,
        clientBytesMax,
        wantedTopicId,
        connection,
        caller,
        context);
  }

  /** A copy that is refused instead of forwarded. */
  public CallContext direct() {
    return new CallContext(
        Hop.DIRECT,
        isChecksummed,
        requestedBy,
        clientBytesMax,
        topicId,
        connection,
        caller,
        context);
  }

  /** A copy whose work is cancelled with the given context. */
  public CallContext in(Context shorter) {
    return new CallContext(
        hop, isChecksummed, requestedBy, clientBytesMax, topicId, connection, caller, shorter);
  }

  /** Returns the context of a session, which forwards whatever its client asks for. */
  public CallContext ofSession() {
    return new CallContext(
        Hop.PROXY, false, requestedBy, clientBytesMax, 0, connection, caller, context);
  }

  /** The gRPC context in which the handlers of this call see its authenticated caller. */
  public Context contextWith(Caller known) {
    String shown =
        hop == Hop.FORWARDED || known.principal().isEmpty()
            ? requestedBy
            : shorten(SafeText.of(known.principal()) + ", " + requestedBy);
    return context.withValue(
        KEY,
        new CallContext(
            hop, isChecksummed, shown, clientBytesMax, topicId, connection, known, Context.ROOT));
  }

  /** This call as the audit log names it. */
  public AccessControl.Origin origin(MethodDescriptor<?, ?> method) {
    return new AccessControl.Origin(
        connection instanceof SocketAddress address ? address : null, method.getFullMethodName());
  }

  /** The call's deadline, null if it has none. */
  public @Nullable Deadline deadline() {
    return context.getDeadline();
  }

  /**
   * Attaches the context to each call. Only the internal port trusts forwarding headers, because a
   * client could set them too.
   */
  public static final class Interceptor implements ServerInterceptor {
    private final boolean isInternal;

    Interceptor(boolean isInternal) {
      this.isInternal = isInternal;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (!isInternal) {
        // Later readers of the headers must not trust them either.
        headers.discardAll(Forwarder.FORWARDED);
        headers.discardAll(Forwarder.REQUESTED_BY);
        headers.discardAll(Forwarder.TOPIC_ID);
        headers.discardAll(ForwardedCallers.HEADER);
      }
      SocketAddress address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      boolean isForwarded = headers.containsKey(Forwarder.FORWARDED);
      String topicId = isForwarded ? headers.get(Forwarder.TOPIC_ID) : null;
      String told = headers.get(Forwarder.REQUESTED_BY);
      CallContext said =
          new CallContext(
              isForwarded
                  ? Hop.FORWARDED
                  : DIRECT.equals(headers.get(ROUTING)) ? Hop.DIRECT : Hop.PROXY,
              isInternal && MessageChecksum.isAnnounced(headers),
              told == null ? describe(address, headers.get(USER_AGENT)) : told,
              bytesOf(headers.get(MESSAGE_BYTES_MAX)),
              topicId == null ? 0 : topicIdOf(topicId),
              isForwarded || address == null ? BROKERS : address,
              Caller.ANONYMOUS,
              Context.ROOT);
      return Contexts.interceptCall(Context.current().withValue(KEY, said), call, headers, next);
    }
  }

  /** Such as {@code almadia-cli (ann) from 10.0.0.7}; the library's own name is left out. */
  private static String describe(@Nullable SocketAddress address, @Nullable String agent) {
    int library = agent == null ? 0 : agent.indexOf(" grpc-");
    String name = agent == null ? "" : library > 0 ? agent.substring(0, library) : agent;
    String from =
        address instanceof InetSocketAddress inet && inet.getAddress() != null
            ? "from " + inet.getAddress().getHostAddress()
            : "";
    return shorten((name.replaceAll("\\p{Cntrl}", " ") + " " + from).strip());
  }

  private static String shorten(String text) {
    return text.substring(0, Math.min(text.length(), REQUESTED_BY_CHARS_MAX));
  }

  /**
   * A corrupted header yields an id that no topic has. Parsing must not fail: the message checksum
   * covers the headers and makes the sender retry.
   */
  private static long topicIdOf(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      return NO_TOPIC;
    }
  }

  private static int bytesOf(@Nullable String text) {
    boolean isNumber =
        text != null
            && !text.isEmpty()
            && text.length() <= DIGITS_MAX
            && text.chars().allMatch(c -> c >= '0' && c <= '9');
    return isNumber && text != null ? Integer.parseInt(text) : 0;
  }
}
