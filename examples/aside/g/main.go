// Command g is a payment service on DBOS Transact. Each payment is a durable workflow.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"example.org/aside/front"
	"example.org/aside/postgres"
	"github.com/dbos-inc/dbos-transact-golang/dbos"
)

var (
	pool  = postgres.Open()
	grace = time.Duration(front.Setting("GRACE_MS")) * time.Millisecond
)

func main() {
	runtime, err := newContext(context.Background(), dbos.Config{
		AppName: "payments", ApplicationVersion: "1", DatabaseURL: postgres.URL, ExecutorID: os.Getenv("TORTURE_NODE"),
	})
	if err == nil {
		dbos.RegisterWorkflow(runtime, pay)
		err = dbos.Launch(runtime)
	}
	if err != nil {
		log.Fatal("open: ", err)
	}
	front.ServePayments(front.Payments{
		Pay: func(_ context.Context, id string) error {
			_, err := dbos.RunWorkflow(runtime, pay, id, dbos.WithWorkflowID(id))
			return err
		},
		Accepted: postgres.Lister(pool, "dbos.workflow_status", "workflow_uuid"),
		Charged:  postgres.Lister(pool, "charges", "id"),
		Close:    func() error { dbos.Shutdown(runtime, 5*time.Second); return nil },
	})
}

// pay reserves the amount, and charges it after a grace period.
func pay(ctx workflowContext, id string) (string, error) {
	err := insert(ctx, "reservations", id)
	if err == nil {
		_, err = dbos.Sleep(ctx, grace)
	}
	if err == nil {
		err = insert(ctx, "charges", id)
	}
	if err != nil {
		log.Printf("payment %s: %v", id, err)
	}
	return id, err
}

// insert is an idempotent step. Its body retries until it succeeds, so any error is the framework's.
func insert(ctx workflowContext, table, id string) error {
	_, err := dbos.RunAsStep(ctx, func(context.Context) (string, error) {
		front.Insist(table, func() error {
			_, err := pool.Exec(context.Background(), "INSERT INTO "+table+" VALUES ($1) ON CONFLICT DO NOTHING", id)
			return err
		})
		return id, nil
	}, dbos.WithStepName(table))
	return err
}
