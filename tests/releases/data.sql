-- What every fixture holds. digest.sql reads all of it.
\set ON_ERROR_STOP on
CREATE ROLE reporting LOGIN CONNECTION LIMIT 7;
CREATE ROLE auditors NOLOGIN ROLE reporting;

CREATE TABLE items (id serial PRIMARY KEY, name text, tags int[], place point, made int);
CREATE INDEX items_hash ON items USING hash (name);
CREATE INDEX items_spgist ON items USING spgist (name);
CREATE INDEX items_gin ON items USING gin (tags);
CREATE INDEX items_gist ON items USING gist (place);
CREATE INDEX items_brin ON items USING brin (made);
INSERT INTO items (name, tags, place, made)
SELECT 'item ' || i, ARRAY[i % 7, i % 11], point(i % 40, i / 40), i FROM generate_series(1, 1500) i;
GRANT SELECT ON items TO auditors;

-- With wal_level = logical an update logs the whole old row: a record of 600 kB that changes a page.
CREATE TABLE documents (id int PRIMARY KEY, version int, body text);
ALTER TABLE documents ALTER body SET STORAGE EXTERNAL, REPLICA IDENTITY FULL;
INSERT INTO documents VALUES (1, 0, repeat('a long text ', 50000));

SELECT lo_from_bytea(4711, convert_to(repeat('a large object ', 5000), 'UTF8'));

CREATE TABLE dropped AS SELECT generate_series(1, 2000) AS i;
DROP TABLE dropped;

CREATE TABLE promised (n int);
BEGIN;
INSERT INTO promised VALUES (42);
PREPARE TRANSACTION 'promise';

CREATE DATABASE second STRATEGY file_copy;
\connect second
CREATE TABLE notes AS SELECT 'note ' || i AS note FROM generate_series(1, 100) i;
