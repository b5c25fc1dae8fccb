// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes some batches as two occurrences of the field, which protobuf parsers merge. Generated
 * stubs never do this, but custom encoders may.
 */
public final class PiecesWriter implements ClientInterceptor {
  private static final double SHARE = 0.1;

  private final SimRandom random;

  public PiecesWriter(SimRandom random) {
    this.random = random;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    boolean brings = method.getFullMethodName().startsWith("almadia.v1.ProducerService/Produce");
    return next.newCall(
        brings
            ? method.toBuilder()
                .setRequestMarshaller(inPieces(method.getRequestMarshaller()))
                .build()
            : method,
        options);
  }

  private <Q> Marshaller<Q> inPieces(Marshaller<Q> whole) {
    return new Marshaller<>() {
      @Override
      public InputStream stream(Q message) {
        byte[] pieces = random.chance(SHARE) ? pieces(message) : null;
        return pieces == null ? whole.stream(message) : new ByteArrayInputStream(pieces);
      }

      @Override
      public Q parse(InputStream stream) {
        return whole.parse(stream);
      }
    };
  }

  private byte @Nullable [] pieces(Object message) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      if (message instanceof ProduceRequest request) {
        RecordBatch[] halves = halves(request.getBatch());
        request.toBuilder().setBatch(halves[0]).build().writeTo(out);
        ProduceRequest.newBuilder().setBatch(halves[1]).build().writeTo(out);
      } else if (message instanceof ProduceStreamRequest request && request.hasBatch()) {
        RecordBatch[] halves = halves(request.getBatch().getBatch());
        ProduceStreamBatch first = request.getBatch().toBuilder().setBatch(halves[0]).build();
        ProduceStreamBatch second = ProduceStreamBatch.newBuilder().setBatch(halves[1]).build();
        ProduceStreamRequest.newBuilder().setBatch(first).build().writeTo(out);
        ProduceStreamRequest.newBuilder().setBatch(second).build().writeTo(out);
      } else {
        return null;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  private RecordBatch[] halves(RecordBatch batch) {
    // Without the number of records nothing tells that some are missing.
    RecordBatch.Builder first = batch.toBuilder().clearRecordCount();
    RecordBatch.Builder second = RecordBatch.newBuilder();
    if (batch.hasCompressed()) {
      first.setCompressed(batch.getCompressed().toBuilder().clearData());
      second.setCompressed(CompressedRecords.newBuilder().setData(batch.getCompressed().getData()));
    } else {
      int count = batch.getRecords().getRecordsCount();
      int cut = random.below(count + 1);
      first.setRecords(
          RecordSet.newBuilder()
              .addAllRecords(batch.getRecords().getRecordsList().subList(0, cut)));
      second.setRecords(
          RecordSet.newBuilder()
              .addAllRecords(batch.getRecords().getRecordsList().subList(cut, count)));
    }
    return new RecordBatch[] {first.build(), second.build()};
  }
}
