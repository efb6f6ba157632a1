// visit VISITS: asks the broker once for each visit with franz-go. One line each: "in", or why not.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type visit struct{ Address, CA, Own, Mechanism, Secret string }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (v visit) try() error {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(v.CA)))
	options := []kgo.Opt{kgo.SeedBrokers(v.Address), kgo.DialTLSConfig(config)}
	if v.Own != "" {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(v.Own, v.Own))}
	} else {
		options = append(options, kgo.SASL(map[string]sasl.Mechanism{
			"PLAIN":         plain.Auth{User: "alice", Pass: v.Secret}.AsMechanism(),
			"SCRAM-SHA-256": scram.Auth{User: "alice", Pass: v.Secret}.AsSha256Mechanism(),
			"SCRAM-SHA-512": scram.Auth{User: "alice", Pass: v.Secret}.AsSha512Mechanism(),
			"OAUTHBEARER":   oauth.Auth{Token: v.Secret}.AsMechanism(),
		}[v.Mechanism]))
	}
	client := must(kgo.NewClient(options...))
	defer client.Close()
	return client.Ping(context.Background())
}

func main() {
	var visits []visit
	must(0, json.Unmarshal([]byte(os.Args[1]), &visits))
	for _, v := range visits {
		if err := v.try(); err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("in")
		}
	}
}
