// Runs one kfake broker with its data on disk, until SIGTERM or SIGINT.
package main

import (
	"flag"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/twmb/franz-go/pkg/kfake"
)

func main() {
	port := flag.Int("port", 0, "the port on 127.0.0.1")
	dataDir := flag.String("data-dir", "", "the data directory")
	flag.Parse()
	if *port == 0 || *dataDir == "" {
		log.Fatal("usage: kfake --port PORT --data-dir DIR")
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, os.Interrupt)
	// Without SyncWrites, kfake writes to the page cache, as ottla and Apache Kafka do.
	cluster, err := kfake.NewCluster(
		kfake.Ports(*port),
		kfake.DataDir(*dataDir),
		kfake.AllowAutoTopicCreation(),
		kfake.DefaultNumPartitions(1),
	)
	if err != nil {
		log.Fatal(err)
	}
	<-stop
	cluster.Close()
}
