-- One line that depends on all that data.sql and changes.sql wrote in the database postgres, read through each index.
SET enable_seqscan = off;
SELECT concat_ws(' ',
  (SELECT md5(string_agg(items::text, ',' ORDER BY id)) FROM items WHERE id > 0),
  (SELECT sum(id) FROM items WHERE name = 'item 77'),
  (SELECT sum(id) FROM items WHERE name ^@ 'late'),
  (SELECT sum(id) FROM items WHERE tags @> ARRAY[3]),
  (SELECT sum(id) FROM items WHERE place <@ box '(0,0),(8,8)'),
  (SELECT sum(id) FROM items WHERE made BETWEEN 20 AND 300),
  (SELECT version || ':' || md5(body) FROM documents WHERE id = 1),
  md5(lo_get(4711)),
  (SELECT last_value >= (SELECT max(id) FROM items) FROM items_id_seq),
  (SELECT rolconnlimit FROM pg_roles WHERE rolname = 'reporting'),
  has_table_privilege('reporting', 'items', 'SELECT'),
  (SELECT string_agg(gid, ',') FROM pg_prepared_xacts),
  (SELECT count(*) FROM promised),
  (SELECT count(*) FROM pg_class WHERE relname IN ('dropped', 'uncommitted')));
