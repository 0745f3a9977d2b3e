package io.tidemark.security.internal;

import io.tidemark.text.LogText;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/** The certificates of a broker whose dates its peers check. */
public record OwnCertificates(List<X509Certificate> checked) {
    static final OwnCertificates NONE = new OwnCertificates(List.of());

    /**
     * Takes each chain up to its root authority. A peer uses its own copy of the root, so an expired root or
     * cross-certificate at the end of a chain fails no handshake.
     */
    static OwnCertificates of(List<X509Certificate[]> chains, X509Certificate[] trusted) {
        List<X509Certificate> checked = new ArrayList<>();
        for (X509Certificate[] chain : chains) {
            Set<X500Principal> roots = Stream.concat(Stream.of(chain), Stream.of(trusted))
                    .filter(each -> each.getSubjectX500Principal().equals(each.getIssuerX500Principal()))
                    .map(X509Certificate::getSubjectX500Principal)
                    .collect(Collectors.toSet());
            checked.add(chain[0]);
            for (int i = 1; i < chain.length && !roots.contains(chain[i].getSubjectX500Principal()); i++) {
                checked.add(chain[i]);
            }
        }
        return new OwnCertificates(List.copyOf(checked));
    }

    /** Returns the time until the first expiry. It is negative if a certificate has expired or is not valid yet. */
    public OptionalLong secondsLeft(long nowMs) {
        return checked.stream()
                .mapToLong(each -> nowMs < each.getNotBefore().toInstant().toEpochMilli()
                        ? -1
                        : Math.floorDiv(each.getNotAfter().toInstant().toEpochMilli() - nowMs, 1000))
                .min();
    }

    /** Returns why peers reject a certificate. Uses the system's clock, as handshakes do. */
    public Optional<String> problem() {
        for (X509Certificate certificate : checked) {
            try {
                certificate.checkValidity();
            } catch (CertificateException invalid) {
                return Optional.of("a certificate has expired or is not valid yet: subject="
                        + LogText.escape(certificate.getSubjectX500Principal().getName())
                        + ", notBefore=" + certificate.getNotBefore().toInstant() + ", notAfter="
                        + certificate.getNotAfter().toInstant()
                        + "; renew it in ssl.keystore.location, or correct the clock");
            }
        }
        return Optional.empty();
    }
}
