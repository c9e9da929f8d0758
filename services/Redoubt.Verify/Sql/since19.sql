-- What PostgreSQL 19 logs in new ways. A scan marks pages all-visible: after inserts alone, and together with pruning.
CREATE TABLE scanned (id int PRIMARY KEY, pad text) WITH (autovacuum_enabled = off);
INSERT INTO scanned SELECT i, repeat('s', 100) FROM generate_series(1, 3000) i;
SELECT count(pad) FROM scanned;
UPDATE scanned SET pad = repeat('t', 100) WHERE id % 7 = 0;
DELETE FROM scanned WHERE id % 11 = 0;
SELECT count(pad) FROM scanned;
COPY scanned (id) FROM PROGRAM 'seq 4001 6000';
SELECT count(pad) FROM scanned;

-- All-visible pages become all-frozen; an empty page in the middle becomes both.
DELETE FROM scanned WHERE id BETWEEN 1000 AND 1300;
VACUUM scanned;
VACUUM (FREEZE) scanned;
BEGIN; SELECT count(*) FROM (SELECT FROM scanned WHERE id % 100 = 1 FOR SHARE) q; COMMIT;
VACUUM (FREEZE) scanned;

-- A second COPY FREEZE in one transaction continues a page that is marked already.
BEGIN;
CREATE TABLE frozen_twice (id int);
COPY frozen_twice FROM PROGRAM 'seq 1 1500' WITH (FREEZE);
COPY frozen_twice FROM PROGRAM 'seq 1 1500' WITH (FREEZE);
COMMIT;

INSERT INTO scanned SELECT i, 'u' FROM generate_series(1, 50) i ON CONFLICT (id) DO SELECT FOR UPDATE RETURNING id;
REPACK scanned;
REPACK (CONCURRENTLY) scanned USING INDEX scanned_pkey;
