package io.tidemark.conductor.session;

import io.tidemark.metadata.image.BrokerRegistration;

/** Tells an operator why a broker cannot register. */
final class RegistrationProblems {
    private RegistrationProblems() {}

    static String emptyStore(BrokerProfile profile, String directoryClusterId) {
        return "data directory belongs to another cluster, or the coordination store has lost its metadata:"
                + " dataDirectory=" + profile.dataDirectory() + ", directoryClusterId=" + directoryClusterId
                + ", storeClusterId=none; check the coordination URI and its path";
    }

    static String otherDirectory(BrokerProfile profile, BrokerRegistration other) {
        return "broker id is in use by another data directory: brokerId=" + profile.brokerId() + ", host="
                + other.host() + ", port=" + other.port() + ", storageId=" + other.storageId() + ", ownStorageId="
                + profile.storageId();
    }

    static String copy(BrokerProfile profile, BrokerRegistration other) {
        return "broker id is in use by another copy of this data directory: brokerId=" + profile.brokerId() + ", host="
                + other.host() + ", port=" + other.port() + ", incarnation=" + other.incarnation()
                + ", dataDirectory=" + profile.dataDirectory();
    }
}
