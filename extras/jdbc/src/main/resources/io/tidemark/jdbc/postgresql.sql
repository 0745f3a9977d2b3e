-- The tables of Tidemark's outbox and inbox, for PostgreSQL 12 or newer.
-- The application's role needs SELECT, INSERT and DELETE on them.

-- Records that wait to be published. The nonce tells a row from one that got the same id after a restore.
CREATE TABLE IF NOT EXISTS tidemark_outbox (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    nonce bigint NOT NULL DEFAULT random() * 1e15,
    created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    name text COLLATE "C" NOT NULL,
    topic text COLLATE "C" NOT NULL,
    partition integer,
    timestamp_ms bigint,
    key bytea,
    value bytea,
    headers bytea NOT NULL
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000, vacuum_truncate = false);
-- The condition keeps the planner from scanning this whole index for an id, while it takes the table for empty.
CREATE INDEX IF NOT EXISTS tidemark_outbox_topic ON tidemark_outbox (name, topic, id) WHERE name IS NOT NULL;

-- Gives each outbox of this database one cluster, and a consumer group of its own there.
CREATE TABLE IF NOT EXISTS tidemark_outbox_group (
    name text COLLATE "C" PRIMARY KEY,
    cluster_id text NOT NULL DEFAULT '',
    suffix text NOT NULL DEFAULT to_hex((random() * 1e15)::bigint)
);

-- Records that a group has applied.
CREATE TABLE IF NOT EXISTS tidemark_inbox (
    group_id text COLLATE "C" NOT NULL,
    topic text COLLATE "C" NOT NULL,
    partition integer NOT NULL,
    record_offset bigint NOT NULL,
    timestamp_ms bigint NOT NULL,
    expires_at timestamptz NOT NULL,
    PRIMARY KEY (group_id, topic, partition, record_offset, timestamp_ms)
);
CREATE INDEX IF NOT EXISTS tidemark_inbox_expiry ON tidemark_inbox (expires_at);
