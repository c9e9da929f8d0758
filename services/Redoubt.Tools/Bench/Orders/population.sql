-- The first rows of `bench orders`: 100,000 items, and for each warehouse their stock and ten districts.
-- A district has 3,000 customers with an order each. The last 900 orders are not delivered yet.

-- Random text is cut from one long string, which is far cheaper than drawing each character and compresses no better within a page.
CREATE FUNCTION new_letters() RETURNS bytea
RETURN (
    SELECT convert_to(string_agg(substr('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789', random(1, 62), 1), ''), 'UTF8')
    FROM generate_series(1, 250500));

CREATE FUNCTION cut(letters bytea, shortest int, longest int) RETURNS text
RETURN encode(substring(letters FROM random(1, 250000) FOR random(shortest, longest)), 'escape');

CREATE FUNCTION digits(length int) RETURNS text
RETURN right(random(10000000000000000, 19999999999999999)::text, length);

CREATE FUNCTION new_address(letters bytea) RETURNS address
RETURN ROW(cut(letters, 10, 20), cut(letters, 10, 20), cut(letters, 10, 20), cut(letters, 2, 2), digits(4) || '11111')::address;

CREATE FUNCTION new_description(letters bytea) RETURNS text
RETURN CASE WHEN percent(10) THEN overlay(cut(letters, 26, 50) PLACING 'ORIGINAL' FROM random(1, 19)) ELSE cut(letters, 26, 50) END;

CREATE PROCEDURE add_items() LANGUAGE plpgsql AS $$
DECLARE
    letters bytea := new_letters();
BEGIN
    INSERT INTO item
    SELECT i, random(1, 10000), cut(letters, 14, 24), random(1.00, 100.00), new_description(letters) FROM generate_series(1, 100000) i;
END $$;

CREATE PROCEDURE add_district(w int, d int, letters bytea) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO district VALUES (w, d, cut(letters, 6, 10), new_address(letters), random(0.0000, 0.2000), 30000, 3001);

    INSERT INTO customer
    SELECT w, d, c, cut(letters, 8, 16), 'OE', last_name(CASE WHEN c <= 1000 THEN c - 1 ELSE nurand(255, 0, 999, 157) END),
        new_address(letters), digits(16), now(), CASE WHEN percent(10) THEN 'BC' ELSE 'GC' END, 50000, random(0.0000, 0.5000),
        -10, 10, 1, 0, cut(letters, 300, 500)
    FROM generate_series(1, 3000) c;

    INSERT INTO history SELECT w, d, c, w, d, now(), 10, cut(letters, 12, 24) FROM generate_series(1, 3000) c;

    WITH placed AS (
        INSERT INTO orders
        SELECT w, d, o, c, now(), CASE WHEN o <= 2100 THEN random(1, 10) END, random(5, 15), true
        FROM unnest(array_shuffle(ARRAY(SELECT generate_series(1, 3000)))) WITH ORDINALITY shuffled (c, o)
        RETURNING o_id, o_ol_cnt, o_id <= 2100 AS is_delivered)
    INSERT INTO order_line
    SELECT w, d, o_id, line, random(1, 100000), w, CASE WHEN is_delivered THEN now() END, 5,
        CASE WHEN is_delivered THEN 0 ELSE random(0.01, 9999.99) END, cut(letters, 24, 24)
    FROM placed, generate_series(1, o_ol_cnt) line;

    INSERT INTO new_order SELECT w, d, generate_series(2101, 3000);
END $$;

CREATE PROCEDURE add_warehouse(w int) LANGUAGE plpgsql AS $$
DECLARE
    letters bytea := new_letters();
BEGIN
    INSERT INTO warehouse VALUES (w, cut(letters, 6, 10), new_address(letters), random(0.0000, 0.2000), 300000);

    INSERT INTO stock
    SELECT w, i, random(10, 100), 0, 0, 0, cut(letters, 240, 240), new_description(letters) FROM generate_series(1, 100000) i;

    FOR d IN 1..10 LOOP
        CALL add_district(w, d, letters);
    END LOOP;
END $$;
