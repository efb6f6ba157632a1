CREATE TABLE outbox (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  aggregatetype text NOT NULL,
  aggregateid text NOT NULL,
  type text NOT NULL,
  payload jsonb
);
CREATE PUBLICATION outbox FOR TABLE outbox;
CREATE ROLE debezium LOGIN REPLICATION;
GRANT SELECT ON outbox TO debezium;
