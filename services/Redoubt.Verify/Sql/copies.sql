-- Copies of every index type and of used sequences, by both strategies. Each copy is written to afterwards.
\c db_file
CREATE EXTENSION bloom;
CREATE TABLE kinds (id serial PRIMARY KEY, n int) WITH (autovacuum_enabled = off, fillfactor = 20);
CREATE INDEX ON kinds USING hash (n);
CREATE INDEX ON kinds USING gin ((ARRAY[n]));
CREATE INDEX ON kinds USING gist (point(n, n));
CREATE INDEX ON kinds USING spgist (point(n, n));
CREATE INDEX ON kinds USING brin (n) WITH (pages_per_range = 1);
CREATE INDEX ON kinds USING bloom (n);
INSERT INTO kinds (n) SELECT generate_series(1, 400);
CREATE SEQUENCE falling INCREMENT -3 CACHE 2;
SELECT nextval('falling');
CREATE UNLOGGED TABLE unlogged_kinds (id serial PRIMARY KEY, n int);
CREATE INDEX ON unlogged_kinds USING brin (n);
CREATE INDEX ON unlogged_kinds USING bloom (n);
VACUUM (FREEZE) kinds;
\c db_wal
CREATE DATABASE db_copy TEMPLATE db_file STRATEGY file_copy;
CREATE DATABASE db_copy2 TEMPLATE db_file STRATEGY wal_log;
\c db_copy
INSERT INTO kinds (n) SELECT generate_series(1, 10);
SELECT nextval('falling');
\c db_copy2
INSERT INTO kinds (n) SELECT generate_series(1, 10);
INSERT INTO kinds SELECT -i, i FROM generate_series(1, 200) i;
UPDATE kinds SET n = -1 WHERE id = 7;
SELECT nextval('falling');
VACUUM kinds;
-- A used sequence also gets a new file from these.
CREATE UNLOGGED TABLE later (id serial);
INSERT INTO later DEFAULT VALUES;
ALTER TABLE later SET LOGGED;
INSERT INTO later DEFAULT VALUES;
CREATE SEQUENCE altered;
SELECT nextval('altered');
ALTER SEQUENCE altered START 1;
SELECT nextval('altered');
