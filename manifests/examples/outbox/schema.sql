-- Every process runs this script at startup. The lock serializes them.
SELECT pg_advisory_xact_lock(1);

-- The service's own table, and the outbox of events to publish.
CREATE TABLE IF NOT EXISTS orders (
  id       text PRIMARY KEY,
  customer text NOT NULL,
  amount   bigint NOT NULL
);
CREATE TABLE IF NOT EXISTS outbox (
  id    uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  seq   bigint UNIQUE GENERATED ALWAYS AS IDENTITY,
  topic text NOT NULL,
  key   text NOT NULL,
  value jsonb NOT NULL
);

-- The IDs of processed events, and the consumer's results. These tables could be in another database.
CREATE TABLE IF NOT EXISTS inbox (
  id      uuid PRIMARY KEY,
  seen_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX IF NOT EXISTS inbox_seen_at ON inbox (seen_at);
CREATE TABLE IF NOT EXISTS spent (
  customer text PRIMARY KEY,
  amount   bigint NOT NULL
);
