package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consume adds up what each customer has spent. If it is killed between the database commit and the offset commit, it
// receives the same records again and deduplicates them with the inbox table.
func consume(ctx context.Context, db *pgxpool.Pool) error {
	// With static membership, a restarted consumer gets its partitions back immediately. Otherwise they would stay
	// unassigned until its session times out after 45 s.
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(brokers(), kgo.ConsumerGroup("spent"), kgo.InstanceID(name), kgo.ConsumeTopics(ordersTopic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollRecords(ctx, 500)
		if err := fetches.Err(); err != nil {
			return err
		}
		err := pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
			for _, record := range fetches.Records() {
				if err := handle(ctx, tx, record); err != nil {
					return err
				}
			}
			// This exceeds the topic's retention, so these records cannot be redelivered.
			_, err := tx.Exec(ctx, `DELETE FROM inbox WHERE seen_at < now() - interval '30 days'`)
			return err
		})
		if err != nil {
			return err
		}
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			return err
		}
	}
}

func handle(ctx context.Context, tx pgx.Tx, record *kgo.Record) error {
	var id string
	for _, header := range record.Headers {
		if header.Key == "id" {
			id = string(header.Value)
		}
	}
	if id == "" { // The relay did not produce this record. Failing on it would block the partition.
		log.Printf("Skipped a record without an ID: %s-%d, offset %d", record.Topic, record.Partition, record.Offset)
		return nil
	}
	added, err := tx.Exec(ctx, `INSERT INTO inbox (id) VALUES ($1) ON CONFLICT DO NOTHING`, id)
	if err != nil || added.RowsAffected() == 0 {
		return err
	}
	var one order
	if err := json.Unmarshal(record.Value, &one); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, `INSERT INTO spent (customer, amount) VALUES ($1, $2)
		ON CONFLICT (customer) DO UPDATE SET amount = spent.amount + excluded.amount`, one.Customer, one.Amount)
	return err
}
