// Package postgres connects the payment services to their database.
package postgres

import (
	"context"
	"log"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// URL is the address of the service db.
const URL = "postgres://postgres@db:5432/postgres?sslmode=disable&connect_timeout=2&pool_max_conns=10"

// Open returns a pool that connects on its first use.
func Open() *pgxpool.Pool {
	pool, err := pgxpool.New(context.Background(), URL)
	if err != nil {
		log.Fatal("open: ", err)
	}
	return pool
}

// Lister returns a function that lists the values with a prefix in one column.
func Lister(pool *pgxpool.Pool, table, column string) func(context.Context, string) ([]string, error) {
	return func(ctx context.Context, prefix string) ([]string, error) {
		rows, _ := pool.Query(ctx, "SELECT "+column+" FROM "+table+" WHERE starts_with("+column+", $1)", prefix) // rows has the error too
		return pgx.CollectRows(rows, pgx.RowTo[string])
	}
}
