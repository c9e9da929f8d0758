-- The nine tables of `bench orders`, and the random values that the population and the transactions share.
-- The keys follow the rows, in keys.sql. Tables whose rows are updated in place leave free space for the new versions.

CREATE TYPE address AS (street_1 varchar(20), street_2 varchar(20), city varchar(20), state char(2), zip char(9));

CREATE TABLE warehouse (
    w_id int, w_name varchar(10), w_address address, w_tax numeric(4, 4), w_ytd numeric(16, 2)
) WITH (fillfactor = 50);

CREATE TABLE district (
    d_w_id int, d_id int, d_name varchar(10), d_address address, d_tax numeric(4, 4), d_ytd numeric(16, 2), d_next_o_id int
) WITH (fillfactor = 50);

CREATE TABLE customer (
    c_w_id int, c_d_id int, c_id int, c_first varchar(16), c_middle char(2), c_last varchar(16), c_address address, c_phone char(16),
    c_since timestamptz, c_credit char(2), c_credit_lim numeric(12, 2), c_discount numeric(4, 4), c_balance numeric(12, 2),
    c_ytd_payment numeric(12, 2), c_payment_cnt int, c_delivery_cnt int, c_data varchar(500)
) WITH (fillfactor = 90);

CREATE TABLE history (
    h_c_w_id int, h_c_d_id int, h_c_id int, h_w_id int, h_d_id int, h_date timestamptz, h_amount numeric(6, 2), h_data varchar(24)
);

CREATE TABLE orders (
    o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamptz, o_carrier_id int, o_ol_cnt int, o_all_local boolean
);

CREATE TABLE new_order (no_w_id int, no_d_id int, no_o_id int);

CREATE TABLE order_line (
    ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_supply_w_id int, ol_delivery_d timestamptz, ol_quantity int,
    ol_amount numeric(6, 2), ol_dist_info char(24)
);

CREATE TABLE item (i_id int, i_im_id int, i_name varchar(24), i_price numeric(5, 2), i_data varchar(50));

-- s_dist has 24 characters for each of the ten districts.
CREATE TABLE stock (
    s_w_id int, s_i_id int, s_quantity int, s_ytd int, s_order_cnt int, s_remote_cnt int, s_dist char(240), s_data varchar(50)
) WITH (fillfactor = 90);

-- NURand: a skewed number from low to high. The shift is the specification's constant C.
CREATE FUNCTION nurand(mask int, low int, high int, shift int) RETURNS int
RETURN ((random(0, mask) | random(low, high)) + shift) % (high - low + 1) + low;

CREATE FUNCTION percent(share int) RETURNS boolean
RETURN random(1, 100) <= share;

CREATE FUNCTION syllable(digit int) RETURNS text IMMUTABLE
RETURN ('{BAR,OUGHT,ABLE,PRI,PRES,ESE,ANTI,CALLY,ATION,EING}'::text[])[digit + 1];

-- The last name of a number from 0 to 999.
CREATE FUNCTION last_name(number int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    RETURN syllable(number / 100) || syllable(number / 10 % 10) || syllable(number % 10);
END $$;
