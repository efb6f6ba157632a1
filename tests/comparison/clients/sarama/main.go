// Runs sarama producers. tests/comparison/client_process.py describes the input and the output.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

const queuedRecordsMax = 100_000

var acksLevels = map[string]sarama.RequiredAcks{"0": sarama.NoResponse, "1": sarama.WaitForLocal, "all": sarama.WaitForAll}

func produce(bootstrap, acks string, records <-chan *sarama.ProducerMessage) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.RequiredAcks = acksLevels[acks]
	producer, err := sarama.NewAsyncProducer(strings.Split(bootstrap, ","), config)
	if err != nil {
		log.Fatalf("Failed to create a producer: %v", err)
	}
	go func() {
		for record := range producer.Successes() {
			fmt.Println(record.Key, "ok")
		}
	}()
	go func() {
		for failure := range producer.Errors() {
			fmt.Printf("%s %q\n", failure.Msg.Key, failure.Err)
		}
	}()
	for record := range records {
		producer.Input() <- record
	}
}

func main() {
	queues := map[string]chan *sarama.ProducerMessage{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var name, acks, topic, key string
		var partition, size int32
		if _, err := fmt.Sscan(lines.Text(), &name, &acks, &topic, &partition, &key, &size); err != nil {
			log.Fatalf("Failed to parse %q: %v", lines.Text(), err)
		}
		if queues[name] == nil {
			queues[name] = make(chan *sarama.ProducerMessage, queuedRecordsMax)
			go produce(os.Args[1], acks, queues[name])
		}
		queues[name] <- &sarama.ProducerMessage{
			Topic: topic, Partition: partition, Key: sarama.StringEncoder(key), Value: make(sarama.ByteEncoder, size),
		}
	}
}
