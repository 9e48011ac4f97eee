package redis

import (
	"context"
	"strconv"
	"strings"
	"sync"

	redigo "github.com/gomodule/redigo/redis"
)

// This file spreads the keys of a run over the slots of a cluster. The hashes of k0, k1 and so on lie in few narrow
// ranges, so each such key gets a hash tag. The tag depends on nothing but the key, since the shards may change during a run.

const (
	slotCount = 16384
	// The slots form sectorCount equal sectors, and the next key lies sectorStride sectors further. Both are Fibonacci
	// numbers, so any consecutive keys are spread evenly (Knuth, TAOCP 3, 6.4).
	sectorCount, sectorStride = 987, 610
	// spreadMax limits the keys that a run adds to reach each shard. Only a shard with about 1% of the slots needs more.
	spreadMax = 200
)

// tags returns the hash tag of each key, by its number modulo sectorCount.
var tags = sync.OnceValue(func() []string {
	bySector := map[int]string{}
	for n := 0; len(bySector) < sectorCount; n++ {
		tag := "{" + strconv.Itoa(n) + "}"
		bySector[int(slotOf(tag))*sectorCount/slotCount] = tag
	}
	byKey := make([]string, sectorCount)
	for n := range byKey {
		byKey[n] = bySector[n*sectorStride%sectorCount]
	}
	return byKey
})

// tagged returns the name of an object with its hash tag.
func tagged(name string) string {
	n, err := strconv.ParseUint(strings.TrimPrefix(name, "k"), 10, 64)
	if err != nil {
		return "{" + name + "}"
	}
	return tags()[n%sectorCount] + name
}

// spread returns the least number of consecutive keys that always reach each shard of the cluster of l.
func (l *link) spread(ctx context.Context) (int, error) {
	ranges, err := redigo.Values(l.call(ctx, "CLUSTER", "SLOTS"))
	var owners [slotCount]string
	for _, r := range ranges {
		first, _ := element(r, 0).(int64)
		last, _ := element(r, 1).(int64)
		for slot := max(first, 0); slot <= min(last, slotCount-1); slot++ {
			owners[slot] = text(element(r, 2, 2))
		}
	}
	return spreadOver(func(slot uint16) string { return owners[slot] }), err
}

// spreadOver returns the greatest distance from a key to the next one with the same owner, or spreadMax if that is less.
func spreadOver(ownerOf func(slot uint16) string) (distance int) {
	latest := map[string]int{}
	for n := range 2 * sectorCount {
		owner := ownerOf(slotOf(tags()[n%sectorCount]))
		if before, seen := latest[owner]; seen {
			distance = max(distance, n-before)
		}
		latest[owner] = n
	}
	return min(distance, spreadMax)
}

// slotOf returns the slot of a key with a hash tag: the tag's CRC16 (XMODEM) modulo 16384, as the
// specification of Redis Cluster defines it.
func slotOf(key string) (crc uint16) {
	for _, b := range []byte(key[strings.Index(key, "{")+1 : strings.Index(key, "}")]) {
		crc ^= uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ crc>>15*0x1021
		}
	}
	return crc % slotCount
}
