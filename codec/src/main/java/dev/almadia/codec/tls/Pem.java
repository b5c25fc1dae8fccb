// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.tls;

import dev.almadia.codec.text.SmallFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads PEM files. Each IOException has one line that names the file and quotes no key. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)(-----END \\1-----|\\z)", Pattern.DOTALL);
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_ZERO = {2, 1, 0};
  private static final byte[] VERSION_THREE = {2, 1, 3};

  /**
   * A digest of the last keys that were a pair. Callers read the same files again and again to
   * notice renewals, and a signature takes milliseconds.
   */
  private static final AtomicReference<byte[]> CHECKED_PAIR = new AtomicReference<>(new byte[0]);

  private Pem() {}

  /** Reads the file's certificates, at least one. */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (MatchResult block : blocks(file, "CERTIFICATE")) {
        certificates.add(
            (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(decode(block))));
      }
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("'" + file + "' has a damaged certificate; copy it again", e);
    }
    return List.copyOf(certificates);
  }

  /** Reads an unencrypted key (PKCS#8, PKCS#1 or SEC1), and checks that it is the certificate's. */
  public static PrivateKey key(Path file, X509Certificate certificate) throws IOException {
    MatchResult block = blocks(file, "PRIVATE KEY").get(0);
    if (block.group(1).startsWith("ENCRYPTED") || block.group(2).contains("Proc-Type:")) {
      throw new IOException("'" + file + "' needs a password; decrypt it with 'openssl pkey'");
    }
    PublicKey publicKey = certificate.getPublicKey();
    try {
      byte[] encoded =
          block.group(1).equals("PRIVATE KEY") ? decode(block) : toPkcs8(decode(block), publicKey);
      PrivateKey key =
          KeyFactory.getInstance(publicKey.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(encoded));
      checkPair(key, publicKey);
      return key;
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException(
          "'" + file + "' is not the key of the certificate; copy both files again", e);
    }
  }

  private static List<MatchResult> blocks(Path file, String kind) throws IOException {
    List<MatchResult> blocks =
        BLOCK
            .matcher(text(file, kind))
            .results()
            .filter(block -> block.group(1).endsWith(kind))
            .toList();
    if (blocks.isEmpty()) {
      throw new IOException("'" + file + "' has no line -----BEGIN " + kind + "-----");
    }
    if (blocks.get(blocks.size() - 1).group(3).isEmpty()) {
      throw new IOException("'" + file + "' is cut off; copy it again");
    }
    return blocks;
  }

  /** Binary files are refused with the command that converts them. */
  private static String text(Path file, String kind) throws IOException {
    byte[] bytes = SmallFiles.bytes(file);
    if (bytes.length > 4
        && bytes[0] == SEQUENCE
        && (bytes[1] < 0 || bytes[1] == bytes.length - 2)) {
      int first = bytes[1] < 0 ? Math.min(2 + (bytes[1] & 0x7f), bytes.length - 3) : 2;
      boolean isPkcs12 = Arrays.equals(bytes, first, first + 3, VERSION_THREE, 0, 3);
      String command = kind.equals("CERTIFICATE") ? "x509" : "pkey";
      throw new IOException(
          "'"
              + file
              + "' is in the format "
              + (isPkcs12 ? "PKCS#12" : "DER")
              + ", not PEM; convert it with 'openssl "
              + (isPkcs12 ? "pkcs12 -nodes" : command + " -inform der")
              + " -in FILE'");
    }
    return SmallFiles.credentials(file, bytes);
  }

  private static byte[] decode(MatchResult block) {
    return Base64.getMimeDecoder().decode(block.group(2));
  }

  private static void checkPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    digest.update(publicKey.getEncoded());
    byte[] pair = digest.digest(key.getEncoded());
    if (MessageDigest.isEqual(pair, CHECKED_PAIR.get())) {
      return;
    }
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC" -> "SHA256withECDSA";
              case "RSA" -> "SHA256withRSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update(publicKey.getEncoded());
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(publicKey.getEncoded());
    if (!signature.verify(signed)) {
      throw new InvalidKeyException("the keys are not a pair");
    }
    CHECKED_PAIR.set(pair);
  }

  /**
   * The JDK reads only PKCS#8, which wraps the older formats together with an algorithm identifier.
   * The encoded public key begins with the same identifier.
   */
  private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
    byte[] info = publicKey.getEncoded();
    int start = info[1] < 0 ? 2 + (info[1] & 0x7f) : 2;
    ByteArrayOutputStream fields = new ByteArrayOutputStream();
    fields.writeBytes(VERSION_ZERO);
    fields.writeBytes(Arrays.copyOfRange(info, start, start + 2 + info[start + 1]));
    fields.writeBytes(der(OCTET_STRING, key));
    return der(SEQUENCE, fields.toByteArray());
  }

  private static byte[] der(int tag, byte[] content) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (content.length > 0xff) {
      out.write(0x82);
      out.write(content.length >> 8);
    } else if (content.length > 0x7f) {
      out.write(0x81);
    }
    out.write(content.length);
    out.writeBytes(content);
    return out.toByteArray();
  }
}
