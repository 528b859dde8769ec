CREATE ROLE reader LOGIN PASSWORD 'secret' IN ROLE pg_read_all_data;
ALTER DATABASE postgres SET timezone = 'America/Los_Angeles';
CREATE EXTENSION citext;
CREATE TYPE tier AS ENUM ('bronze', 'silver', 'gold', 'platinum');
CREATE DOMAIN cash AS money;
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);

CREATE SCHEMA types;
CREATE TABLE types.sales AS SELECT i AS customer_id, (19.99 + i % 50)::numeric(8,2) AS price,
  (i % 51)::numeric(5,2) AS discount_pct, (100 + i % 800)::float8 AS grams,
  (enum_range(NULL::tier))[i % 4 + 1] AS tier, (ARRAY['', 'SPRING'])[i % 2 + 1] AS coupon,
  (ARRAY['ADS', 'ads', 'Ads', 'mail'])[i % 4 + 1]::citext AS source, (i % 50 * 40.5)::money::cash AS credit,
  timestamptz '2025-11-28 00:30-08' + i % 24 * interval '1 hour' AS paid,
  (ARRAY['NaN', 'Infinity', '1', '2'])[i % 4 + 1]::float8 AS score, 0.1::real AS rate,
  (ARRAY['DE', 'USA'])[i % 2 + 1]::char(3) AS market, time '08:00' + i % 4 * interval '1 hour' AS slot,
  (ARRAY['apple', 'Pear'])[i % 2 + 1] COLLATE "en-x-icu" AS fruit, 'a' COLLATE caseless AS folded
FROM generate_series(1, 4800) i;

CREATE SCHEMA parts;
CREATE TABLE parts.visits (customer_id int, year int) PARTITION BY LIST (year);
CREATE TABLE parts.visits_2024 PARTITION OF parts.visits FOR VALUES IN (2024);
CREATE TABLE parts.visits_2025 PARTITION OF parts.visits FOR VALUES IN (2025);
INSERT INTO parts.visits SELECT i, 2024 + i / 3001 FROM generate_series(1, 4000) i;

CREATE TABLE orders AS SELECT i AS customer_id, 20 + i % 21 AS total FROM generate_series(1, 3000) i;
CREATE TABLE returned_orders () INHERITS (orders);
INSERT INTO returned_orders SELECT i, 80 FROM generate_series(1, 1000) i;
CREATE SCHEMA archive;
CREATE TABLE archive.orders AS SELECT * FROM ONLY orders WHERE customer_id <= 700;

CREATE SCHEMA names;
CREATE TABLE names."Customer" (id int PRIMARY KEY, "loyaltyTier" text);
INSERT INTO names."Customer" SELECT i, chr(97 + i % 2) FROM generate_series(1, 3000) i;
CREATE TABLE names."Gift Card" (id int PRIMARY KEY, holder int REFERENCES names."Customer", "Face Value" int);
INSERT INTO names."Gift Card" SELECT i, CASE WHEN i <= 3000 THEN i END, i % 30 FROM generate_series(1, 3300) i;

CREATE SCHEMA shops;
CREATE TABLE shops.customers (shop_id int, customer_id int, PRIMARY KEY (shop_id, customer_id));
INSERT INTO shops.customers SELECT s, i FROM generate_series(1, 3) s, generate_series(1, 300) i;
CREATE TABLE shops.orders (shop_id int, customer_id int, FOREIGN KEY (shop_id, customer_id) REFERENCES shops.customers);
INSERT INTO shops.orders SELECT shop_id, nullif(customer_id, 1) FROM shops.customers, generate_series(1, 2);
