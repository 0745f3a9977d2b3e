-- The tables and routines of Tidemark's PostgreSQL back end. Run this file in one transaction, with the schema that is
-- to hold them first in the search path. Only tidemark_write may change the rows; watches miss any other change.

CREATE TABLE tidemark_keys (
    cluster  text COLLATE "C",
    key      text COLLATE "C",
    value    bytea  NOT NULL,
    created  bigint NOT NULL,
    modified bigint NOT NULL,
    token    bigint NOT NULL, -- Random, so that a version from before a restore matches no later write.
    session  bigint,
    PRIMARY KEY (cluster, key)
);
CREATE INDEX tidemark_keys_session ON tidemark_keys (session) WHERE session IS NOT NULL;

CREATE TABLE tidemark_sessions (
    cluster      text COLLATE "C",
    id           bigint,
    token        bigint      NOT NULL, -- Changes with every write of the row.
    remaining_ms bigint      NOT NULL, -- A client ends the session after it has seen the same token for this long.
    renewed      timestamptz NOT NULL, -- Only a hint for new clients. No session ends because of it.
    PRIMARY KEY (cluster, id)
);

-- The last 1,000 revisions of each cluster, with the keys that each one changed.
CREATE TABLE tidemark_history (
    cluster  text COLLATE "C",
    revision bigint,
    token    bigint NOT NULL,
    keys     text[] COLLATE "C" NOT NULL,
    PRIMARY KEY (cluster, revision)
);

-- Returns the latest revision. The history has every revision above "pruned". Every request calls this function, because
-- a connection pooler can change the server between two requests.
CREATE FUNCTION tidemark_head(
    cluster_name text, seen bigint, seen_token bigint, OUT revision bigint, OUT token bigint, OUT pruned bigint)
LANGUAGE plpgsql STABLE SET search_path FROM CURRENT SET enable_seqscan = off SET enable_sort = off AS $$
BEGIN
    IF current_setting('transaction_read_only')::boolean THEN
        RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only';
    END IF;
    SELECT h.revision, h.token INTO revision, token FROM tidemark_history h
        WHERE h.cluster = cluster_name ORDER BY h.revision DESC LIMIT 1;
    revision := coalesce(revision, 0);
    pruned := greatest(revision - 1000, 0);
    IF seen > pruned AND NOT EXISTS (SELECT FROM tidemark_history h
            WHERE h.cluster = cluster_name AND h.revision = seen AND h.token = seen_token) THEN
        RAISE SQLSTATE 'TM001' USING MESSAGE = format('the database lacks revision %s', seen);
    END IF;
END $$;

-- Returns the present state of the keys below some directories that have changed after a revision. A deleted key has no
-- value. This is a function so that the server plans it only once.
CREATE FUNCTION tidemark_changes(cluster_name text, after bigint, dirs text[]) RETURNS SETOF tidemark_keys
LANGUAGE plpgsql STABLE ROWS 10
SET search_path FROM CURRENT SET enable_seqscan = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY SELECT cluster_name, c.key, k.value, k.created, c.modified, k.token, k.session
        FROM (SELECT key, max(revision) modified FROM tidemark_history, unnest(keys) key
            WHERE cluster = cluster_name AND revision > after AND key || '/' ^@ ANY (dirs) GROUP BY key) c
        LEFT JOIN LATERAL (SELECT * FROM tidemark_keys WHERE cluster = cluster_name AND key = c.key LIMIT 1) k ON true;
END $$;

-- Applies transactions in order, and commits them together. The arrays from "kinds" on have one element per operation,
-- and "ends" has the last index of each transaction. Transaction n writes the token new_token + n. Its result is
-- "COMMITTED revision", or the kind of its conflict and the index of the operation.
-- The procedure commits by itself, so the server never holds a lock while it waits for a client.
CREATE PROCEDURE tidemark_write(
    schema_name text, cluster_name text, INOUT head bigint, INOUT head_token bigint, new_token bigint, ends int[],
    kinds text[], paths text[], contents bytea[], tokens bigint[], sessions bigint[], millis bigint[],
    INOUT results text[])
LANGUAGE plpgsql AS $$
DECLARE
    start    int := 1;
    before   bigint;
    conflict text;
    stored   bigint;
    changed  text[];
