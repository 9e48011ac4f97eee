package kube_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// redisAddress is a port of node1. The cluster has no proxy for Services, so the pod uses the network of its node.
const redisAddress = controlAddress + "1:6379"

// redisSet is a StatefulSet of one Redis that syncs each write. Its parameters are the mounts, and the directory of the volume.
const redisSet = `{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "redis"}, "spec": {
	"selector": {"matchLabels": {"app": "redis"}},
	"template": {"metadata": {"labels": {"app": "redis"}}, "spec": {
		"nodeSelector": {"kubernetes.io/hostname": "node1"}, "hostNetwork": true,
		"containers": [{"name": "redis", "image": "` + registryHost + `/redis:1", "workingDir": "/data", "volumeMounts": [%s],
			"command": ["/bin/redis-server", "--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always"],
			"readinessProbe": {"tcpSocket": {"port": 6379}, "periodSeconds": 1}}],
		"volumes": [{"name": "data", "hostPath": {"path": %q}}]}}}}`

var writesOutage = regexp.MustCompile(`writes: .* drill-1`)

// testDrill deletes the pod of a Redis under load. Its acknowledged writes survive only on a volume.
func testDrill(t *testing.T, s site) {
	s.pushRedis(t)
	for _, c := range []struct {
		name, mounts string
		code         int
		says         string
	}{
		{"without a volume", "", 1, "The only fault of the run: the command “kubectl delete pod redis-0”"},
		{"with a volume", `{"name": "data", "mountPath": "/data"}`, 0, "availability under load"},
	} {
		t.Run(c.name, func(t *testing.T) {
			kubectl := func(line string) string { return s.kubectl(t, line+" --namespace "+s.user) }
			s.write(t, "redis.json", fmt.Sprintf(redisSet, c.mounts, t.TempDir()))
			kubectl("create --filename " + filepath.Join(s.cluster.dir, "redis.json"))
			defer kubectl("delete statefulset redis --cascade=foreground")
			kubectl("rollout status statefulset redis --timeout 5m")
			const uid = "get pod redis-0 --output jsonpath={.metadata.uid}"
			before := kubectl(uid)
			run := s.start(t, "run --at redis://"+redisAddress+" --workload counter --time-limit 16s", "--fault", "kubectl delete pod redis-0")
			run.want(t, c.code, c.says, "torture cannot verify")
			if kubectl(uid) == before {
				t.Error("the pod was not replaced")
			}
			if !writesOutage.MatchString(run.out.String()) {
				t.Error("the result has no outage of writes that the drill has caused")
			}
		})
	}
}

// pushRedis makes the image redis:1 from Debian's packages. The server is a link to redis-check-rdb there.
func (c *cluster) pushRedis(t *testing.T) {
	c.copyWithLibraries(t, "redis", c.packages+"/usr/bin/redis-check-rdb", "/bin/redis-server")
	libraries, _ := filepath.Glob(c.packages + "/usr/lib/*/lib*.so.?")
	for _, path := range libraries {
		c.copyWithLibraries(t, "redis", path, strings.TrimPrefix(path, c.packages))
	}
	must(t, c.helper("push", "redis", filepath.Join(c.dir, "redis")))
}
