// SPDX-License-Identifier: Apache-2.0
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.Errors;

/** PORT COUNT: aborts so many transactions in the topic "many", each under a new id. After every hundredth, it commits one. */
public final class Many {
  private static final int THREADS = 64;

  public static void main(String[] args) throws Exception {
    var next = new AtomicInteger();
    List<Callable<Void>> threads = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      threads.add(
          () -> {
            Wire wire = new Wire(Integer.parseInt(args[0]));
            wire.findCoordinator(1);
            for (int number; (number = next.getAndIncrement()) < Integer.parseInt(args[1]); ) {
              transact(wire, number, false);
              if (number % 100 == 0) {
                transact(wire, number, true);
              }
            }
            return null;
          });
    }
    var pool = Executors.newCachedThreadPool();
    var results = pool.invokeAll(threads);
    pool.shutdown();
    for (var result : results) {
      result.get();
    }
  }

  private static void transact(Wire wire, int number, boolean commits) {
    String name = "many-" + number;
    Wire.Pair pair = wire.init(name, 60_000);
    Errors.forCode(wire.produce(12, "many", name, pair, 0, commits ? "" + number : "aborted").errorCode()).maybeThrow();
    Errors.forCode(wire.end(5, name, pair, commits).errorCode()).maybeThrow();
  }
}
