CREATE TABLE reservations (id text PRIMARY KEY)
CREATE TABLE charges (id text PRIMARY KEY)
