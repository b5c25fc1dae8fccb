// SPDX-License-Identifier: Apache-2.0

import com.google.protobuf.ByteString;
import dev.almadia.client.AccessAdmin;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Reader;
import dev.almadia.client.SchemaClient;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ChangeAclsResponse;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * A program that uses what client 0.5.0 added. It is compiled with the released jar and runs with
 * today's classes, so nothing here may change.
 */
public final class ReleasedProgram implements Supplier<List<String>> {
  private interface TriFunction<A, B, C, R> {
    R apply(A first, B second, C third);
  }

  @Override
  public List<String> get() {
    try (AlmadiaClient client = AlmadiaClient.connect(ClientOptions.of("127.0.0.1:1"))) {
      Admin admin = client.admin();
      AccessAdmin access = client.access();
      SchemaClient schemas = client.schemas();
      // A method reference is linked where it stands, so it needs no broker.
      BiFunction<GiveUpBatchesRequest, Duration, GiveUpBatchesResponse> giveUp =
          admin::giveUpBatches;
      BiFunction<List<Acl>, List<Acl>, ChangeAclsResponse> changeAcls = access::changeAcls;
      BiFunction<String, List<DecodedData>, List<ByteString>> encode = schemas::encodeDecoded;
      TriFunction<String, List<Record>, String, List<DecodedRecord>> decode = schemas::decode;
      Function<DeleteSchemaRequest, DeleteSchemaResponse> preview = schemas::previewDelete;
      TriFunction<Reader, GetLatestRequest, LongConsumer, Optional<ReadRecord>> latest =
          Reader::latest;
      return List.of(
          List.of(giveUp, changeAcls, encode, decode, preview, latest).size() + " methods");
    }
  }
}
