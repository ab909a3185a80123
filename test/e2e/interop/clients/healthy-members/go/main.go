// member BOOTSTRAP GROUP: the members of a group with a client for Go. clients.ts describes the input and output, and builds this
// file with one of the others, in the module that pins that client.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
)

var (
	bootstrap, group = os.Args[1], os.Args[2]
	ctx              = context.Background()
	released         = make(chan struct{})
)

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func handle(name string, value []byte, commit func() error) {
	fmt.Println(name, "record", string(value))
	if string(value) == "slow" {
		<-released
	}
	if err := commit(); err != nil {
		fmt.Println(name, "failed", err)
	} else {
		fmt.Println(name, "committed")
	}
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if name, isJoin := strings.CutPrefix(lines.Text(), "join "); isJoin {
			go consume(name)
		} else {
			close(released)
		}
	}
}
