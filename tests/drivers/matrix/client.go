// The drivers for Go. See ../README.md.
package main

import (
	"bufio"
	"database/sql"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	_ "github.com/jackc/pgx/v4/stdlib"
	_ "github.com/lib/pq"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	login := fmt.Sprintf("host=localhost port=%s dbname=app user=%s password=app %s", os.Args[2], os.Args[3], os.Args[4])
	driver, style, _ := strings.Cut(os.Args[1], ":")
	db := must(sql.Open(driver, login))
	var transaction *sql.Tx

	for input := bufio.NewScanner(os.Stdin); input.Scan(); fmt.Println("ok") {
		request := strings.Split(input.Text(), "\t")
		number, text := must(strconv.Atoi(request[1])), request[2]
		switch request[0] {
		case "begin":
			transaction = must(db.Begin())
		case "commit":
			check(transaction.Commit())
		case "query":
			must(db.Exec(text, number))
		case "prepared":
			if style != "prepare" {
				must(transaction.Exec(text, number))
				break
			}
			statement := must(transaction.Prepare(text))
			must(statement.Exec(number))
			statement.Close() // Applications defer this call, and so ignore its error.
		}
	}
}
