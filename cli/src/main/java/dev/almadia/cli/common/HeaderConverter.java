// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** For options that take {@code NAME=VALUE}. A name may come twice, so they are no map. */
public final class HeaderConverter implements ITypeConverter<Header> {
  @Override
  public Header convert(String value) {
    int end = value.indexOf('=');
    if (end < 0) {
      throw new TypeConversionException(
          "'" + value + "' is no header; write NAME=VALUE, such as env=test");
    }
    return Header.newBuilder()
        .setKey(value.substring(0, end))
        .setValue(ByteString.copyFromUtf8(value.substring(end + 1)))
        .build();
  }
}
