package redis

import (
	"cmp"
	"context"
	"crypto/rand"
)

// A proxy such as twemproxy lacks the commands that concern a whole server. But it forwards a script to the server of its key.
const (
	infoScript = `return redis.call('INFO')`
	// removalScript deletes the keys in one step of a scan, and returns the next cursor.
	removalScript = `local step = redis.call('SCAN', ARGV[1], 'MATCH', ARGV[2], 'COUNT', 1000)
for _, key in ipairs(step[2]) do redis.call('UNLINK', key) end
return step[1]`
)

// behindProxy calls f once for each server behind the proxy of l, until f returns an error. It finds the servers by random keys.
func (d *driver) behindProxy(ctx context.Context, l *link, f func(backend) error) error {
	const triesPerServer = 10 // a further server of the same weight is then missed less than once in 100 times
	found := map[string]bool{}
	for tries := 0; tries <= triesPerServer*len(found); tries++ {
		b := backend{key: d.prefix() + "{" + rand.Text() + "}"}
		reply, err := l.call(ctx, b.askInfo()...)
		if err != nil {
			return err
		}
		b.info = infoIn(reply)
		if found[b.info["run_id"]] {
			continue
		}
		found[b.info["run_id"]], tries = true, 0
		err = f(b)
		if err != nil {
			return err
		}
	}
	return nil
}

// removeBehindProxy deletes the run's keys at each server behind the proxy of l.
func (d *driver) removeBehindProxy(ctx context.Context, l *link) error {
	return d.behindProxy(ctx, l, func(b backend) error {
		for cursor := "0"; ; {
			reply, err := l.call(ctx, "EVAL", removalScript, 1, b.key, cursor, d.prefix()+"*")
			cursor = cmp.Or(text(reply), "0")
			if err != nil || cursor == "0" {
				return err
			}
		}
	})
}
