// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodeResponse;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.SchemaServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Encode and Decode of any size, against a server that answers at most 7,000 items. */
class SchemaClientTest {
  private static final int ANSWERED_MAX = 7_000;

  private final List<EncodeRequest> encodes = new CopyOnWriteArrayList<>();
  private final AtomicInteger failuresLeft = new AtomicInteger();
  private ScriptedServer server;
  private AlmadiaClient client;

  private final class Registry extends SchemaServiceGrpc.SchemaServiceImplBase {
    @Override
    public void encode(EncodeRequest request, StreamObserver<EncodeResponse> out) {
      encodes.add(request);
      int bad = request.getJsonList().indexOf("bad");
      if (failuresLeft.getAndDecrement() > 0) {
        out.onError(ScriptedServer.error(ErrorReason.ERROR_REASON_NO_LEADER, "later", Map.of()));
      } else if (bad >= 0) {
        out.onError(
            ScriptedServer.error(
                ErrorReason.ERROR_REASON_SCHEMA_MISMATCH, "bad", Map.of("record", "" + bad)));
      } else {
        EncodeResponse.Builder answer = EncodeResponse.newBuilder().setSubject("s").setVersion(3);
        request.getJsonList().stream()
            .limit(ANSWERED_MAX)
            .filter(json -> !json.equals("mute"))
            .forEach(json -> answer.addData(ByteString.copyFromUtf8(json)));
        out.onNext(answer.build());
        out.onCompleted();
      }
    }

    @Override
    public void decode(DecodeRequest request, StreamObserver<DecodeResponse> out) {
      if (request.getSerializedSize() > 2 << 20) {
        out.onError(
            ScriptedServer.error(ErrorReason.ERROR_REASON_BATCH_TOO_LARGE, "too large", Map.of()));
        return;
      }
      DecodeResponse.Builder answer = DecodeResponse.newBuilder();
      request.getRecordsList().stream()
          .limit(ANSWERED_MAX)
          .forEach(
              one -> answer.addRecordsBuilder().getValueBuilder().setJsonBytes(one.getValue()));
      out.onNext(answer.build());
      out.onCompleted();
    }
  }

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(new Registry());
    client =
        AlmadiaClient.connect(
            ClientOptions.to(List.of(server.address())).timeout(Hang.HANG).build());
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private static List<String> numbers(int count) {
    return new ArrayList<>(IntStream.range(0, count).mapToObj(String::valueOf).toList());
  }

  @Test
  void originsFollowTheirDocuments() {
    DecodedData first =
        DecodedData.newBuilder().setSchemaId(1).setJson("x".repeat(600_000)).build();
    List<DecodedData> values = List.of(first, first.toBuilder().setMessageName("B").build());
    assertThat(client.schemas().encodeDecoded("t", values)).hasSize(2);
    assertThat(encodes)
        .extracting(one -> one.getOrigins().getItems(0).getMessageName())
        .containsExactly("", "B");
  }

  @Test
  void encodesTheRestWithTheVersionOfTheFirstAnswer() {
    failuresLeft.set(1);
    List<String> documents = numbers(12_000);
    assertThat(client.schemas().encode("t", documents).stream().map(ByteString::toStringUtf8))
        .isEqualTo(documents);
    assertThat(encodes)
        .extracting(one ->
            one.getTopic() + " " + one.getSubject() + one.getVersion() + " " + one.getJsonCount())
        .containsExactly("t 0 10000", "t 0 10000", "t 3 5000");
  }

  @Test
  void aMismatchNamesItsPositionInTheWholeList() {
    String large = "x".repeat(600_000);
    assertThatThrownBy(() -> client.schemas().encode("t", List.of(large, large, "bad")))
        .isInstanceOfSatisfying(
            AlmadiaException.class, e -> assertThat(e.metadata()).containsEntry("record", "2"));
    assertThat(encodes).extracting(EncodeRequest::getJsonCount).containsExactly(1, 2);
  }

  @Test
  void anAnswerWithoutResultsIsAnError() {
    assertThatThrownBy(() -> client.schemas().encode("t", List.of("mute")))
        .hasMessageContaining("0 results for 1");
  }

  @Test
  void aRecordThatFitsIntoNoRequestFailsAlone() {
    List<String> values = numbers(12_000);
    values.add(1, "x".repeat(3 << 20));
    List<DecodedRecord> decoded =
        client
            .schemas()
            .decode("t", values.stream().map(value -> KeyValues.record(null, value)).toList());
    values.set(1, "too large");
    assertThat(decoded.stream().map(one -> one.getValue().getJson() + one.getValue().getError()))
        .isEqualTo(values);
  }
}
