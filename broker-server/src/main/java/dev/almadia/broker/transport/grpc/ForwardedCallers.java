// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Caller;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.ForwardedCaller;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.QueueLaneServiceGrpc;
import dev.almadia.internal.v1.SchemaLogServiceGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.Base64;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes and reads the header that names the caller of a forwarded call. */
public final class ForwardedCallers {
  /** It counts only on the internal port, from a broker's certificate. */
  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("almadia-caller", Metadata.ASCII_STRING_MARSHALLER);

  /** The header's value for the own call of a broker that has no metadata. */
  public static final String SYSTEM = encode(Caller.SYSTEM, 0, false);

  private static final Set<String> CHECKED_BY_SENDER =
      Stream.of(
              BrokerServiceGrpc.getHandOverGroupsMethod(),
              CoordinatorServiceGrpc.getChangeGroupMethod(),
              CoordinatorServiceGrpc.getWatchMemberMethod(),
              CoordinatorServiceGrpc.getKafkaGroupMethod(),
              CoordinatorServiceGrpc.getReadGroupsMethod(),
              DecisionServiceGrpc.getDecideMethod(),
              KafkaDataServiceGrpc.getAppendKafkaMethod(),
              KafkaDataServiceGrpc.getFetchKafkaMethod(),
              KafkaDataServiceGrpc.getResolveKafkaMethod(),
              OpeningServiceGrpc.getDeleteInPartitionsMethod(),
              OpeningServiceGrpc.getOpenInPartitionsMethod(),
              OpeningServiceGrpc.getReadProducersMethod(),
              QueueLaneServiceGrpc.getCallLaneMethod(),
              SchemaLogServiceGrpc.getAppendSchemaLogMethod())
          .map(MethodDescriptor::getFullMethodName)
          .collect(Collectors.toUnmodifiableSet());

  /**
   * The header's content.
   *
   * @param caller without an expiry time: only the broker that took the call checks that
   * @param revision of the rights that the forwarding broker knows
   * @param isListedAdmin whether that broker's {@code admins} setting names the caller
   */
  public record Mark(Caller caller, long revision, boolean isListedAdmin) {}

  private ForwardedCallers() {}

  /**
   * Whether this internal RPC carries a client's request, which only its sender can check. Its
   * header names no caller, only the revision of the sender's rights.
   */
  public static boolean isCheckedBySender(MethodDescriptor<?, ?> method) {
    return CHECKED_BY_SENDER.contains(method.getFullMethodName());
  }

  public static String encode(Caller caller, long revision, boolean isListedAdmin) {
    return Base64.getEncoder()
        .encodeToString(
            ForwardedCaller.newBuilder()
                .setKind(caller.kind().name())
                .setPrincipal(caller.principal())
                .addAllGroupPrincipals(caller.groups())
                .setCredentialId(caller.credentialId())
                .setSubject(caller.subject())
                .setHost(caller.host())
                .setKafkaApi(caller.kafkaApi())
                .setAccessRevision(revision)
                .setListedAdmin(isListedAdmin)
                .build()
                .toByteArray());
  }

  /**
   * Null if the header is missing or corrupted. The message checksum makes the sender repeat a
   * corrupted call.
   */
  public static @Nullable Mark decode(Metadata headers) {
    String text = headers.get(HEADER);
    if (text == null) {
      return null;
    }
    try {
      ForwardedCaller sent = ForwardedCaller.parseFrom(Base64.getDecoder().decode(text));
      Caller caller =
          new Caller(
              Caller.Kind.valueOf(sent.getKind()),
              sent.getPrincipal(),
              sent.getGroupPrincipalsList(),
              sent.getCredentialId(),
              Caller.NEVER,
              sent.getSubject(),
              sent.getHost(),
              sent.getKafkaApi());
      return new Mark(caller, sent.getAccessRevision(), sent.getListedAdmin());
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      return null;
    }
  }
}
