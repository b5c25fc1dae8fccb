// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import com.google.protobuf.ByteString;
import dev.almadia.client.Job;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** One run of the command of {@code queues work}. One thread. */
final class JobProcess {
  private static final String PREFIX = "ALMADIA_JOB_";

  /** Linux starts no program with a variable above 128 KiB. One record would end every worker. */
  private static final int VARIABLE_BYTES_MAX = 64 << 10;

  /** The time between SIGTERM and SIGKILL. */
  private static final long KILL_SECONDS = 2;

  private final Process process;
  private final ErrorTail errors;

  /** Starts the command, which writes to this process's standard output and error. */
  JobProcess(List<String> command, String group, Job job, DecodedData decoded) throws IOException {
    ByteString input =
        decoded.getJson().isEmpty() ? job.record().getValue() : decoded.getJsonBytes();
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.INHERIT);
    builder.environment().keySet().removeIf(name -> name.startsWith(PREFIX));
    variables(group, job, decoded)
        .forEach((name, value) -> builder.environment().put(PREFIX + name, value));
    process = builder.start();
    errors = new ErrorTail(process.getErrorStream());
    // A write to a full pipe cannot be interrupted.
    Thread feeder = new Thread(() -> feed(input), "almadia-job-input");
    feeder.setDaemon(true);
    feeder.start();
  }

  private static Map<String, String> variables(String group, Job job, DecodedData decoded) {
    Record record = job.record();
    Map<String, String> variables = new TreeMap<>();
    variables.put("GROUP", group);
    variables.put("TOPIC", job.topic());
    variables.put("PARTITION", String.valueOf(job.partition()));
    variables.put("OFFSET", String.valueOf(job.offset()));
    variables.put("TIMESTAMP", Instant.ofEpochMilli(job.timestampMs()).toString());
    variables.put("DELIVERY", String.valueOf(job.deliveryCount()));
    variables.put("HEADERS", RecordWriter.forTerminal().headers(record));
    if (record.hasKey()) {
      putBytes(variables, "KEY", record.getKey());
    }
    if (!record.getRecordId().isEmpty()) {
      putBytes(variables, "RECORD_ID", record.getRecordId());
    }
    if (!decoded.getMessageName().isEmpty()) {
      variables.put("MESSAGE_NAME", decoded.getMessageName());
    }
    if (job.isLastDelivery()) {
      variables.put("LAST_DELIVERY", "1");
    }
    if (!record.hasValue()) {
      variables.put("NO_VALUE", "1");
    }
    List<String> omitted =
        variables.entrySet().stream()
            .filter(
                one -> one.getValue().getBytes(StandardCharsets.UTF_8).length > VARIABLE_BYTES_MAX)
            .map(Map.Entry::getKey)
            .toList();
    if (!omitted.isEmpty()) {
      omitted.forEach(variables::remove);
      variables.put("OMITTED", String.join(" ", omitted));
    }
    return variables;
  }

  private static void putBytes(Map<String, String> variables, String name, ByteString bytes) {
    RecordJson.utf8(bytes)
        .filter(text -> text.indexOf(0) < 0)
        .ifPresentOrElse(
            text -> variables.put(name, text),
            () ->
                variables.put(
                    name + "_BASE64", Base64.getEncoder().encodeToString(bytes.toByteArray())));
  }

  private void feed(ByteString value) {
    try (OutputStream input = process.getOutputStream()) {
      value.writeTo(input);
    } catch (IOException e) {
      // The command need not read its input. Its exit code decides.
    }
  }

  int awaitExitCode() throws InterruptedException {
    int exitCode = process.waitFor();
    errors.awaitEnd();
    return exitCode;
  }

  /** The end of what the command wrote to standard error. */
  String lastErrors() {
    return errors.text();
  }

  /** Ends the command and the processes that it has started. */
  void kill() throws InterruptedException {
    List<ProcessHandle> all =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroy);
    try {
      boolean _ = process.waitFor(KILL_SECONDS, TimeUnit.SECONDS);
    } finally {
      Stream.concat(all.stream(), process.descendants()).forEach(ProcessHandle::destroyForcibly);
    }
  }
}