BEGIN
    -- Each statement after the lock must see the commits before it, whatever the default isolation level is.
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SET LOCAL lock_timeout = '1s';
    SET LOCAL client_min_messages = warning;
    -- A plan that was cached while a table was small must not scan it later.
    SET LOCAL enable_seqscan = off;
    SET LOCAL plan_cache_mode = force_generic_plan;
    IF current_setting('synchronous_commit') <> 'remote_apply' THEN
        SET LOCAL synchronous_commit = on;
    END IF;
    IF schema_name <> '' THEN
        PERFORM set_config('search_path', quote_ident(schema_name), true);
    END IF;
    -- The lock lasts until the commit is visible, so revisions follow commit order. Renewals are sent apart.
    IF kinds[1] <> 'RENEW' THEN
        PERFORM pg_advisory_xact_lock(1413762379, hashtext(cluster_name));
    END IF;
    SELECT revision, token INTO head, head_token FROM tidemark_head(cluster_name, head, head_token);
    before := head;

    FOR n IN 1 .. cardinality(ends) LOOP
        conflict := NULL;
        FOR i IN start .. ends[n] LOOP
            IF kinds[i] = 'CREATE_EPHEMERAL'
                    AND NOT EXISTS (SELECT FROM tidemark_sessions WHERE cluster = cluster_name AND id = sessions[i]) THEN
                conflict := 'EXPIRED';
            ELSIF kinds[i] IN ('CREATE', 'CREATE_EPHEMERAL') THEN
                IF EXISTS (SELECT FROM tidemark_keys WHERE cluster = cluster_name AND key = paths[i]) THEN
                    conflict := 'EXISTS';
                ELSIF EXISTS (SELECT FROM tidemark_keys
                            WHERE cluster = cluster_name AND key > paths[i] || '/' AND key < paths[i] || '0')
                        OR EXISTS (SELECT FROM string_to_array(paths[i], '/') parts,
                            generate_series(2, cardinality(parts) - 1) depth,
                            LATERAL (SELECT FROM tidemark_keys
                                WHERE cluster = cluster_name AND key = array_to_string(parts[:depth], '/') LIMIT 1) k) THEN
                    conflict := 'NOT_A_LEAF';
                END IF;
            ELSIF kinds[i] IN ('UPDATE', 'DELETE', 'CHECK') THEN
                SELECT token INTO stored FROM tidemark_keys WHERE cluster = cluster_name AND key = paths[i];
                conflict := CASE WHEN stored IS NULL THEN 'ABSENT' WHEN stored <> tokens[i] THEN 'VERSION' END;
            END IF;
            IF conflict IS NOT NULL THEN
                conflict := conflict || ' ' || (i - start);
                EXIT;
            END IF;
        END LOOP;

        changed := '{}';
        FOR i IN start .. ends[n] LOOP
            EXIT WHEN conflict IS NOT NULL;
            CONTINUE WHEN kinds[i] = 'CHECK';
            IF paths[i] <> '' THEN
                changed := changed || paths[i];
            END IF;
            CASE kinds[i]
            WHEN 'CREATE', 'CREATE_EPHEMERAL' THEN
                INSERT INTO tidemark_keys
                    VALUES (cluster_name, paths[i], contents[i], head + 1, head + 1, new_token + n, nullif(sessions[i], 0));
            WHEN 'UPDATE' THEN
                UPDATE tidemark_keys SET value = contents[i], modified = head + 1, token = new_token + n
                    WHERE cluster = cluster_name AND key = paths[i];
            WHEN 'DELETE' THEN
                DELETE FROM tidemark_keys WHERE cluster = cluster_name AND key = paths[i];
            WHEN 'OPEN' THEN
                INSERT INTO tidemark_sessions VALUES (cluster_name, sessions[i], new_token + n, millis[i], now());
            WHEN 'RENEW' THEN
                UPDATE tidemark_sessions SET token = new_token + n, remaining_ms = millis[i], renewed = now()
                    WHERE cluster = cluster_name AND id = sessions[i];
                conflict := CASE WHEN NOT FOUND THEN 'EXPIRED 0' END;
            WHEN 'CLOSE', 'SILENT' THEN
                -- SILENT reports that a client has seen the same token for some time.
                UPDATE tidemark_sessions SET token = new_token + n, remaining_ms = remaining_ms - millis[i]
                    WHERE cluster = cluster_name AND id = sessions[i] AND (kinds[i] = 'CLOSE' OR token = tokens[i])
                    RETURNING remaining_ms INTO stored;
                IF kinds[i] = 'CLOSE' OR stored <= 0 THEN
                    DELETE FROM tidemark_sessions WHERE cluster = cluster_name AND id = sessions[i];
                    WITH owned AS (
                        DELETE FROM tidemark_keys WHERE cluster = cluster_name AND session = sessions[i] RETURNING key)
                    SELECT ARRAY(SELECT key FROM owned) INTO changed;
                END IF;
            END CASE;
        END LOOP;

        IF changed <> '{}' THEN
            head := head + 1;
            head_token := new_token + n;
            INSERT INTO tidemark_history VALUES (cluster_name, head, head_token, changed);
        END IF;
        results[n] := coalesce(conflict, 'COMMITTED ' || head);
        start := ends[n] + 1;
    END LOOP;

    IF head > before THEN
        DELETE FROM tidemark_history WHERE cluster = cluster_name AND revision > before - 1000 AND revision <= head - 1000;
        PERFORM pg_notify('tidemark', head || ' ' || cluster_name);
    END IF;
    COMMIT;
END $$;

-- Makes the functions name the schema of their tables. A search path such as "$user" means another schema to each role.
-- Clients repeat this block when they connect, which migrates the functions of release 0.5 and those of a renamed schema.
DO $$
DECLARE
    stale record;
BEGIN
    FOR stale IN SELECT p.oid::regprocedure AS signature, p.pronamespace::regnamespace AS home
            FROM pg_proc p JOIN pg_class c ON c.relnamespace = p.pronamespace
            WHERE c.oid = to_regclass('tidemark_keys') AND p.proname IN ('tidemark_head', 'tidemark_changes')
                AND pg_has_role(p.proowner, 'USAGE')
                AND 'search_path=' || p.pronamespace::regnamespace <> ALL (p.proconfig) LOOP
        EXECUTE format('ALTER FUNCTION %s SET search_path = %s', stale.signature, stale.home);
    END LOOP;
EXCEPTION WHEN OTHERS THEN
    -- For example, another client does the same, or an event trigger forbids it. The owner's requests work regardless.
    RAISE WARNING 'cannot set the search path of the tidemark functions: %', SQLERRM;
END $$;
