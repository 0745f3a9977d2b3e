package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts other common encodings of keys and certificates to the PEM blocks that key and trust stores hold. */
final class PemConversion {
    private static final Pattern TRADITIONAL_KEY =
            Pattern.compile("-----BEGIN (RSA|EC) PRIVATE KEY-----([^-]*)-----END \\1 PRIVATE KEY-----");
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final int LONG_LENGTH = 0x80;
    private static final byte[] VERSION_0 = {0x02, 1, 0};

    private PemConversion() {}

    /** Rewrites an unencrypted PKCS #1 or SEC 1 key as PKCS #8, with the algorithm and curve of the certificate. */
    static String withPkcs8Key(String pem) throws GeneralSecurityException {
        Matcher key = TRADITIONAL_KEY.matcher(pem);
        Matcher certificate = CERTIFICATE.matcher(pem);
        if (!key.find() || !certificate.find()) {
            return pem;
        }
        PublicKey publicKey = parse(decode(certificate.group(1))).getPublicKey();
        if (!publicKey.getAlgorithm().equals(key.group(1))) {
            throw new GeneralSecurityException(TlsFiles.WRONG_KEY);
        }
        byte[] pkcs8 = der(SEQUENCE, VERSION_0, algorithmOf(publicKey), der(OCTET_STRING, decode(key.group(2))));
        return pem.substring(0, key.start()) + block("PRIVATE KEY", pkcs8) + pem.substring(key.end());
    }

    /** Rewrites a DER certificate as PEM, and returns other contents unchanged. */
    static byte[] fromDerCertificate(byte[] bytes) {
        try {
            return bytes.length > 0 && bytes[0] == SEQUENCE && parse(bytes).getEncoded().length == bytes.length
                    ? block("CERTIFICATE", bytes).getBytes(US_ASCII)
                    : bytes;
        } catch (CertificateException notACertificate) {
            return bytes;
        }
    }

    static String block(String label, byte[] der) {
        String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
    }

    private static Certificate parse(byte[] der) throws CertificateException {
        return CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
    }

    private static byte[] decode(String base64) throws GeneralSecurityException {
        try {
            return Base64.getMimeDecoder().decode(base64);
        } catch (IllegalArgumentException malformed) {
            // Drop the cause: its message may quote the key.
            throw new GeneralSecurityException("a block of the file is not Base64");
        }
    }

    /** Returns the first element of a SubjectPublicKeyInfo. For RSA and named curves, its length takes one byte. */
    private static byte[] algorithmOf(PublicKey key) {
        byte[] info = key.getEncoded();
        int start = 2 + Math.max(0, Byte.toUnsignedInt(info[1]) - LONG_LENGTH);
        return Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < LONG_LENGTH) {
            out.write(length);
        } else {
            out.write(LONG_LENGTH + lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                out.write(length >> (i * Byte.SIZE));
            }
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
