// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.CacheSize;
import dev.almadia.broker.partition.produce.SchemaChecks;
import dev.almadia.broker.partition.read.SearchDecoders;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.v1.SchemaServiceGrpc;
import io.grpc.ServerServiceDefinition;

/** The parts of the schema registry on one broker. Any thread. */
public final class SchemaServices implements AutoCloseable {
  private final BrokerContext broker;
  private final SchemaLog log;
  private final ParsedSchemas cache;
  private final TopicTurns turns;
  private final RegistryCalls calls;

  public SchemaServices(BrokerContext broker, SchemaLog log, int readThreads) {
    this.broker = broker;
    this.log = log;
    this.cache = new ParsedSchemas(CacheSize.PARSED_SCHEMAS.bytes(broker.memory()));
    broker.memory().countCache(cache::heapBytes);
    // One thread of the pool stays free for reads.
    this.turns =
        new TopicTurns(
            Math.max(1, readThreads - 1), broker.memory().of(Bound.REQUESTS), broker::nanoTime);
    this.calls = new RegistryCalls(broker, log, cache, turns);
  }

  public SchemaLog log() {
    return log;
  }

  /** The checks of topics, for the produce paths. */
  public SchemaChecks newChecks() {
    return new TopicChecks(broker, log, cache, turns);
  }

  /** The decoders, for the read paths. */
  public SearchDecoders newDecoders() {
    return new TopicDecoders(broker, log, cache);
  }

  public ServerServiceDefinition forClients() {
    RecordCoding coding =
        new RecordCoding(broker, log, cache, new SubjectRights(broker.access()), turns);
    return ServerServiceDefinition.builder(SchemaServiceGrpc.getServiceDescriptor())
        .addMethod(SchemaServiceGrpc.getRegisterSchemaMethod(), Answers.unary(calls::register))
        .addMethod(SchemaServiceGrpc.getLookupSchemaMethod(), Answers.unary(calls::lookup))
        .addMethod(
            SchemaServiceGrpc.getCheckCompatibilityMethod(),
            Answers.unary(calls::checkCompatibility))
        .addMethod(SchemaServiceGrpc.getGetSchemaMethod(), Answers.unary(calls::get))
        .addMethod(SchemaServiceGrpc.getListSchemasMethod(), Answers.unary(calls::list))
        .addMethod(SchemaServiceGrpc.getDeleteSchemaMethod(), Answers.unary(calls::delete))
        .addMethod(
            SchemaServiceGrpc.getPreviewSchemaDeleteMethod(), Answers.unary(calls::previewDelete))
        .addMethod(SchemaServiceGrpc.getGetSubjectConfigMethod(), Answers.unary(calls::config))
        .addMethod(
            SchemaServiceGrpc.getUpdateSubjectConfigMethod(), Answers.unary(calls::updateConfig))
        .addMethod(SchemaServiceGrpc.getImportSchemasMethod(), Answers.unary(calls::importSchemas))
        .addMethod(SchemaServiceGrpc.getExportSchemasMethod(), Answers.unary(calls::export))
        .addMethod(SchemaServiceGrpc.getEncodeMethod(), Answers.unary(coding::encode))
        .addMethod(SchemaServiceGrpc.getDecodeMethod(), Answers.unary(coding::decode))
        .build();
  }

  @Override
  public void close() {
    log.close();
  }
}
