// This program writes a bbolt file, which is the format of Trivy's database. Its argument is the file.
// Its input is a JSON list of entries, each with the path of its buckets, a key and a value.
package main

import (
	"encoding/json"
	"log"
	"os"

	bolt "go.etcd.io/bbolt"
)

type entry struct {
	Buckets []string
	Key     string
	Value   json.RawMessage
}

func put(tx *bolt.Tx, one entry) error {
	bucket, err := tx.CreateBucketIfNotExists([]byte(one.Buckets[0]))
	for _, name := range one.Buckets[1:] {
		if err == nil {
			bucket, err = bucket.CreateBucketIfNotExists([]byte(name))
		}
	}
	if err != nil {
		return err
	}
	return bucket.Put([]byte(one.Key), one.Value)
}

func main() {
	var entries []entry
	if err := json.NewDecoder(os.Stdin).Decode(&entries); err != nil {
		log.Fatal(err)
	}
	db, err := bolt.Open(os.Args[1], 0o644, nil)
	if err != nil {
		log.Fatal(err)
	}
	for _, one := range entries {
		if err := db.Update(func(tx *bolt.Tx) error { return put(tx, one) }); err != nil {
			log.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		log.Fatal(err)
	}
}
