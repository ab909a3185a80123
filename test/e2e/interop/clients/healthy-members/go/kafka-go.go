//go:build kafka_go

package main

import (
	"context"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

// A Reader with a GroupID gives up its partitions while the application still has their records. A Generation waits for its functions.
func consume(name string) {
	dialer := &kafka.Dialer{ClientID: name, Timeout: time.Minute}
	consumers, err := kafka.NewConsumerGroup(kafka.ConsumerGroupConfig{
		ID:          group,
		Brokers:     []string{bootstrap},
		Topics:      []string{group},
		Dialer:      dialer,
		Timeout:     time.Minute,
		ErrorLogger: log.Default(),
	})
	exitOn(err)
	for {
		generation, err := consumers.Next(ctx)
		if err != nil {
			log.Print(err)
			continue
		}
		for _, assignment := range generation.Assignments[group] {
			generation.Start(func(ctx context.Context) { read(ctx, dialer, generation, assignment) })
		}
	}
}

func read(ctx context.Context, dialer *kafka.Dialer, generation *kafka.Generation, assignment kafka.PartitionAssignment) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: group, Partition: assignment.ID, Dialer: dialer})
	// Close waits for the pending fetch.
	defer func() { go reader.Close() }()
	exitOn(reader.SetOffset(assignment.Offset))
	for ctx.Err() == nil {
		record, err := reader.FetchMessage(ctx)
		if err == nil {
			offsets := map[string]map[int]int64{group: {assignment.ID: record.Offset + 1}}
			handle(dialer.ClientID, record.Value, func() error { return generation.CommitOffsets(offsets) })
		} else if ctx.Err() == nil {
			log.Print(err)
		}
	}
}
