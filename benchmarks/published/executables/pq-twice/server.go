// Stores each order with one statement, and never repeats it.
package main

import (
	"database/sql"
	"log"
	"net/http"

	_ "github.com/lib/pq"
)

func main() {
	db, err := sql.Open("postgres", "host=db user=postgres sslmode=disable connect_timeout=2")
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/", func(response http.ResponseWriter, request *http.Request) {
		if _, err := db.Exec("insert into orders values ($1)", request.URL.RawQuery); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		}
	})
	log.Fatal(http.ListenAndServe(":8000", nil))
}
