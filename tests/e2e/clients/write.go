// write TOPIC VALUE: writes one record with franz-go, and knows only the Secret of a KafkaUser in /user.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func secret(key string) string {
	value, err := os.ReadFile("/user/" + key)
	if err != nil {
		log.Fatal(err)
	}
	return string(value)
}

func main() {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(secret("ca.crt")))
	login := scram.Auth{User: secret("username"), Pass: secret("password")}
	mechanism := login.AsSha512Mechanism()
	if secret("sasl.mechanism") == "SCRAM-SHA-256" {
		mechanism = login.AsSha256Mechanism()
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(secret("bootstrap.servers")),
		kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}), kgo.SASL(mechanism))
	if err == nil {
		err = client.ProduceSync(context.Background(), &kgo.Record{Topic: os.Args[1], Value: []byte(os.Args[2])}).FirstErr()
	}
	if err != nil {
		log.Fatal(err)
	}
}
