// SPDX-License-Identifier: Apache-2.0
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Copies NAME-in to NAME-out exactly once. Arguments: BROKERS NAME NAMING STATE [CHECKPOINT]. */
public final class FlinkCopy {
  public static void main(String[] args) throws Exception {
    Configuration settings = new Configuration();
    settings.setString("execution.checkpointing.interval", "1s");
    settings.setString("execution.checkpointing.dir", "file://" + args[3]);
    settings.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    settings.setString("restart-strategy.type", "none");
    settings.setString("rest.bind-address", "127.0.0.1");
    settings.setString("jobmanager.bind-host", "127.0.0.1");
    settings.setString("taskmanager.bind-host", "127.0.0.1");
    if (args.length > 4) {
      settings.setString("execution.state-recovery.path", "file://" + args[4]);
    }
    var source =
        KafkaSource.<String>builder()
            .setBootstrapServers(args[0])
            .setTopics(args[1] + "-in")
            .setGroupId(args[1])
            .setValueOnlyDeserializer(new SimpleStringSchema());
    var sink =
        KafkaSink.<String>builder()
            .setBootstrapServers(args[0])
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(args[1])
            .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(args[2]))
            .setRecordSerializer(
                KafkaRecordSerializationSchema.builder()
                    .setTopic(args[1] + "-out")
                    .setValueSerializationSchema(new SimpleStringSchema())
                    .build());
    var job = StreamExecutionEnvironment.createLocalEnvironment(2, settings);
    job.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "in").sinkTo(sink.build());
    job.execute();
  }
}
