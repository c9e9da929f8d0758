-- The last commits before a fixture's cluster stops. The message and the update are records of more than 512 KiB.
\set ON_ERROR_STOP on
SELECT pg_logical_emit_message(false, 'fixture', repeat('m', 1100000));
UPDATE documents SET version = version + 1;
DELETE FROM items WHERE id IN (SELECT id FROM items WHERE id % 10 = 0 ORDER BY id LIMIT 50);
INSERT INTO items (name, tags, place, made) SELECT 'late ' || i, ARRAY[3, i], point(i % 9, 2), i FROM generate_series(1, 50) i;
