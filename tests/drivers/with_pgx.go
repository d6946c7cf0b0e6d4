// pgx with pgxpool. See README.md.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
)

func insertRow(pool *pgxpool.Pool) bool {
	_, err := pool.Exec(context.Background(), "INSERT INTO driver_rows VALUES ($1)", 1)
	if err != nil {
		fmt.Println("error", time.Now().UnixMilli(), strings.Join(strings.Fields(err.Error()), " "))
	}
	return err == nil
}

func runWorker(pool *pgxpool.Pool, worker int) {
	for {
		start := time.Now().UnixMilli()
		for !insertRow(pool) {
			time.Sleep(20 * time.Millisecond)
		}
		fmt.Println("ok", start, time.Now().UnixMilli(), worker)
		time.Sleep(25 * time.Millisecond)
	}
}

func main() {
	config, err := pgxpool.ParseConfig(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	config.MaxConns = 4
	pool, err := pgxpool.ConnectConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}
	for i := 0; i < 4; i++ {
		go runWorker(pool, i)
	}
	select {}
}
