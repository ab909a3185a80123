// Starts the image with the Kafka module of Testcontainers for Go.
package main

import (
	"context"
	"log"
	"os"
	"os/exec"

	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	ctx := context.Background()
	container, err := kafka.Run(ctx, "ottla:"+os.Getenv("PINNED_TAG"))
	if err != nil {
		log.Fatal(err)
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		log.Fatal(err)
	}
	if output, err := exec.Command("../round-trip", brokers[0]).CombinedOutput(); err != nil {
		log.Fatalf("%v: %s", err, output)
	}
	if err := container.Terminate(ctx); err != nil {
		log.Fatal(err)
	}
}
