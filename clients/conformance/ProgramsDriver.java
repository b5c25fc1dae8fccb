// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Job;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A member of a random program, as trial.py describes it, with the Java client. An instance is the life of one client. */
public final class ProgramsDriver {
  private static final int CONCURRENCY = 4;
  private static final int ROWS_MAX = 25;
  private static final int WORK_MS = 3;
  private static final int STORE_MS = 50;
  private static final int SLOW_MS = 2_000;
  private static final int FILLERS = 8;
  private static final Duration POLL = Duration.ofMillis(200);
  private static final List<String> EXITS = List.of("break", "close", "drop");
  private static final CompletableFuture<Void> STOPPED = new CompletableFuture<>();
  private static final Queue<Runnable> RESUMPTIONS = new ConcurrentLinkedQueue<>();
  private static final Set<String> REFUSED = ConcurrentHashMap.newKeySet();

  private final String topic;
  private final String reads;
  private final String commits;
  private final String sends;
  private final AlmadiaClient client =
      AlmadiaClient.connect(ClientOptions.to(System.getenv("ALMADIA_SERVER")).timeout(Duration.ofSeconds(60)).build());
  private final Producer producer;
  private final CompletableFuture<Void> closing = new CompletableFuture<>();

  /** What the step `raise` throws. */
  private static final class Failure extends RuntimeException {}

