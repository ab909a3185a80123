// sarama STEP ADDRESS TOPIC; matrix.ts describes the steps.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/Shopify/sarama"
)

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		fmt.Printf("%d %s %s\n", record.Offset, record.Key, record.Value)
		session.MarkMessage(record, "")
		if record.Offset == 2 {
			break
		}
	}
	return nil
}

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	var err error
	if version, ok := os.LookupEnv("BROKER_VERSION"); ok {
		config.Version, err = sarama.ParseKafkaVersion(version)
		exitOn(err)
	}
	if retention, ok := os.LookupEnv("RETENTION"); ok {
		config.Consumer.Offsets.Retention, err = time.ParseDuration(retention)
		exitOn(err)
	}
	if codec, ok := os.LookupEnv("CODEC"); ok {
		exitOn(config.Producer.Compression.UnmarshalText([]byte(codec)))
	}
	return config
}

func main() {
	step, brokers, topic := os.Args[1], os.Args[2:3], os.Args[3]
	switch step {
	case "create":
		admin, err := sarama.NewClusterAdmin(brokers, newConfig())
		exitOn(err)
		exitOn(admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false))
	case "produce":
		producer, err := sarama.NewSyncProducer(brokers, newConfig())
		exitOn(err)
		var records []*sarama.ProducerMessage
		for n := range 3 {
			key, value := sarama.StringEncoder(fmt.Sprint("k", n)), sarama.StringEncoder(os.Getenv("VALUE"))
			records = append(records, &sarama.ProducerMessage{Topic: topic, Key: key, Value: value})
		}
		exitOn(producer.SendMessages(records))
	case "consume":
		group, err := sarama.NewConsumerGroup(brokers, topic, newConfig())
		exitOn(err)
		exitOn(group.Consume(context.Background(), []string{topic}, printer{}))
		exitOn(group.Close())
	}
}
