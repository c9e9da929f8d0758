-- The five transactions of `bench orders`. Each draws its own input, so a client sends one short statement.
-- They run at READ COMMITTED and cannot deadlock, because each takes its row locks in a fixed order:
--   place_order: the district, then stock by item and warehouse;
--   pay: the customer, the district, the warehouse;
--   deliver: district by district, the oldest new order with its lines, then its customer.

CREATE FUNCTION other_warehouse(home int, warehouses int) RETURNS int
RETURN CASE WHEN warehouses = 1 THEN home ELSE (home - 1 + random(1, greatest(1, warehouses - 1))) % warehouses + 1 END;

-- 40% are named by number. 60% are named by last name, and the middle one of that name is taken.
CREATE FUNCTION some_customer(w int, d int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    wanted text;
    namesakes int[];
BEGIN
    IF percent(40) THEN
        RETURN nurand(1023, 1, 3000, 259);
    END IF;

    -- The shift differs from the population's by a distance that the specification allows.
    wanted := last_name(nurand(255, 0, 999, 223));
    namesakes := ARRAY(SELECT c_id FROM customer WHERE c_w_id = w AND c_d_id = d AND c_last = wanted ORDER BY c_first);
    RETURN namesakes[(cardinality(namesakes) + 1) / 2];
END $$;

-- New-Order. 1% end with an item that does not exist: they are rolled back after the other lines, and the total is null.
CREATE PROCEDURE place_order(w int, warehouses int, INOUT total numeric = NULL, INOUT brands text = NULL) LANGUAGE plpgsql AS $$
DECLARE
    d int := random(1, 10);
    c int := nurand(1023, 1, 3000, 259);
    lines int := random(5, 15);
    is_mistyped boolean := percent(1);
    items int[];
    suppliers int[];
    o int;
    quantity int;
    district_tax numeric;
    buyer record;
    article record;
    supply record;
BEGIN
    SELECT array_agg(i ORDER BY i, supplier), array_agg(supplier ORDER BY i, supplier) INTO items, suppliers
    FROM (
        SELECT nurand(8191, 1, 100000, 7911) AS i, CASE WHEN percent(1) THEN other_warehouse(w, warehouses) ELSE w END AS supplier
        FROM generate_series(1, lines)) drawn;
    IF is_mistyped THEN
        items[lines] := 100001;
    END IF;

    SELECT c_discount, c_last, c_credit, w_tax INTO STRICT buyer
    FROM customer, warehouse WHERE w_id = w AND c_w_id = w AND c_d_id = d AND c_id = c;
    UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = w AND d_id = d
    RETURNING d_next_o_id - 1, d_tax INTO STRICT o, district_tax;
    INSERT INTO orders VALUES (w, d, o, c, now(), NULL, lines, w = ALL (suppliers));
    INSERT INTO new_order VALUES (w, d, o);

    total := 0;
    brands := '';
    FOR line IN 1..lines LOOP
        SELECT i_price, i_name, i_data INTO article FROM item WHERE i_id = items[line];
        IF NOT FOUND THEN
            ASSERT is_mistyped, format('Item %s is missing.', items[line]);
            ROLLBACK;
            total := NULL;
            RETURN;
        END IF;

        quantity := random(1, 10);
        UPDATE stock
        SET s_quantity = s_quantity - quantity + CASE WHEN s_quantity - quantity >= 10 THEN 0 ELSE 91 END,
            s_ytd = s_ytd + quantity, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + (s_w_id <> w)::int
        WHERE s_w_id = suppliers[line] AND s_i_id = items[line]
        RETURNING substr(s_dist, d * 24 - 23, 24) AS dist_info, s_data INTO STRICT supply;
        INSERT INTO order_line
        VALUES (w, d, o, line, items[line], suppliers[line], NULL, quantity, quantity * article.i_price, supply.dist_info);
        total := total + quantity * article.i_price;
        brands := brands || CASE WHEN article.i_data LIKE '%ORIGINAL%' AND supply.s_data LIKE '%ORIGINAL%' THEN 'B' ELSE 'G' END;
    END LOOP;

    total := round(total * (1 - buyer.c_discount) * (1 + buyer.w_tax + district_tax), 2);
END $$;

-- Payment. 15% are made by a customer of another warehouse. Returns the new balance.
CREATE FUNCTION pay(w int, warehouses int) RETURNS numeric LANGUAGE plpgsql AS $$
DECLARE
    d int := random(1, 10);
    is_remote boolean := percent(15);
    payer_w int := CASE WHEN is_remote THEN other_warehouse(w, warehouses) ELSE w END;
    payer_d int := CASE WHEN is_remote THEN random(1, 10) ELSE d END;
    c int := some_customer(payer_w, payer_d);
    amount numeric := random(1.00, 5000.00);
    balance numeric;
    district_name text;
    warehouse_name text;
BEGIN
    -- The customer comes first, so that nobody holds the warehouse's only row while a customer is read from disk.
    UPDATE customer
    SET c_balance = c_balance - amount, c_ytd_payment = c_ytd_payment + amount, c_payment_cnt = c_payment_cnt + 1,
        c_data = CASE c_credit WHEN 'BC' THEN left(concat_ws(' ', c, payer_d, payer_w, d, w, amount, c_data), 500) ELSE c_data END
    WHERE c_w_id = payer_w AND c_d_id = payer_d AND c_id = c
    RETURNING c_balance INTO STRICT balance;
    UPDATE district SET d_ytd = d_ytd + amount WHERE d_w_id = w AND d_id = d RETURNING d_name INTO STRICT district_name;
    UPDATE warehouse SET w_ytd = w_ytd + amount WHERE w_id = w RETURNING w_name INTO STRICT warehouse_name;
    INSERT INTO history VALUES (payer_w, payer_d, c, w, d, now(), amount, warehouse_name || '    ' || district_name);
    RETURN balance;
END $$;

-- Order-Status: the lines of a customer's latest order. One statement reads them all, so they are of one snapshot.
CREATE FUNCTION order_status(w int)
RETURNS TABLE (
    balance numeric, id int, entered timestamptz, carrier int, article int, supplier int, quantity int, amount numeric,
    delivered timestamptz)
LANGUAGE plpgsql AS $$
DECLARE
    d int := random(1, 10);
    c int := some_customer(w, d);
BEGIN
    RETURN QUERY
    SELECT c_balance, o_id, o_entry_d, o_carrier_id, ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d
    FROM customer, order_line, (SELECT * FROM orders WHERE o_w_id = w AND o_d_id = d AND o_c_id = c ORDER BY o_id DESC LIMIT 1) latest
    WHERE c_w_id = w AND c_d_id = d AND c_id = c AND ol_w_id = w AND ol_d_id = d AND ol_o_id = o_id;
END $$;

-- Delivery: the oldest new order of each district. Returns how many districts had one.
CREATE FUNCTION deliver(w int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    carrier int := random(1, 10);
    delivered int := 0;
    o int;
    c int;
    amount numeric;
BEGIN
    FOR d IN 1..10 LOOP
        -- A delivery that waits for another one here goes on to the next order.
        SELECT no_o_id INTO o FROM new_order WHERE no_w_id = w AND no_d_id = d ORDER BY no_o_id LIMIT 1 FOR UPDATE;
        CONTINUE WHEN NOT FOUND;

        DELETE FROM new_order WHERE no_w_id = w AND no_d_id = d AND no_o_id = o;
        UPDATE orders SET o_carrier_id = carrier WHERE o_w_id = w AND o_d_id = d AND o_id = o RETURNING o_c_id INTO STRICT c;
        WITH lines AS (UPDATE order_line SET ol_delivery_d = now() WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o RETURNING ol_amount)
        SELECT sum(ol_amount) INTO amount FROM lines;
        UPDATE customer SET c_balance = c_balance + amount, c_delivery_cnt = c_delivery_cnt + 1
        WHERE c_w_id = w AND c_d_id = d AND c_id = c;
        delivered := delivered + 1;
    END LOOP;

    RETURN delivered;
END $$;

-- Stock-Level: how many items of a district's last 20 orders are running low.
CREATE FUNCTION stock_level(w int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    d int := random(1, 10);
    threshold int := random(10, 20);
    next_order int;
BEGIN
    SELECT d_next_o_id INTO STRICT next_order FROM district WHERE d_w_id = w AND d_id = d;

    -- With a join, the planner might read the warehouse's whole stock.
    RETURN (
        SELECT count(DISTINCT ol_i_id) FROM order_line
        WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id BETWEEN next_order - 20 AND next_order - 1
            AND (SELECT s_quantity FROM stock WHERE s_w_id = w AND s_i_id = ol_i_id) < threshold);
END $$;
