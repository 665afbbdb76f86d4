CREATE TABLE order_lines (
  id bigint PRIMARY KEY,
  cents bigint NOT NULL,
  ordered_on date,
  product text,
  category text,
  description text
);

-- The id is the category.
CREATE TABLE sales (
  id text PRIMARY KEY,
  orders bigint NOT NULL,
  cents bigint NOT NULL
);
