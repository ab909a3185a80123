//go:build sarama

package main

import (
	"log"
	"time"

	"github.com/IBM/sarama"
)

type member struct {
	name   string
	client sarama.Client
}

func (*member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		handle(m.name, record.Value, func() error { return m.commit(session, record) })
	}
	return nil
}

// The session's own Commit returns no error.
func (m *member) commit(session sarama.ConsumerGroupSession, record *sarama.ConsumerMessage) error {
	coordinator, err := m.client.Coordinator(group)
	if err != nil {
		return err
	}
	request := &sarama.OffsetCommitRequest{
		Version:                 6,
		ConsumerGroup:           group,
		ConsumerID:              session.MemberID(),
		ConsumerGroupGeneration: session.GenerationID(),
	}
	request.AddBlockWithLeaderEpoch(group, record.Partition, record.Offset+1, -1, 0, "")
	response, err := coordinator.CommitOffset(request)
	if err != nil {
		return err
	}
	if code := response.Errors[group][record.Partition]; code != sarama.ErrNoError {
		return code
	}
	return nil
}

func consume(name string) {
	config := sarama.NewConfig()
	config.ClientID = name
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.Return.Errors = true
	client, err := sarama.NewClient([]string{bootstrap}, config)
	exitOn(err)
	consumers, err := sarama.NewConsumerGroupFromClient(group, client)
	exitOn(err)
	go func() {
		for err := range consumers.Errors() {
			log.Print(err)
		}
	}()
	for {
		if err := consumers.Consume(ctx, []string{group}, &member{name: name, client: client}); err != nil {
			log.Print(err)
			time.Sleep(config.Consumer.Group.Rebalance.Retry.Backoff)
		}
	}
}
