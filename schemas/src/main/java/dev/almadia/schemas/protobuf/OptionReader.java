// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.almadia.schemas.InvalidSchemaException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/** Reads the options of a linked text into its descriptor. One thread only. */
final class OptionReader {
  /** Options that protoc has dropped, and that old texts still have. */
  private static final String RETIRED = "php_generic_services";

  private final Linker linker;
  private final Source source;
  private final IdentityHashMap<Object, OptionValue> values = new IdentityHashMap<>();
  private final IdentityHashMap<Object, OptionValue> implicit = new IdentityHashMap<>();
  private final IdentityHashMap<Object, ByteString> bytes = new IdentityHashMap<>();
  private final IdentityHashMap<Object, List<String>> unread = new IdentityHashMap<>();
  private final Set<String> implicitTokens = new HashSet<>();

  OptionReader(Linker linker) {
    this.linker = linker;
    this.source = linker.source;
  }

  static FieldDescriptor optionsField(Message.Builder node) {
    return node.getDescriptorForType().findFieldByName("options");
  }

  static MessageType optionsType(Message.Builder node) {
    return BuiltIns.descriptorType(optionsField(node).getMessageType().getFullName());
  }

  /** Reads the standard options, or the custom ones. Those depend on the file's features. */
  void read(boolean isCustom) throws InvalidSchemaException {
    for (Linker.Element element : linker.elements) {
      Message.Builder node = element.node();
      boolean hasRead = false;
      for (Source.Option option : source.options(node)) {
        if (option.isCustom() == isCustom && !option.firstWord().equals(RETIRED)) {
          // An option takes more heap and time than a name of its length.
          source.expand(3L * (option.end() - option.start()));
          readOrKeep(option, element);
          hasRead = true;
        }
      }
      if (hasRead) {
        store(node);
      }
    }
  }

  /** A declaration's options, in the canonical form of {@link OptionValue}. */
  ByteString bytes(Object node) {
    return bytes.getOrDefault(node, ByteString.EMPTY);
  }

  ByteString features(Object node) throws InvalidSchemaException {
    return serialize(node, values, true);
  }

  /** The tokens of each option that could not be read with the file's imports. */
  List<String> unread(Object node) {
    return unread.getOrDefault(node, List.of());
  }

  /** Moves the implicit options from {@link #unread} to {@link #bytes}, if there are any. */
  boolean maybeNormalize() throws InvalidSchemaException {
    for (Object node : implicit.keySet()) {
      bytes.put(node, bytes(node).concat(serialize(node, implicit, false)));
      unread(node).removeAll(implicitTokens);
    }
    return !implicit.isEmpty();
  }

  /** Confluent's registry stores options without looking at them, such as undeclared ones. */
  private void readOrKeep(Source.Option option, Linker.Element element)
      throws InvalidSchemaException {
    Message.Builder node = element.node();
    Scope scope = element.scope();
    boolean isImplicit =
        option.isCustom()
            && List.of("(", "features").contains(option.firstWord())
            && scope.find(option.extension(), false) == null
            && ImplicitOptions.SCOPE.find(option.extension(), false) != null;
    if (!isImplicit && maybeRead(option, scope, root(node, values))) {
      return;
    }
    StringBuilder tokens = new StringBuilder();
    for (Lexer in = new Lexer(source, option.start()); in.start() < option.end(); in.next()) {
      tokens.append(in.token()).append(' ');
    }
    unread.computeIfAbsent(node, _ -> new ArrayList<>()).add(tokens.toString());
    if (isImplicit && maybeRead(option, ImplicitOptions.SCOPE, root(node, implicit))) {
      implicitTokens.add(tokens.toString());
    }
  }

  private static OptionValue root(Message.Builder node, IdentityHashMap<Object, OptionValue> all) {
    return all.computeIfAbsent(node, _ -> new OptionValue(optionsType(node)));
  }

  private boolean maybeRead(Source.Option option, Scope scope, OptionValue root)
      throws InvalidSchemaException {
    source.isProbing = !source.isStrict;
    try {
      Lexer in = new Lexer(source, option.start());
      if (option.firstWord().equals("uninterpreted_option")) {
        throw in.error("'uninterpreted_option' is no option");
      }
      if (option.firstWord().equals("features") && linker.syntax != Syntax.EDITIONS) {
        throw in.error("only editions have features");
      }
      new OptionParser(in, scope).statement(root);
      return true;
    } catch (InvalidSchemaException e) {
      if (source.isStrict) {
        throw e;
      }
      return false;
    } finally {
      source.isProbing = false;
    }
  }

  private ByteString serialize(
      Object node, IdentityHashMap<Object, OptionValue> roots, boolean onlyFeatures)
      throws InvalidSchemaException {
    OptionValue value = roots.get(node);
    try {
      return value == null ? ByteString.EMPTY : value.toBytes(onlyFeatures);
    } catch (Mismatch e) {
      throw source.error(node, "the options are too large");
    }
  }

  private void store(Message.Builder node) throws InvalidSchemaException {
    bytes.put(node, serialize(node, values, false));
    ByteString serialized = bytes(node).concat(serialize(node, implicit, false));
    if (serialized.isEmpty()) {
      return;
    }
    FieldDescriptor field = optionsField(node);
    try {
      node.setField(field, node.newBuilderForField(field).mergeFrom(serialized).buildPartial());
    } catch (InvalidProtocolBufferException e) {
      throw source.error(node, "the options do not fit google/protobuf/descriptor.proto");
    }
  }
}
