// kafka-go Conn|Client STEP ADDRESS TOPIC; matrix.ts describes the steps. The library has two implementations of the protocol.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
)

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	usesConn, step, address, topic := os.Args[1] == "Conn", os.Args[2], os.Args[3], os.Args[4]
	ctx := context.Background()
	topics := []kafka.TopicConfig{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}
	var records []kafka.Message
	for n := range 3 {
		records = append(records, kafka.Message{Key: fmt.Append(nil, "k", n), Value: []byte(os.Getenv("VALUE"))})
	}
	switch {
	case step == "create" && usesConn:
		conn, err := kafka.Dial("tcp", address)
		exitOn(err)
		exitOn(conn.CreateTopics(topics...))
	case step == "create":
		client := kafka.Client{Addr: kafka.TCP(address)}
		_, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: topics})
		exitOn(err)
	case step == "produce" && usesConn:
		conn, err := kafka.DialLeader(ctx, "tcp", address, topic, 0)
		exitOn(err)
		_, err = conn.WriteMessages(records...)
		exitOn(err)
	case step == "produce":
		writer := kafka.Writer{Addr: kafka.TCP(address), Topic: topic, BatchSize: len(records)}
		exitOn(writer.WriteMessages(ctx, records...))
	default:
		reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{address}, Topic: topic, GroupID: topic, MaxWait: time.Second})
		for range records {
			record, err := reader.ReadMessage(ctx)
			exitOn(err)
			fmt.Printf("%d %s %s\n", record.Offset, record.Key, record.Value)
		}
		exitOn(reader.Close())
	}
}
