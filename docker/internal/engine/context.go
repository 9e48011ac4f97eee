package engine

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/docker/client"
	"github.com/docker/go-connections/tlsconfig"
)

// This file reads the contexts of the docker command. The package
// github.com/docker/cli/cli/context/store documents the format of their files. torture does
// not import it, because it depends on the command's configuration, credential helpers and
// logger, and its module pins no versions of its dependencies.

// defaultContext is the docker command's name for the engine at DOCKER_HOST or, if that
// is not set, for the one on this machine.
const defaultContext = "default"

// An endpoint is the address of a Docker engine.
type endpoint struct {
	context string // name of the docker command's context with this address
	host    string // URL of the engine; "": that in DOCKER_HOST, or else the client's default
	tls     *tlsconfig.Options
}

// dockerConfig returns the directory of the docker command's configuration.
func dockerConfig() string {
	home, _ := os.UserHomeDir() // without a home directory, docker has no configuration either
	return cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(home, ".docker"))
}

// currentContext returns the name of the context that the docker command would use.
// DOCKER_HOST has priority over DOCKER_CONTEXT, and that over config.json. If config.json
// cannot be read, the result is the default context, as for the docker command.
func currentContext() string {
	if os.Getenv(client.EnvOverrideHost) != "" {
		return defaultContext
	}
	if name := os.Getenv("DOCKER_CONTEXT"); name != "" {
		return name
	}
	var config struct {
		CurrentContext string `json:"currentContext"`
	}
	if b, err := os.ReadFile(filepath.Join(dockerConfig(), "config.json")); err != nil || json.Unmarshal(b, &config) != nil {
		return defaultContext
	}
	return cmp.Or(config.CurrentContext, defaultContext)
}

// currentEndpoint returns the address of the engine that the docker command would use. It
// does not connect. An engine behind SSH is an error.
func currentEndpoint() (endpoint, error) {
	e := endpoint{context: currentContext()}
	if e.context != defaultContext {
		if err := e.read(filepath.Join(dockerConfig(), "contexts")); err != nil {
			return e, fmt.Errorf("docker context %q: %w (docker context ls lists the contexts; DOCKER_CONTEXT or DOCKER_HOST selects another engine)", e.context, err)
		}
	}
	if host := cmp.Or(e.host, os.Getenv(client.EnvOverrideHost)); strings.HasPrefix(host, "ssh://") {
		return e, fmt.Errorf("the docker engine at %s%s: torture does not speak SSH. Forward the engine's socket by ssh -nNT -L /tmp/docker.sock:/var/run/docker.sock %s, "+
			"set DOCKER_HOST=unix:///tmp/docker.sock, and run with --publish and an address of that machine", host, e.of(), host)
	}
	return e, nil
}

// of returns the context as a part of a message, such as ` (docker context "remote")`.
// For the default context, it returns "".
func (e endpoint) of() string {
	if e.context == defaultContext {
		return ""
	}
	return fmt.Sprintf(" (docker context %q)", e.context)
}

// read sets e.host and e.tls from the docker command's files about the context e.context.
// dir is the folder with the files of all contexts.
func (e *endpoint) read(dir string) error {
	hash := sha256.Sum256([]byte(e.context))
	id := hex.EncodeToString(hash[:])
	path := filepath.Join(dir, "meta", id, "meta.json")
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var meta struct {
		Endpoints map[string]struct {
			Host          string
			SkipTLSVerify bool
		}
	}
	if err := json.Unmarshal(b, &meta); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	docker, ok := meta.Endpoints["docker"]
	if !ok {
		return fmt.Errorf("%s names no docker endpoint", path)
	}
	e.host = docker.Host
	// Without any of these files, the connection does not use TLS.
	options := tlsconfig.Options{InsecureSkipVerify: docker.SkipTLSVerify, ExclusiveRootPools: true}
	secure := docker.SkipTLSVerify
	for name, to := range map[string]*string{"ca.pem": &options.CAFile, "cert.pem": &options.CertFile, "key.pem": &options.KeyFile} {
		file := filepath.Join(dir, "tls", id, "docker", name)
		switch _, err := os.Stat(file); {
		case err == nil:
			*to, secure = file, true
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	if secure {
		e.tls = &options
	}
	return nil
}

// configure is an option for a new client, which then connects to e.
func (e endpoint) configure(cli *client.Client) error {
	if e.context == defaultContext {
		return client.FromEnv(cli)
	}
	if e.tls != nil {
		config, err := tlsconfig.Client(*e.tls)
		if err != nil {
			return fmt.Errorf("docker context %q: %w", e.context, err)
		}
		secure := &http.Client{Transport: &http.Transport{TLSClientConfig: config}, CheckRedirect: client.CheckRedirect}
		if err := client.WithHTTPClient(secure)(cli); err != nil {
			return err
		}
	}
	return errors.Join(client.WithHost(cmp.Or(e.host, client.DefaultDockerHost))(cli), client.WithVersionFromEnv()(cli))
}
