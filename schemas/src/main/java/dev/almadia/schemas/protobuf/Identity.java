// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import dev.almadia.schemas.InvalidSchemaException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Hashes a linked file. <b>Brokers store these hashes, so this form is frozen.</b> It uses nothing
 * that a library serializes. One thread only.
 *
 * <p>What has no effect is sorted or left out. Messages keep their places, because records name
 * them by place. A map's entry type keeps a place without a name, so two maps may swap.
 */
final class Identity {
  private final MessageDigest digest;
  private final OptionReader options;
  private final ByteBuffer number = ByteBuffer.allocate(Integer.BYTES);

  private Identity(OptionReader options) {
    this.options = options;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The hashes of {@link ParsedSchema}. */
  record Hashes(ByteString exact, ByteString lookup, ByteString normal) {}

  static Hashes of(FileDescriptorProto.Builder file, OptionReader options)
      throws InvalidSchemaException {
    Identity hash = new Identity(options);
    hash.file(file);
    ByteString declarations = hash.finish();
    hash.put(declarations);
    hash.options(file);
    ByteString exact = hash.finish();
    hash.put(declarations);
    hash.put(options.features(file));
    hash.put(0);
    ByteString lookup = hash.finish();
    if (!options.maybeNormalize()) {
      return new Hashes(exact, lookup, exact);
    }
    hash.file(file);
    hash.options(file);
    return new Hashes(exact, lookup, hash.finish());
  }

  private ByteString finish() {
    return ByteString.copyFrom(digest.digest());
  }

  private void file(FileDescriptorProto.Builder file) {
    put("protobuf");
    put(file.getSyntax());
    put(file.getEdition().getNumber());
    put(file.getPackage());
    putSet(file.getDependencyList());
    putSet(file.getPublicDependencyList().stream().map(file::getDependency).toList());
    putSet(file.getWeakDependencyList().stream().map(file::getDependency).toList());
    putSet(file.getOptionDependencyList());
    messages(file.getMessageTypeBuilderList());
    sorted(file.getEnumTypeBuilderList(), EnumDescriptorProto.Builder::getName, this::enumType);
    sorted(file.getExtensionBuilderList(), FieldDescriptorProto.Builder::getName, this::field);
    sorted(file.getServiceBuilderList(), ServiceDescriptorProto.Builder::getName, this::service);
  }

  private void messages(List<DescriptorProto.Builder> messages) {
    put(messages.size());
    for (DescriptorProto.Builder message : messages) {
      put(message.getOptions().getMapEntry() ? "" : message.getName());
    }
    sorted(messages, DescriptorProto.Builder::getName, this::message);
  }

  private void message(DescriptorProto.Builder message) {
    put(message.getName());
    put(message.getVisibility().getNumber());
    // A text may spell a map as its entry type, with the option map_entry and no other.
    if (!message.getOptions().getMapEntry()) {
      options(message);
    }
    Map<Integer, List<Integer>> oneofs = new HashMap<>();
    sorted(
        Parts.fields(message),
        FieldDescriptorProto.Builder::getNumber,
        field -> {
          field(field);
          if (Parts.isInOneof(field)) {
            oneofs
                .computeIfAbsent(field.getOneofIndex(), _ -> new ArrayList<>())
                .add(field.getNumber());
          }
        });
    sorted(
        List.copyOf(oneofs.entrySet()),
        oneof -> oneof.getValue().get(0),
        oneof -> {
          put(message.getOneofDeclBuilder(oneof.getKey()).getName());
          options(message.getOneofDeclBuilder(oneof.getKey()));
          sorted(oneof.getValue(), member -> member, this::put);
        });
    messages(Parts.messages(message));
    sorted(Parts.enums(message), EnumDescriptorProto.Builder::getName, this::enumType);
    sorted(Parts.extensions(message), FieldDescriptorProto.Builder::getName, this::field);
    sorted(
        Parts.extensionRanges(message),
        DescriptorProto.ExtensionRange.Builder::getStart,
        range -> {
          put(range.getStart());
          put(range.getEnd());
          options(range);
        });
    Ranges reserved = new Ranges();
    Parts.reservedRanges(message)
        .forEach(range -> reserved.add(range.getStart(), range.getEnd() - 1));
    reserved(reserved, message.getReservedNameList());
  }

  private void field(FieldDescriptorProto.Builder field) {
    put(field.getName());
    put(field.getNumber());
    put(field.getLabel().getNumber());
    put(field.getProto3Optional() ? 1 : 0);
    put(field.getType().getNumber());
    put(field.getTypeName());
    put(field.getExtendee());
    put(field.getJsonName());
    put(field.hasDefaultValue() ? 1 : 0);
    put(field.getDefaultValueBytes());
    options(field);
  }

  private void enumType(EnumDescriptorProto.Builder type) {
    put(type.getName());
    put(type.getVisibility().getNumber());
    options(type);
    // The first value is the default. The sort is stable, so aliases keep their order.
    put(type.getValueBuilder(0).getName());
    sorted(
        type.getValueBuilderList(),
        EnumValueDescriptorProto.Builder::getNumber,
        value -> {
          put(value.getName());
          put(value.getNumber());
          options(value);
        });
    Ranges reserved = new Ranges();
    Parts.reservedRanges(type).forEach(range -> reserved.add(range.getStart(), range.getEnd()));
    reserved(reserved, type.getReservedNameList());
  }

  private void service(ServiceDescriptorProto.Builder service) {
    put(service.getName());
    options(service);
    sorted(
        service.getMethodBuilderList(),
        MethodDescriptorProto.Builder::getName,
        method -> {
          put(method.getName());
          put(method.getInputType());
          put(method.getOutputType());
          put(method.getClientStreaming() ? 1 : 0);
          put(method.getServerStreaming() ? 1 : 0);
          options(method);
        });
  }

  private void reserved(Ranges ranges, List<String> names) {
    put(ranges.joined().size());
    ranges
        .joined()
        .forEach((first, last) -> {
          put(first);
          put(last);
        });
    putSet(names);
  }

  private void options(Object node) {
    put(options.bytes(node));
    putSet(options.unread(node));
  }

  private <T, K extends Comparable<K>> void sorted(
      List<T> items, Function<T, K> key, Consumer<T> hash) {
    put(items.size());
    List<T> copy = new ArrayList<>(items);
    copy.sort(Comparator.comparing(key));
    copy.forEach(hash);
  }

  private void putSet(List<String> texts) {
    Set<String> set = new TreeSet<>(texts);
    put(set.size());
    set.forEach(this::put);
  }

  private void put(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    put(bytes.length);
    digest.update(bytes);
  }

  private void put(ByteString bytes) {
    put(bytes.size());
    digest.update(bytes.toByteArray());
  }

  private void put(int value) {
    digest.update(number.putInt(0, value).array());
  }
}
