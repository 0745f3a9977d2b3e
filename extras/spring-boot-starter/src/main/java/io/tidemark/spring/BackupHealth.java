package io.tidemark.spring;

import java.util.Optional;

/** What the health needs of the application's backups, without a class of their library, which may be absent. */
@FunctionalInterface
interface BackupHealth {
    /** Returns a message if the cluster lacks records that a backup has. */
    Optional<String> refusal();
}
