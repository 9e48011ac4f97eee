package dbserver

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// RedisAdminPassword is that of the user default, which has all rights at each server and Sentinel.
const RedisAdminPassword = "the-password-of-the-administrator"

// redisPassword is the same at all servers, so that one login serves replicas and clusters.
var redisPassword = rand.Text()

// Redis starts a server without persistence. Its user app may use only torture's keys, and no dangerous command but INFO.
// Admin takes a line of redis-cli.
func Redis(t testing.TB, o Options) Server {
	t.Helper()
	return startRedis(t, o, fmt.Sprintf("save \"\"\nmasterauth %s\nrepl-diskless-sync-delay 0\nuser app on >%s ~torture_* +@all -@dangerous -@admin +info\n", RedisAdminPassword, redisPassword))
}

// RedisSentinel starts a Sentinel that monitors the server at primary by the name main. It needs no other
// Sentinel's consent to consider that server down. Its URL has the passwords of both.
func RedisSentinel(t testing.TB, primary string) Server {
	t.Helper()
	s := startRedis(t, Options{Args: []string{"--sentinel"}}, fmt.Sprintf(`sentinel monitor main %s 1
sentinel auth-pass main %s
sentinel down-after-milliseconds main 1000
sentinel failover-timeout main 3000
`, strings.Replace(primary, ":", " ", 1), RedisAdminPassword))
	s.URL = strings.Replace(s.URL, "redis", "redis+sentinel", 1) + "/main?sentinel_password=" + RedisAdminPassword
	return s
}

func startRedis(t testing.TB, o Options, conf string) Server {
	t.Helper()
	server, cli := Program(t, "redis-server", "redis-server"), Program(t, "redis-tools", "redis-cli")
	s, dir := Server{Address: FreeAddress(t), Password: redisPassword}, Dir(t)
	host, port, _ := net.SplitHostPort(s.Address)
	conf += fmt.Sprintf("bind %s\ndir %s\nrequirepass %s\n", host, dir, RedisAdminPassword)
	s.URL = fmt.Sprintf("redis://app:%s@%s", s.Password, s.Address)
	args := []string{"-h", host, "-p", port}
	if a := o.Authority; a == nil {
		conf += "port " + port + "\n"
	} else {
		conf += fmt.Sprintf("port 0\ntls-port %s\ntls-cert-file %s\ntls-key-file %s\ntls-ca-cert-file %s\ntls-auth-clients optional\n", port, a.Certificate, a.Key, a.Root)
		s.URL = strings.Replace(s.URL, "redis", "rediss", 1) + "?cacert=" + a.Root
		args = append(args, "--tls", "--cacert", a.Root, "--cert", a.Certificate, "--key", a.Key)
	}
	path := filepath.Join(dir, "redis.conf")
	if err := os.WriteFile(path, []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	Start(t, exec.Command(server, append([]string{path}, o.Args...)...))
	admin := func(command string) (string, error) {
		cmd := exec.Command(cli, append(args, "--no-raw")...)
		cmd.Env, cmd.Stdin = append(os.Environ(), "REDISCLI_AUTH="+RedisAdminPassword), strings.NewReader(command+"\n")
		output, err := Output(cmd)
		if strings.Contains(output, "(error)") || strings.Contains(output, "Could not connect") { // its exit code is 0
			err = cmp.Or(err, fmt.Errorf("redis-cli: %s: %s", command, output))
		}
		return strings.TrimSpace(output), err
	}
	Await(t, "Redis answers", func() error { _, err := admin("ROLE"); return err })
	s.Admin = func(command string) string {
		t.Helper()
		output, err := admin(command)
		if err != nil {
			t.Fatal(err)
		}
		return output
	}
	return s
}
