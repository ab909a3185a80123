// With each attempt in a JSON list: writes a record and reads it. Prints one line for each attempt.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type attempt struct{ Name, Address, Mechanism, User, Password, Token, CA, KeyStore string }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func use(a attempt) error {
	options := []kgo.Opt{kgo.SeedBrokers(a.Address), kgo.RequestRetries(0), kgo.RecordRetries(0), kgo.UnknownTopicRetries(0)}
	if a.CA != "" {
		config := &tls.Config{RootCAs: x509.NewCertPool()}
		config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(a.CA)))
		if a.KeyStore != "" {
			config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(a.KeyStore, a.KeyStore))}
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	mechanisms := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: a.User, Pass: a.Password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: a.User, Pass: a.Password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: a.User, Pass: a.Password}.AsSha512Mechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: a.Token}.AsMechanism(),
	}
	if a.Mechanism != "" {
		options = append(options, kgo.SASL(mechanisms[a.Mechanism]))
	}
	client := must(kgo.NewClient(options...))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := client.Ping(ctx); err != nil {
		return err
	}
	written, err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(a.Name)}).First()
	if err != nil {
		return err
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(written.Offset)}})
	fetches := client.PollRecords(ctx, 1)
	if records := fetches.Records(); len(records) == 0 || string(records[0].Value) != a.Name {
		return fmt.Errorf("the record was not read: %v", fetches.Err())
	}
	return nil
}

func main() {
	var attempts []attempt
	must(0, json.Unmarshal([]byte(os.Args[1]), &attempts))
	for _, a := range attempts {
		if err := use(a); err != nil {
			fmt.Println(err)
		} else {
			fmt.Println("ok")
		}
	}
}
