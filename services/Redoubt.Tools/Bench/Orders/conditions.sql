-- The consistency conditions of `bench orders`. The view has a row for each place that violates one, so it must be empty.
-- Conditions 1 to 12 have the specification's numbers. The joins are outer joins, so that a lost row is a violation too.

CREATE VIEW district_orders AS
SELECT o_w_id AS w, o_d_id AS d, count(*) AS placed, max(o_id) AS last_placed, sum(o_ol_cnt) AS lines FROM orders GROUP BY 1, 2;

CREATE VIEW district_new_orders AS
SELECT no_w_id AS w, no_d_id AS d, count(*) AS waiting, min(no_o_id) AS first_waiting, max(no_o_id) AS last_waiting
FROM new_order GROUP BY 1, 2;

CREATE VIEW order_heads AS SELECT o_w_id AS w, o_d_id AS d, o_id AS o, o_c_id AS c, o_carrier_id, o_ol_cnt FROM orders;

CREATE VIEW order_totals AS
SELECT ol_w_id AS w, ol_d_id AS d, ol_o_id AS o, count(*) AS lines, count(ol_delivery_d) AS delivered_lines,
    sum(ol_amount) FILTER (WHERE ol_delivery_d IS NOT NULL) AS delivered_amount
FROM order_line GROUP BY 1, 2, 3;

CREATE VIEW customer_totals AS
SELECT w, d, c, c_balance, c_ytd_payment, coalesce(delivered, 0) AS delivered, coalesce(paid, 0) AS paid
FROM (SELECT c_w_id AS w, c_d_id AS d, c_id AS c, c_balance, c_ytd_payment FROM customer) customers
FULL JOIN (SELECT w, d, c, sum(delivered_amount) AS delivered FROM order_heads JOIN order_totals USING (w, d, o) GROUP BY 1, 2, 3) bought
    USING (w, d, c)
FULL JOIN (SELECT h_c_w_id AS w, h_c_d_id AS d, h_c_id AS c, sum(h_amount) AS paid FROM history GROUP BY 1, 2, 3) payments USING (w, d, c);

CREATE VIEW violations (condition, demand, place) AS
SELECT 1, 'a warehouse has taken what its districts have', format('warehouse %s', w)
FROM (SELECT w_id AS w, w_ytd FROM warehouse) warehouses
FULL JOIN (SELECT d_w_id AS w, sum(d_ytd) AS taken FROM district GROUP BY 1) districts USING (w)
WHERE w_ytd IS DISTINCT FROM taken

UNION ALL
SELECT 2, 'a district''s next order number follows its last order and its last new order', format('district %s/%s', w, d)
FROM (SELECT d_w_id AS w, d_id AS d, d_next_o_id FROM district) districts
FULL JOIN district_orders USING (w, d) FULL JOIN district_new_orders USING (w, d)
WHERE d_next_o_id - 1 IS DISTINCT FROM last_placed OR last_waiting <> last_placed

UNION ALL
SELECT 3, 'a district''s new orders have no gap', format('district %s/%s', w, d)
FROM district_new_orders WHERE last_waiting - first_waiting + 1 <> waiting

UNION ALL
SELECT 4, 'a district has as many order lines as its orders count', format('district %s/%s', w, d)
FROM district_orders FULL JOIN (SELECT ol_w_id AS w, ol_d_id AS d, count(*) AS found FROM order_line GROUP BY 1, 2) counted USING (w, d)
WHERE lines IS DISTINCT FROM found

UNION ALL
SELECT 5, 'an order is new exactly while it has no carrier', format('order %s/%s/%s', w, d, o)
FROM order_heads FULL JOIN (SELECT no_w_id AS w, no_d_id AS d, no_o_id AS o, true AS is_new FROM new_order) waiting USING (w, d, o)
WHERE o_ol_cnt IS NULL OR (o_carrier_id IS NULL) <> (is_new IS NOT NULL)

UNION ALL
SELECT 6, 'an order has as many lines as it counts', format('order %s/%s/%s', w, d, o)
FROM order_heads FULL JOIN order_totals USING (w, d, o) WHERE o_ol_cnt IS DISTINCT FROM lines

UNION ALL
SELECT 7, 'an order''s lines are delivered exactly when it has a carrier', format('order %s/%s/%s', w, d, o)
FROM order_heads JOIN order_totals USING (w, d, o) WHERE delivered_lines <> CASE WHEN o_carrier_id IS NULL THEN 0 ELSE lines END

UNION ALL
SELECT 8, 'a warehouse has taken what its history shows', format('warehouse %s', w)
FROM (SELECT w_id AS w, w_ytd FROM warehouse) warehouses
FULL JOIN (SELECT h_w_id AS w, sum(h_amount) AS paid FROM history GROUP BY 1) payments USING (w)
WHERE w_ytd IS DISTINCT FROM paid

UNION ALL
SELECT 9, 'a district has taken what its history shows', format('district %s/%s', w, d)
FROM (SELECT d_w_id AS w, d_id AS d, d_ytd FROM district) districts
FULL JOIN (SELECT h_w_id AS w, h_d_id AS d, sum(h_amount) AS paid FROM history GROUP BY 1, 2) payments USING (w, d)
WHERE d_ytd IS DISTINCT FROM paid

UNION ALL
SELECT 10, 'a customer''s balance is the deliveries less the payments in the history', format('customer %s/%s/%s', w, d, c)
FROM customer_totals WHERE c_balance IS DISTINCT FROM delivered - paid

-- The specification states this one for a database without deliveries.
UNION ALL
SELECT 11, 'a district has delivered 2,100 orders more than its customers count', format('district %s/%s', w, d)
FROM district_orders FULL JOIN district_new_orders USING (w, d)
FULL JOIN (SELECT c_w_id AS w, c_d_id AS d, sum(c_delivery_cnt) AS received FROM customer GROUP BY 1, 2) customers USING (w, d)
WHERE (placed - coalesce(waiting, 0) = 2100 + received) IS NOT TRUE

UNION ALL
SELECT 12, 'a customer''s balance and payments add up to the deliveries', format('customer %s/%s/%s', w, d, c)
FROM customer_totals WHERE c_balance + c_ytd_payment IS DISTINCT FROM delivered

-- The specification has no condition for the stock, although most changed pages are there.
UNION ALL
SELECT 13, 'an item''s stock counts what has been ordered since the load', format('stock %s/%s', w, i)
FROM (SELECT w_id AS w, i FROM warehouse, generate_series(1, 100000) i) loaded
FULL JOIN (SELECT s_w_id AS w, s_i_id AS i, s_ytd, s_order_cnt FROM stock) supplies USING (w, i)
FULL JOIN (
    SELECT ol_supply_w_id AS w, ol_i_id AS i, sum(ol_quantity) AS quantity, count(*) AS lines FROM order_line WHERE ol_o_id > 3000
    GROUP BY 1, 2) ordered USING (w, i)
WHERE (s_ytd, s_order_cnt) IS DISTINCT FROM (coalesce(quantity, 0), coalesce(lines, 0));
