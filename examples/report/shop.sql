CREATE TABLE products (
  id serial PRIMARY KEY,
  name text NOT NULL,
  category text NOT NULL,
  stock integer NOT NULL DEFAULT 0,
  description text
);

CREATE TABLE orders (
  id serial PRIMARY KEY,
  product_id integer,
  cents integer NOT NULL,
  ordered_on date NOT NULL DEFAULT current_date
);

INSERT INTO products (name, category) VALUES ('Green tea', 'drinks'), ('Coffee', 'drinks'), ('Teapot', 'kitchen');
INSERT INTO orders (product_id, cents) VALUES (1, 450), (2, 900), (3, 2500), (1, 450);
