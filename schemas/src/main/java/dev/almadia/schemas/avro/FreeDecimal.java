// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import java.math.BigDecimal;
import java.math.BigInteger;

/** Avro's big-decimal: bytes that hold the unscaled value as bytes, and then the scale. */
record FreeDecimal() implements Logical.OfBytes {
  @Override
  public String name() {
    return "big-decimal";
  }

  @Override
  public void check(byte[] bytes, int offset, int length) throws Misfit {
    BigDecimal _ = read(bytes, offset, length);
  }

  @Override
  public String format(byte[] bytes, int offset, int length) throws Misfit {
    BigDecimal value = read(bytes, offset, length);
    return value.scale() >= 0 && value.scale() <= Decimal.DIGITS_MAX
        ? value.toPlainString()
        : value.toString();
  }

  private static BigDecimal read(byte[] bytes, int offset, int length) throws Misfit {
    Input in = new Input(bytes, offset, offset + length);
    int digitBytes = in.readLength();
    Decimal.checkLength(digitBytes);
    BigInteger unscaled = Decimal.unscaled(bytes, in.skip(digitBytes), digitBytes);
    int scale = in.readInt();
    if (in.remaining() > 0) {
      throw new Misfit("bytes follow after the decimal's scale");
    }
    return new BigDecimal(unscaled, scale);
  }

  @Override
  public byte[] parse(String text) throws Misfit {
    BigDecimal value = Decimal.number(text);
    byte[] unscaled = value.unscaledValue().toByteArray();
    Decimal.checkLength(unscaled.length);
    Output out = new Output();
    out.writeBytes(unscaled);
    out.writeLong(value.scale());
    return out.toByteArray();
  }
}