  private ProgramsDriver(String[] args) {
    topic = args[0];
    reads = args[1];
    commits = args[2];
    sends = args[3];
    producer = client.producer(topic + ".out", ProducerOptions.defaults().withLinger(Duration.ofMillis(300)));
  }

  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
      thrown.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    inBackground(ProgramsDriver::listen);
    while (!STOPPED.isDone()) {
      new ProgramsDriver(args).run();
    }
  }

  private static void inBackground(Runnable work) {
    Thread thread = new Thread(work);
    thread.setDaemon(true);
    thread.start();
  }

  private static void listen() {
    try {
      while (System.in.read() >= 0) {
        for (Runnable resume = RESUMPTIONS.poll(); resume != null; resume = RESUMPTIONS.poll()) {
          resume.run();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    STOPPED.complete(null);
  }

  /** A real program allocates enough for that to happen. */
  private static void collectGarbage() {
    while (true) {
      sleep(1_000);
      System.gc();
    }
  }

  private static void sleep(long ms) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  /** Catches the errors that the steps provoke, and returns whether there was none. */
  private static boolean goingOn(Runnable work) {
    try {
      work.run();
      return true;
    } catch (Failure | AlmadiaException | CompletionException thrown) {
      Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
      if (cause instanceof Failure || cause instanceof AlmadiaException error && Set.of("KEY_REQUIRED", "COMMIT_STALE").contains(error.reason())) {
        return false;
      }
      throw thrown;
    }
  }

  private static String stepOf(int partition, long offset, String value) {
    if (List.of("ok", "skipped", "store").contains(value)) {
      return value;
    }
    try {
      Files.writeString(Path.of(partition + ":" + offset), "" + ProcessHandle.current().pid(), StandardOpenOption.CREATE_NEW);
    } catch (FileAlreadyExistsException e) {
      return "ok";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    switch (value) {
      case "refuse" -> REFUSED.add(partition + ":" + offset);
      case "drop" -> inBackground(ProgramsDriver::collectGarbage);
      case "raise" -> throw new Failure();
      default -> {}
    }
    return value;
  }

  private static String keyOf(int partition, long offset) {
    return REFUSED.remove(partition + ":" + offset) ? null : partition + ":" + offset;
  }

  private void run() {
    while (!STOPPED.isDone() && !closing.isDone()) {
      goingOn(reads.equals("worker") ? this::work : new Reading()::consume);
    }
    goingOn(client::close);
  }

  /** Waits while handlers work. Only a stop closes their consumer or worker by itself. */
  private void supervise(CompletableFuture<Void> ended, Runnable close) {
    CompletableFuture.anyOf(STOPPED, closing, ended).exceptionally(thrown -> null).join();
    if (ended.isDone()) {
      throw new IllegalStateException("the handlers have ended by themselves", ended.handle((none, thrown) -> thrown).join());
    }
    if (!closing.isDone()) {
      close.run();
    }
  }

  private void work() {
    var options = WorkerOptions.of(topic, topic).withThreads(CONCURRENCY).withCloseTimeout(Duration.ofMillis(200));
    var worker = client.worker(options, this::handle);
    supervise(worker.ended(), worker::close);
  }

  private void handle(Job job) {
    String step = stepOf(job.partition(), job.offset(), job.valueText());
    if (step.equals("close")) {
      closing.complete(null);
    }
    for (int ms = 0; ms < (step.equals("slow") ? SLOW_MS : WORK_MS); ms += WORK_MS) {
      if (job.isCancelled()) {
        return;
      }
      sleep(WORK_MS);
    }
    send(keyOf(job.partition(), job.offset()), "done");
  }

  private void send(String key, String value) {
    var stored = sends.equals("buffered") ? producer.send(key, value) : client.send(topic + ".out", key, value);
    if (sends.equals("waited")) {
      stored.join();
    }
  }

  /** The life of one consumer. */
  private final class Reading {
    private final CompletableFuture<GroupConsumer> opened = new CompletableFuture<>();
    private final LinkedBlockingDeque<ConsumedRecord> rows = new LinkedBlockingDeque<>();
    private String lastStep = "";

    void consume() {
      // A handover that waits for its timeout fails the program.
      var options = ConsumerOptions.of(topic, topic).withResumeWindow(Duration.ofSeconds(1)).withRevokeTimeout(Duration.ofSeconds(600));
      options = commits.equals("auto") ? options : options.withManualCommits();
      options = commits.equals("callback") ? options.withOnRevoke(partition -> goingOn(() -> store(List.of()))) : options;
      if (reads.equals("handler")) {
        opened.complete(client.consumer(options.withThreads(CONCURRENCY), this::handle));
        supervise(opened.join().ended(), opened.join()::close);
        return;
      }
      opened.complete(client.consumer(options.withPollRecords(reads.equals("loop") ? 1 : 100)));
      while (!STOPPED.isDone() && !EXITS.contains(lastStep)) {
        goingOn(this::poll);
      }
      if (!lastStep.equals("drop") && !closing.isDone()) {
        opened.join().close();
      }
    }

    private void poll() {
      for (ConsumedRecord record : opened.join().poll(POLL)) {
        if (!goingOn(() -> lastStep = handle(record))) {
          seek(record, 0);
          return;
        }
        if (EXITS.contains(lastStep) || List.of("seek", "rewind", "skip").contains(lastStep)) {
          return;
        }
      }
    }

    private String handle(ConsumedRecord record) {
      String step = stepOf(record.partition(), record.offset(), record.valueText());
      sleep(step.equals("slow") ? SLOW_MS : WORK_MS);
      if (step.equals("seek") || step.equals("rewind")) {
        seek(record, step.equals("rewind") ? -5 : 0);
      } else if (step.equals("crash")) {
        goingOn(() -> commitBehindFillers(record));
        Runtime.getRuntime().halt(137);
      } else if (reads.equals("handler") || !EXITS.contains(step)) {
        finish(record, step);
      }
      switch (step) {
        case "skip" -> seek(record, 4);
        case "pause" -> pause(opened.join());
        case "close" -> closing.complete(null);
        default -> {}
      }
      return step;
    }

    private void seek(ConsumedRecord record, int distance) {
      TopicPartition source = TopicPartition.newBuilder().setTopic(topic).setPartition(record.partition()).build();
      opened.join().seek(source, Position.newBuilder().setOffset(record.offset() + distance).build());
    }

    private static void pause(GroupConsumer consumer) {
      List<TopicPartition> partitions = consumer.assignment();
      consumer.pause(partitions);
      RESUMPTIONS.add(() -> consumer.resume(partitions));
    }

    private void commitBehindFillers(ConsumedRecord record) {
      for (int count = 0; count < FILLERS; count++) {
        send("filler", "x".repeat(500_000));
      }
      finish(record, "commit");
    }

    private void finish(ConsumedRecord record, String step) {
      if (commits.equals("auto")) {
        send(keyOf(record.partition(), record.offset()), "done");
        if (step.equals("commit") && reads.equals("batches")) {
          opened.join().commit(List.of(record));
        } else if (step.equals("commit")) {
          opened.join().commit();
        }
      } else if (step.equals("commit") || step.equals("store") || rows.size() >= ROWS_MAX) {
        store(List.of(record));
      } else {
        rows.add(record);
      }
    }

    /** Other handlers collect further rows meanwhile. */
    private synchronized void store(List<ConsumedRecord> own) {
      List<ConsumedRecord> taken = new ArrayList<>();
      int collected = rows.drainTo(taken);
      taken.addAll(own);
      sleep(STORE_MS);
      try {
        taken.forEach(row -> send(keyOf(row.partition(), row.offset()), "done"));
      } catch (CompletionException e) {
        rows.addAll(taken.subList(0, collected));
        throw e;
      }
      opened.join().commit(taken);
    }
  }
}
