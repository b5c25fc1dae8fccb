// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Strictness;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Turns a text or a descriptor into a linked file.
 *
 * <p>A descriptor is printed, and its print is parsed. So one set of rules judges both forms, and
 * the stored text always has the identity of what was sent.
 */
final class FileCompiler {
  /** Heap of one declaration in a {@link ProtoFile}, without its names. */
  private static final int DECLARATION_BYTES = 300;

  /** Heap of {@link ProtoFile#closure} and of the objects that every schema has. */
  private static final int FIXED_BYTES = 6 << 10;

  /** A descriptor nests a file, 100 messages, a map's entry, a field, its options and features. */
  private static final int DESCRIPTOR_LEVELS = SchemaLimits.LEVELS + 10;

  record Compiled(
      String text, ProtoFile file, ByteString descriptor, Identity.Hashes hashes, long weight) {}

  private FileCompiler() {}

  static Compiled compile(String input, Map<String, ProtoFile> references, Strictness strictness)
      throws InvalidSchemaException {
    if (!isBase64(input.strip())) {
      return compileText(input, references, strictness);
    }
    return compileDescriptor(input, references, strictness, true);
  }

  static Compiled compileDescriptor(
      String base64,
      Map<String, ProtoFile> references,
      Strictness strictness,
      boolean spellsEntries)
      throws InvalidSchemaException {
    Print print = print(base64, references, strictness, spellsEntries);
    Compiled compiled;
    try {
      compiled = compileText(print.text(), references, strictness);
    } catch (InvalidSchemaException e) {
      throw new InvalidSchemaException("the descriptor is invalid as text: " + e.getMessage());
    }
    if (!print.messages().equals(List.copyOf(compiled.file().messages.keySet()))) {
      throw new InvalidSchemaException("no .proto text has the descriptor's order of messages");
    }
    return compiled;
  }

  /** Links a descriptor whose options are already read. */
  static Linker link(
      FileDescriptorProto descriptor, Map<String, ProtoFile> references, Strictness strictness)
      throws InvalidSchemaException {
    Linker linker = new Linker(descriptor.toBuilder(), references, new Source("", strictness));
    linker.applyFeatures();
    return linker;
  }

  static FileDescriptorProto descriptorOf(byte[] bytes) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    in.setRecursionLimit(DESCRIPTOR_LEVELS);
    return FileDescriptorProto.parseFrom(in);
  }

  private record Print(String text, List<String> messages) {}

  private static Print print(
      String base64,
      Map<String, ProtoFile> references,
      Strictness strictness,
      boolean spellsEntries)
      throws InvalidSchemaException {
    FileDescriptorProto descriptor;
    try {
      descriptor = descriptorOf(Base64.getMimeDecoder().decode(base64));
    } catch (IOException | IllegalArgumentException e) {
      descriptor = FileDescriptorProto.getDefaultInstance();
    }
    if (!descriptor.hasName()
        && !descriptor.hasSyntax()
        && descriptor.getMessageTypeCount() + descriptor.getEnumTypeCount() == 0) {
      throw new InvalidSchemaException(
          "it is neither a .proto text nor a base64 FileDescriptorProto");
    }
    Linker linker = link(descriptor, references, strictness);
    return new Print(
        Printer.print(linker, spellsEntries), List.copyOf(linker.file.messages.keySet()));
  }

  private static Compiled compileText(
      String text, Map<String, ProtoFile> references, Strictness strictness)
      throws InvalidSchemaException {
    Source source = new Source(text, strictness);
    FileDescriptorProto.Builder node = FileParser.parse(source);
    Linker linker = new Linker(node, references, source);
    OptionReader options = new OptionReader(linker);
    options.read(false);
    linker.applyFeatures();
    LanguageRules.check(linker);
    options.read(true);
    Identity.Hashes hashes = Identity.of(node, options);
    linker.file.identity = hashes.exact();
    // Node's client finds a file by its name, which must differ from that of each import.
    node.setName(HexFormat.of().formatHex(hashes.exact().toByteArray(), 0, 8) + ".proto");
    ByteString descriptor = node.buildPartial().toByteString();
    long weight =
        FIXED_BYTES
            + 3L * text.length()
            + descriptor.size()
            + source.expandedChars()
            + (long) DECLARATION_BYTES * linker.elements.size();
    return new Compiled(text, linker.file, descriptor, hashes, weight);
  }

  /** Every statement of a text has a character that base64 lacks. Only a comment may have none. */
  private static boolean isBase64(String text) {
    return !text.startsWith("//")
        && text.chars()
            .allMatch(c -> c < 128 && (Character.isLetterOrDigit(c) || "+/=\r\n".indexOf(c) >= 0));
  }
}
