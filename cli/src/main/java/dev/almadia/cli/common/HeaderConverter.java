// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses {@code NAME=VALUE} options. A header name may repeat, so a map would not do. */
public final class HeaderConverter implements ITypeConverter<Header> {
  @Override
  public Header convert(String value) {
    int end = value.indexOf('=');
    if (end < 0) {
      throw new TypeConversionException(
          "'" + value + "' is not a header; write NAME=VALUE, such as env=test");
    }
    return Header.newBuilder()
        .setKey(value.substring(0, end))
        .setValue(ByteString.copyFromUtf8(value.substring(end + 1)))
        .build();
  }
}
