// The application of six-tests.test.ts with franz-go.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func connect(options ...kgo.Opt) *kgo.Client {
	seeds := kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
	client, err := kgo.NewClient(append(options, seeds, kgo.ClientID("app"), kgo.MetadataMinAge(20*time.Millisecond))...)
	if err != nil {
		panic(err)
	}
	return client
}

func send(topic, value, kind string) {
	var options []kgo.Opt
	if kind != "idempotent" {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	client := connect(options...)
	defer client.Close()
	if client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr() == nil {
		fmt.Println("sent")
	} else {
		fmt.Println("failed")
	}
}

func consume(running context.Context, group, topic string) {
	client := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(50*time.Millisecond),
		kgo.HeartbeatInterval(100*time.Millisecond), kgo.SessionTimeout(5*time.Minute), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
			if len(added) > 0 {
				fmt.Println("assigned")
			}
		}))
	for running.Err() == nil {
		client.PollFetches(running).EachRecord(func(record *kgo.Record) { fmt.Println("record", string(record.Value)) })
		_ = client.CommitUncommittedOffsets(running)
	}
	client.Close()
	fmt.Println("left")
}

func main() {
	leaving := make(chan struct{})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch words := strings.Fields(lines.Text()); words[0] {
		case "send":
			send(words[1], words[2], words[3])
		case "join":
			running, leave := context.WithCancel(context.Background())
			go func() { <-leaving; leave() }()
			go consume(running, words[1], words[2])
		default:
			leaving <- struct{}{}
		}
	}
}
