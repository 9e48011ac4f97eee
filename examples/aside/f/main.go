// Command f is a payment service on River. With the argument "worker", it charges the payments.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"example.org/aside/front"
	"example.org/aside/postgres"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

var pool = postgres.Open()

func main() {
	if len(os.Args) > 1 && os.Args[1] == "worker" {
		work()
	} else {
		serve()
	}
}

func open[T any](v T, err error) T {
	if err != nil {
		log.Fatal("open: ", err)
	}
	return v
}

func serve() {
	migrator := open(rivermigrate.New(riverpgxv5.New(pool), nil))
	front.Insist("migrate", func() error {
		_, err := migrator.Migrate(context.Background(), rivermigrate.DirectionUp, nil)
		return err
	})
	client := open(river.NewClient(riverpgxv5.New(pool), &river.Config{MaxAttempts: 1000})) // no job is discarded within a run
	front.ServePayments(front.Payments{
		Pay: func(ctx context.Context, id string) error {
			return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
				inserted, err := tx.Exec(ctx, "INSERT INTO payments VALUES ($1) ON CONFLICT DO NOTHING", id)
				if err == nil && inserted.RowsAffected() > 0 {
					_, err = client.InsertTx(ctx, tx, charge{id}, nil)
				}
				return err
			})
		},
		Accepted: postgres.Lister(pool, "payments", "id"),
		Charged:  postgres.Lister(pool, "charges", "id"),
		Close:    func() error { return nil },
	})
}

func work() {
	terminated := make(chan os.Signal, 1)
	workers := river.NewWorkers()
	river.AddWorker(workers, new(charger))
	timeout := time.Duration(front.Setting("JOB_TIMEOUT_MS")) * time.Millisecond
	client := open(river.NewClient(riverpgxv5.New(pool), &river.Config{
		Queues:               map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: front.Setting("MAX_WORKERS")}},
		Workers:              workers,
		FetchCooldown:        20 * time.Millisecond,
		JobTimeout:           timeout,
		RescueStuckJobsAfter: timeout * 3 / 2,
	}))
	front.Insist("start", func() error { return client.Start(context.Background()) })
	signal.Notify(terminated, syscall.SIGTERM)
	log.Print("serving")
	<-terminated
	if err := client.Stop(context.Background()); err != nil {
		log.Fatal("close: ", err)
	}
}

type charge struct{ Payment string }

func (charge) Kind() string { return "charge" }

type charger struct{ river.WorkerDefaults[charge] }

func (*charger) NextRetry(*river.Job[charge]) time.Time { return time.Now().Add(time.Second) }

// Work stores the charge and completes the job in one transaction. Only the job's present attempt may do so.
func (*charger) Work(ctx context.Context, job *river.Job[charge]) error {
	if n := len(job.Errors); n > 0 {
		log.Printf("payment %s: attempt %d follows: %s", job.Args.Payment, job.Attempt, job.Errors[n-1].Error)
	}
	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		const claim = "SELECT FROM river_job WHERE id = $1 AND attempt = $2 AND state = 'running' FOR UPDATE"
		if err := tx.QueryRow(ctx, claim, job.ID, job.Attempt).Scan(); err != nil {
			return fmt.Errorf("claim attempt %d: %w", job.Attempt, err)
		}
		if _, err := tx.Exec(ctx, "INSERT INTO charges VALUES ($1)", job.Args.Payment); err != nil {
			return err
		}
		_, err := river.JobCompleteTx[*riverpgxv5.Driver](ctx, tx, job)
		return err
	})
}
