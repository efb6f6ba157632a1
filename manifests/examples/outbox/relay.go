package main

import (
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This compacted, single-partition topic holds the IDs of the last published events, written in the same transaction.
const publishedTopic = "outbox.published"

type event struct {
	ID, Topic, Key string
	Value          []byte
}

// relay publishes the events in the outbox and then deletes them. It reads all rows instead of tracking a "last ID",
// because a transaction that commits late can add a lower one.
func relay(ctx context.Context, db *pgxpool.Pool) error {
	client, err := kgo.NewClient(brokers(), kgo.TransactionalID("outbox-relay"))
	if err != nil {
		return err
	}
	defer client.Close()
	published, err := lastPublished(ctx, client)
	if err != nil {
		return err
	}
	for {
		// On the first iteration, these are events that a previous relay published but did not get to delete.
		if len(published) > 0 {
			if _, err := db.Exec(ctx, `DELETE FROM outbox WHERE id = ANY($1::text[]::uuid[])`, published); err != nil {
				return err
			}
		}
		rows, _ := db.Query(ctx, `SELECT id::text, topic, key, value FROM outbox ORDER BY seq LIMIT 500`)
		events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[event])
		if err != nil {
			return err
		}
		published = nil
		if len(events) == 0 {
			time.Sleep(50 * time.Millisecond)
			continue
		}
		var records []*kgo.Record
		for _, one := range events {
			published = append(published, one.ID)
			records = append(records, &kgo.Record{Topic: one.Topic, Key: []byte(one.Key), Value: one.Value,
				Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(one.ID)}}})
		}
		records = append(records, &kgo.Record{Topic: publishedTopic, Key: []byte("ids"), Value: []byte(strings.Join(published, " "))})
		if err := publish(client, records...); err != nil {
			return err
		}
	}
}

// publish writes all records or none. After an error, lastPublished determines the outcome. It is not cancellable,
// because an open transaction would block consumers.
func publish(client *kgo.Client, records ...*kgo.Record) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(context.Background(), records...).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(context.Background(), kgo.TryCommit)
}

// lastPublished first publishes a marker. That fences any earlier relay that is still running, so everything that
// relay published precedes the marker.
func lastPublished(ctx context.Context, client *kgo.Client) ([]string, error) {
	mark := rand.Text()
	if err := publish(client, &kgo.Record{Topic: publishedTopic, Key: []byte("mark"), Value: []byte(mark)}); err != nil {
		return nil, err
	}
	reader, err := kgo.NewClient(brokers(), kgo.ConsumeTopics(publishedTopic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	var published []string
	for {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		for _, record := range fetches.Records() {
			if string(record.Key) == "ids" {
				published = strings.Fields(string(record.Value))
			} else if string(record.Value) == mark {
				return published, nil
			}
		}
	}
}
