// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A shop writes a charge to its ledger for each order, and then counts the charges. It exits with 1
 * if an order was charged twice, or not at all.
 *
 * <p>usage: almadia chaos exec -- java -cp 'lib/*' examples/billing/Billing.java faulty|fixed
 */
public final class Billing {
  private static final int ORDERS = 100;
  private static final int OPEN_ORDERS_MAX = 25;
  private static final Duration ORDER_INTERVAL = Duration.ofMillis(200);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final Duration RETRY_TIME = Duration.ofMinutes(2);

  private final String ledger = "charges-" + UUID.randomUUID();
  private final AlmadiaClient client;

  private Billing(AlmadiaClient client) {
    this.client = client;
  }

  /** The bug: a call that fails may have stored the charge, and then the retry stores another. */
  private void chargeFaulty(Record charge) {
    var request = ProduceRequest.newBuilder().setTopic(ledger);
    request.getBatchBuilder().getRecordsBuilder().addRecords(charge);
    retrying(() -> client.produce(request.build()));
  }

  /** The fix: the idempotent producer numbers its records, so the broker recognizes a resend. */
  private void chargeFixed(Record charge) {
    retrying(
        () -> {
          try {
            return client.send(ledger, charge).join();
          } catch (CompletionException e) {
            // If the producer gives up, only a charge that was certainly not stored is sent anew.
            throw e.getCause() instanceof AlmadiaException cause && cause.outcome() == Outcome.NOT_APPLIED ? cause : e;
          }
        });
  }

  public static void main(String[] args) throws InterruptedException {
    if (args.length != 1 || !List.of("faulty", "fixed").contains(args[0])) {
      System.err.println("usage: Billing.java faulty|fixed");
      System.exit(2);
    }
    int exitCode;
    try (var client = AlmadiaClient.connect(System.getenv().getOrDefault("ALMADIA_SERVER", "127.0.0.1:9400"))) {
      var billing = new Billing(client);
      List<String> orders = takeOrders(args[0].equals("fixed") ? billing::chargeFixed : billing::chargeFaulty);
      exitCode = audit(orders, billing.readLedger()) ? 0 : 1;
    } catch (AlmadiaException | CompletionException e) {
      System.err.println("billing gave up: " + e.getMessage());
      exitCode = 3;
    }
    System.exit(exitCode);
  }

  /** Each order has its own thread, as a request in a web server has. A backlog holds up new ones. */
  private static List<String> takeOrders(Consumer<Record> charger) throws InterruptedException {
    var threads = Executors.newCachedThreadPool();
    List<String> orders = new ArrayList<>();
    List<CompletableFuture<Void>> requests = new ArrayList<>();
    for (int number = 1; number <= ORDERS; number++) {
      String order = "order-" + number;
      Record charge = Record.newBuilder().setValue(ByteString.copyFromUtf8(order)).build();
      orders.add(order);
      requests.add(CompletableFuture.runAsync(() -> charger.accept(charge), threads));
      if (number >= OPEN_ORDERS_MAX) {
        requests.get(number - OPEN_ORDERS_MAX).join();
      }
      Thread.sleep(ORDER_INTERVAL.toMillis());
    }
    threads.shutdown();
    requests.forEach(CompletableFuture::join);
    return orders;
  }

  /** The ledger was created at its first use, so it has one partition. */
  private List<String> readLedger() {
    List<String> charges = new ArrayList<>();
    var request = FetchRequest.newBuilder().setTopic(ledger);
    while (true) {
      request.getPositionBuilder().setOffset(charges.size());
      var fetched = retrying(() -> client.reader().fetch(request.build()));
      fetched.records().forEach(record -> charges.add(record.valueText()));
      if (fetched.nextOffset() >= fetched.highWatermark()) {
        return charges;
      }
    }
  }

  private static boolean audit(List<String> orders, List<String> charges) {
    long repeated = orders.stream().filter(order -> Collections.frequency(charges, order) > 1).count();
    long missing = orders.stream().filter(order -> !charges.contains(order)).count();
    System.out.printf(
        "%s orders, %s charges: %s charged more than once, %s not charged%n",
        orders.size(), charges.size(), repeated, missing);
    return repeated == 0 && missing == 0;
  }

  private static <T> T retrying(Supplier<T> call) {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return call.get();
      } catch (AlmadiaException e) {
        if (System.nanoTime() - startNanos > RETRY_TIME.toNanos()) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_PAUSE.toNanos());
      }
    }
  }
}
