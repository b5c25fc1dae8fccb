// SPDX-License-Identifier: Apache-2.0

// Orders writes and reads events with nothing but generated stubs.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
)

const usage = `usage: orders produce HOST:PORT[,...] TOPIC < orders.jsonl
       orders consume HOST:PORT[,...] TOPIC GROUP MEMBER_ID`

func main() {
	log.SetFlags(0)
	args := os.Args[1:]
	produces := len(args) == 3 && args[0] == "produce"
	consumes := len(args) == 5 && args[0] == "consume"
	if !produces && !consumes {
		log.Print(usage)
		os.Exit(2)
	}
	cluster, err := connect(args[1])
	if err != nil {
		log.Fatal(err)
	}
	if produces {
		err = produce(cluster, args[2], os.Stdin)
	} else {
		running, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = consume(running, cluster, args[2], args[3], args[4])
		stop()
	}
	if err != nil {
		log.Fatal(err)
	}
}
