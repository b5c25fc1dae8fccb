// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.v1.Position;
import java.util.List;

/** Almadia's consumer in {@link Groups}. Its arguments are followed by the servers. */
record GrpcMember(AlmadiaClient client, GroupConsumer consumer) implements Groups.Member {
  public static void main(String[] args) throws Exception {
    Position.Builder latest = Position.newBuilder();
    latest.setLatest(latest.getLatest());
    Groups.run(
        args,
        group -> {
          AlmadiaClient client = AlmadiaClient.connect(args[4]);
          var options = ConsumerOptions.of(group, args[0]).withInitialPosition(latest.build());
          return new GrpcMember(client, client.consumer(options));
        });
  }

  @Override
  public void join() {
    while (consumer.assignment().isEmpty()) {
      poll();
    }
  }

  @Override
  public List<byte[]> poll() {
    return consumer.poll(Groups.POLL).stream().map(ConsumedRecord::valueBytes).toList();
  }

  @Override
  public void close() {
    consumer.close();
    client.close();
  }
}
