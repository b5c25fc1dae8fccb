// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.TokenSource;
import dev.almadia.v1.Record;
import java.nio.file.Path;

/**
 * Logs in with an API key or a JWT over TLS, and writes a record.
 *
 * <p>usage: java -cp CLASS-PATH examples/java/Secure.java HOST:PORT[,...] TOPIC CA_FILE TOKEN_FILE
 */
public final class Secure {
  public static void main(String[] args) {
    ClientOptions options = ClientOptions.of(args[0]);
    // This line logs in. Both files are read again when they change.
    options = options.withCa(Path.of(args[2])).withToken(TokenSource.file(Path.of(args[3])));

    try (var client = AlmadiaClient.connect(options);
        var producer = client.producer(args[1], ProducerOptions.defaults())) {
      Record record = Record.newBuilder().setValue(ByteString.copyFromUtf8("java")).build();
      long offset = producer.send(record).join().offset();
      System.out.println("java: logged in with a token and wrote offset " + offset);
    }
  }
}
