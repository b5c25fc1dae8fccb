// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.codec.text.Documents;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads an input on a thread of its own. The caller takes all that has come, so a complete record
 * never waits for the rest of a later one.
 */
final class InputThread implements AutoCloseable {
  private static final int ITEMS_MAX = 5_000;
  private static final int BYTES_MAX = 1 << 20;

  private final RecordInput source;
  private final Set<String> fields;
  private List<Read> waiting = new ArrayList<>();
  private long waitingBytes;
  private boolean isAtEnd;
  private boolean isClosed;
  private @Nullable Throwable failure;

  /**
   * A record of the input.
   *
   * @param documents its fields, key or value, that are JSON to encode, with their origins
   */
  record Read(RecordInput.Item item, Map<String, DocumentOrigin> documents) {}

  private InputThread(RecordInput source, Set<String> fields) {
    this.source = source;
    this.fields = fields;
  }

  /** The fields are those of key and value that the user wants encoded. */
  static InputThread start(RecordInput source, Set<String> fields) {
    InputThread ahead = new InputThread(source, fields);
    // A read of standard input cannot be interrupted.
    Thread thread = new Thread(ahead::readAll, "almadia-input");
    thread.setDaemon(true);
    thread.start();
    return ahead;
  }

  private void readAll() {
    try {
      RecordInput.Item item = source.next();
      while (item != null && maybeAdd(new Read(item, documentsOf(item.record())))) {
        item = source.next();
      }
      end(null);
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      end(e);
    }
  }

  private Map<String, DocumentOrigin> documentsOf(Record record) {
    Map<String, DocumentOrigin> documents = new HashMap<>();
    fields.forEach(field -> documents.put(field, Documents.NEW));
    RecordInput parser = source instanceof LaterLines later ? later.source() : source;
    if (parser instanceof JsonRecords json) {
      // A record without a key may still get that of the command line.
      documents.keySet().removeIf(field -> field.equals("value") || record.hasKey());
      documents.putAll(json.documentsRead());
    }
    return documents;
  }

  private synchronized boolean maybeAdd(Read read) throws InterruptedException {
    while (!isClosed && (waiting.size() >= ITEMS_MAX || waitingBytes >= BYTES_MAX)) {
      wait();
    }
    waiting.add(read);
    waitingBytes += read.item().record().getSerializedSize();
    waitingBytes +=
        read.documents().values().stream().mapToLong(DocumentOrigin::getSerializedSize).sum();
    notifyAll();
    return !isClosed;
  }

  private synchronized void end(@Nullable Throwable thrown) {
    isAtEnd = true;
    failure = thrown;
    notifyAll();
  }

  /** Waits for at least one record. The list is empty at the end, and a failure comes last. */
  synchronized List<Read> take() throws IOException {
    try {
      while (waiting.isEmpty() && !isAtEnd) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
    if (waiting.isEmpty() && failure != null) {
      if (failure instanceof RuntimeException unchecked) {
        throw unchecked;
      }
      throw failure instanceof IOException known ? known : new IOException(failure);
    }
    List<Read> taken = waiting;
    waiting = new ArrayList<>();
    waitingBytes = 0;
    notifyAll();
    return taken;
  }

  /** Those of the input, once its thread has ended. */
  synchronized List<String> remarks() {
    return isAtEnd ? source.remarks() : List.of();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
