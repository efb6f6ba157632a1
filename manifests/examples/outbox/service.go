package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

type order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Amount   int64  `json:"amount"`
}

// serve accepts orders at PUT /orders/ID. The client chooses the ID, so it can safely retry a request.
func serve(ctx context.Context, db *pgxpool.Pool) error {
	mux := http.NewServeMux()
	server := &http.Server{Addr: os.Getenv("LISTEN"), Handler: mux}
	context.AfterFunc(ctx, func() { server.Close() })
	mux.HandleFunc("PUT /orders/{id}", func(answer http.ResponseWriter, request *http.Request) {
		var one order
		if err := json.NewDecoder(request.Body).Decode(&one); err != nil {
			http.Error(answer, err.Error(), http.StatusBadRequest)
			return
		}
		one.ID = request.PathValue("id")
		if err := place(request.Context(), db, one); err != nil {
			log.Print(err)
			http.Error(answer, "try again", http.StatusServiceUnavailable)
			return
		}
		answer.WriteHeader(http.StatusNoContent)
	})
	return server.ListenAndServe()
}

// place writes the order and its event, or neither. It writes the table first, so that the row lock orders the events
// of concurrent changes to the same row.
func place(ctx context.Context, db *pgxpool.Pool, one order) error {
	event, err := json.Marshal(one)
	if err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		done, err := tx.Exec(ctx, `INSERT INTO orders (id, customer, amount) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`,
			one.ID, one.Customer, one.Amount)
		if err != nil || done.RowsAffected() == 0 {
			return err
		}
		_, err = tx.Exec(ctx, `INSERT INTO outbox (topic, key, value) VALUES ($1, $2, $3)`, ordersTopic, one.Customer, event)
		return err
	})
}
