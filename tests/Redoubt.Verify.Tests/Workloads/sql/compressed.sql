-- Every record carries page images, which PostgreSQL compresses with each method in turn.
SET wal_compression = lz4;
CREATE TABLE t (i int PRIMARY KEY, words text);
INSERT INTO t SELECT i, md5(i::text) FROM generate_series(1, 2000) i;
CHECKPOINT;
SET wal_compression = zstd;
UPDATE t SET words = repeat(words, 2);
