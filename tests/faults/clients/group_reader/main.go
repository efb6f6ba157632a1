// Runs franz-go group consumers. tests/faults/group_readers.py describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func consume(bootstrap, topic, name, rack string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.ConsumeTopics(topic), kgo.ClientID(name),
		kgo.ConsumerGroup(name), kgo.Rack(rack))
	if err != nil {
		log.Fatalf("Failed to create consumer %s: %v", name, err)
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Printf("Consumer %s failed to fetch: %v", name, err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println(name, record.Partition, record.Offset) })
	}
}

func main() {
	for _, consumer := range os.Args[3:] {
		name, rack, _ := strings.Cut(consumer, "=")
		go consume(os.Args[1], os.Args[2], name, rack)
	}
	select {}
}
