// Runs sarama group consumers. tests/faults/group_readers.py describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

type printer struct{ name string }

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (p printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		fmt.Println(p.name, record.Partition, record.Offset)
		session.MarkMessage(record, "")
	}
	return nil
}

func consume(bootstrap, topic, name, rack string) {
	config := sarama.NewConfig()
	config.ClientID, config.RackID = name, rack
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	// The default of older releases selects a Fetch version that has no rack.
	if !config.Version.IsAtLeast(sarama.V2_8_0_0) {
		config.Version = sarama.V2_8_0_0
	}
	group, err := sarama.NewConsumerGroup(strings.Split(bootstrap, ","), name, config)
	if err != nil {
		log.Fatalf("Failed to create consumer %s: %v", name, err)
	}
	for {
		if err := group.Consume(context.Background(), []string{topic}, printer{name}); err != nil {
			log.Printf("Consumer %s failed to consume: %v", name, err)
		}
	}
}

func main() {
	for _, consumer := range os.Args[3:] {
		name, rack, _ := strings.Cut(consumer, "=")
		go consume(os.Args[1], os.Args[2], name, rack)
	}
	select {}
}
