// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.Console;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs common commands, so that the launcher learns which classes belong in the class-data archive.
 * They call a server in this process that can only list topics, because a broker starts slowly.
 */
final class Training {
  private static final List<String> CALLS =
      List.of("topics list", "topics describe t", "consume t --until-end", "produce t");

  private Training() {}

  static void main(String[] args) throws IOException {
    Main.prepareProcess(args);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .addService(new OneTopic())
            .build()
            .start();
    // The user's profiles and credentials must stay out of these calls.
    Path empty = Files.createTempDirectory("almadia-training");
    try {
      Console process = Console.ofProcess();
      Map<String, String> environment = Map.of("XDG_CONFIG_HOME", empty.toString());
      Console console =
          new Console(
              InputStream.nullInputStream(),
              process.out(),
              process.err(),
              environment,
              false,
              false,
              false);
      int _ = Main.run(console, "--help");
      int _ = Main.run(console, "--version");
      for (String call : CALLS) {
        String line = call + " --timeout 5s --server 127.0.0.1:" + server.getPort();
        int _ = Main.run(console, line.split(" ", -1));
      }
    } finally {
      server.shutdownNow();
      Files.delete(empty);
    }
    System.exit(0);
  }

  private static final class OneTopic extends TopicServiceGrpc.TopicServiceImplBase {
    @Override
    public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> response) {
      response.onNext(
          ListTopicsResponse.newBuilder().addTopics(Topic.getDefaultInstance()).build());
      response.onCompleted();
    }
  }
}
