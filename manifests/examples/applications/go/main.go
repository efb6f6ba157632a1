package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func secret(key string) string {
	value, err := os.ReadFile(filepath.Join(os.Getenv("KAFKA_SECRET_DIR"), key))
	if err != nil {
		log.Fatal(err)
	}
	return string(value)
}

func main() {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(secret("ca.crt"))) {
		log.Fatal("ca.crt contains no certificate")
	}
	auth := scram.Auth{User: secret("username"), Pass: secret("password")}
	mechanism := auth.AsSha512Mechanism()
	if secret("sasl.mechanism") == "SCRAM-SHA-256" {
		mechanism = auth.AsSha256Mechanism()
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(secret("bootstrap.servers"), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(mechanism),
		kgo.ConsumerGroup("shop.go"),
		kgo.ConsumeTopics("shop.orders"),
		kgo.Rack(os.Getenv("KAFKA_CLIENT_RACK")),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	order := &kgo.Record{Topic: "shop.orders", Value: []byte(rand.Text())}
	if err := client.ProduceSync(ctx, order).FirstErr(); err != nil {
		log.Fatalf("Failed to produce: %v", err)
	}
	log.Printf("Produced %s", order.Value)

	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil && ctx.Err() == nil {
			log.Printf("Failed to fetch: %v", err)
		}
		fetches.EachRecord(func(record *kgo.Record) { log.Printf("Consumed %s", record.Value) })
	}
}
