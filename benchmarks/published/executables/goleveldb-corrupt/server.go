// Keeps values in goleveldb, and syncs each write. `server create` only creates the database.
package main

import (
	"errors"
	"log"
	"net/http"
	"os"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	db, err := leveldb.OpenFile("/data", nil)
	check(err)
	if len(os.Args) > 1 {
		check(db.Close())
		return
	}
	http.HandleFunc("/", func(response http.ResponseWriter, request *http.Request) {
		key := []byte(request.URL.Path)
		if request.Method == http.MethodPut {
			check(db.Put(key, []byte(request.URL.RawQuery), &opt.WriteOptions{Sync: true}))
		} else if value, err := db.Get(key, nil); errors.Is(err, leveldb.ErrNotFound) {
			http.NotFound(response, request)
		} else {
			check(err)
			_, _ = response.Write(value)
		}
	})
	check(http.ListenAndServe(":8000", nil))
}
