// This example processes each order exactly once, from one database through Kafka to another, even if processes are killed:
//
//	outbox service     takes orders, and writes each with its event in one SQL transaction
//	outbox relay       publishes the events in Kafka transactions
//	outbox consumer    adds up what each customer has spent
package main

import (
	"context"
	_ "embed"
	"errors"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

//go:embed schema.sql
var schema string

const ordersTopic = "orders"

func main() {
	log.SetFlags(log.Ltime | log.Lmsgprefix)
	parts := map[string]func(context.Context, *pgxpool.Pool) error{"service": serve, "relay": relay, "consumer": consume}
	name := os.Args[len(os.Args)-1]
	part := parts[name]
	if part == nil {
		log.Fatal("usage: outbox service | relay | consumer")
	}
	log.SetPrefix(name + ": ")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	db, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	// After any error, start over as if the process had been killed, so that there is only one recovery path.
	for ctx.Err() == nil {
		if err = prepare(ctx, db); err == nil {
			err = part(ctx, db)
		}
		if ctx.Err() == nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}

// prepare creates any missing tables and topics.
func prepare(ctx context.Context, db *pgxpool.Pool) error {
	if _, err := db.Exec(ctx, schema); err != nil {
		return err
	}
	client, err := kgo.NewClient(brokers())
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	compacted := map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}
	_, err = admin.CreateTopic(ctx, 1, -1, compacted, publishedTopic)
	if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
		_, err = admin.CreateTopic(ctx, 3, -1, nil, ordersTopic)
	}
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

func brokers() kgo.Opt {
	return kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA"), ",")...)
}
