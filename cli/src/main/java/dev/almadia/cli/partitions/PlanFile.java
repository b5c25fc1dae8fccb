// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.text.Json;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.ReplicaMove;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads a JSON plan of replica moves. It accepts the output of {@code --dry-run -o json}, the bare
 * {@code plan} list, or a MoveReplicas request with a {@code moves} list.
 */
final class PlanFile {
  private static final int BYTES_MAX = 64 << 20;

  private PlanFile() {}

  /**
   * Reads the moves, and prints warnings to the console.
   *
   * @param file path; {@code -} for standard input
   * @throws CliException with one line that says what is wrong where
   */
  static List<ReplicaMove> read(Console console, String file, boolean isDryRun) {
    JsonElement root = parse(file, text(console, file));
    JsonArray array = listIn(file, root);
    if (root.isJsonObject()) {
      checkRequestFields(console, file, root.getAsJsonObject(), isDryRun);
    }
    List<ReplicaMove> moves = new ArrayList<>();
    Set<PartitionName> seen = new HashSet<>();
    for (JsonElement element : array) {
      ReplicaMove move = move(file, moves.size() + 1, element);
      if (!seen.add(new PartitionName(move.getTopic(), move.getPartition()))) {
        throw wrong(file, "names " + move.getTopic() + "/" + move.getPartition() + " twice");
      }
      moves.add(move);
    }
    if (moves.isEmpty()) {
      throw wrong(file, "has no moves");
    }
    // Protobuf's JSON omits a partition 0, but a person may have meant the whole topic.
    for (int i = 0; i < moves.size(); i++) {
      if (!array.get(i).getAsJsonObject().has("partition")) {
        console.say("almadia: warning: move " + (i + 1) + " names no partition, which means 0");
      }
    }
    return moves;
  }

  private static String text(Console console, String file) {
    try {
      if (file.equals("-")) {
        return decode(file, console.in());
      }
      try (InputStream in = Files.newInputStream(Path.of(file))) {
        return decode(file, in);
      }
    } catch (BadInputException e) {
      throw wrong(file, "cannot be read in line " + e.lineNumber() + ": " + e.problem());
    } catch (NoSuchFileException | InvalidPathException e) {
      throw new CliException(ExitCode.FAILED, "there is no file '" + file + "'");
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "'" + file + "' cannot be read: " + Errors.oneLine(e.toString()));
    }
  }

  private static String decode(String file, InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(BYTES_MAX + 1);
    if (bytes.length > BYTES_MAX) {
      throw wrong(file, "is larger than 64 MiB");
    }
    return TextReader.all(bytes);
  }

  private static JsonElement parse(String file, String text) {
    if (text.isBlank()) {
      throw wrong(file, "is empty");
    }
    if (text.stripLeading().startsWith("```")) {
      throw wrong(file, "is in a Markdown code fence; delete the lines with ```");
    }
    try (JsonReader reader = new UniqueKeyReader(file, text)) {
      JsonElement root = JsonParser.parseReader(reader);
      if (reader.peek() != JsonToken.END_DOCUMENT) {
        throw wrong(file, "has text after its end");
      }
      return root;
    } catch (JsonParseException | IOException e) {
      throw wrong(file, "is not JSON: " + problem(e));
    }
  }

  /**
   * Only the moves of a MoveReplicas request are used, so its other fields must not go unnoticed.
   */
  private static void checkRequestFields(
      Console console, String file, JsonObject request, boolean isDryRun) {
    for (String name : request.keySet()) {
      if (name.matches("validate(O|_o)nly")
          && !isDryRun
          && request.get(name).toString().contains("true")) {
        throw wrong(file, "sets " + name + "; add --dry-run, or delete the field to move replicas");
      }
      if (name.startsWith("throttle")) {
        console.say("almadia: warning: the plan's throttle is ignored; use --throttle");
      }
    }
  }

  /** The parser's text without the names of its classes and its link. */
  private static String problem(Exception e) {
    String text = String.valueOf(e.getMessage()).replaceAll("(?s)\\n.*", "");
    return Errors.oneLine(text.replaceAll("[a-zA-Z.]+Exception: |Use JsonReader.* to accept ", ""));
  }

  private static JsonArray listIn(String file, JsonElement root) {
    if (root.isJsonArray()) {
      return root.getAsJsonArray();
    }
    if (root.isJsonObject()) {
      JsonObject object = root.getAsJsonObject();
      if (object.has("plan") && object.has("moves")) {
        throw wrong(file, "has both 'plan' and 'moves'; keep one");
      }
      for (String name : List.of("plan", "moves")) {
        if (object.has(name) && object.get(name).isJsonArray()) {
          return object.getAsJsonArray(name);
        }
      }
    }
    throw wrong(file, "has no list 'plan' or 'moves'; see: almadia partitions move --help");
  }

  private static ReplicaMove move(String file, int number, JsonElement element) {
    ReplicaMove.Builder move = ReplicaMove.newBuilder();
    try {
      JsonFormat.parser().merge(Json.compact(element), move);
    } catch (InvalidProtocolBufferException e) {
      throw wrong(file, "move " + number + ": " + Errors.oneLine(String.valueOf(e.getMessage())));
    }
    if (move.getTopic().isEmpty() || move.getBrokerIdsCount() == 0) {
      throw wrong(file, "move " + number + " needs topic, partition and brokerIds");
    }
    if (element.getAsJsonObject().get("partition") instanceof JsonNull) {
      throw wrong(file, "move " + number + ": partition is null; write its number");
    }
    return move.build();
  }

  private static CliException wrong(String file, String problem) {
    return CliException.usage("plan '" + file + "' " + problem);
  }

  /** Refuses a key that an object has twice. The parser would silently keep the last value. */
  private static final class UniqueKeyReader extends JsonReader {
    private final String file;
    private final Deque<Set<String>> keysOfOpenObjects = new ArrayDeque<>();

    UniqueKeyReader(String file, String text) {
      super(new StringReader(text));
      this.file = file;
    }

    @Override
    public void beginObject() throws IOException {
      super.beginObject();
      keysOfOpenObjects.push(new HashSet<>());
    }

    @Override
    public void endObject() throws IOException {
      super.endObject();
      keysOfOpenObjects.pop();
    }

    @Override
    public String nextName() throws IOException {
      String name = super.nextName();
      if (!keysOfOpenObjects.getFirst().add(name)) {
        throw wrong(file, "has " + getPath() + " twice");
      }
      return name;
    }
  }
}
