package images

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/registry"
	"github.com/docker/docker/client"
)

// pull makes the engine fetch ref from its registry, and returns the image's ID.
func pull(ctx context.Context, cli *client.Client, ref string, say func(string)) (string, error) {
	var received atomic.Int64
	defer during(say, func() string {
		if n := received.Load(); n > 0 {
			return fmt.Sprintf("pulling image %s: %d MB received", ref, n/1e6)
		}
		return "pulling image " + ref
	})()
	answer, err := cli.ImagePull(ctx, ref, image.PullOptions{RegistryAuth: login(ref)})
	if err != nil {
		return "", err
	}
	layers := map[string]int64{}
	err = readMessages(answer, func(m message) {
		if m.Status == "Downloading" {
			received.Add(m.ProgressDetail.Current - layers[m.ID])
			layers[m.ID] = m.ProgressDetail.Current
		}
	})
	if err != nil {
		return "", err
	}
	id, err := find(ctx, cli, ref)
	if id == "" && err == nil {
		err = errors.New("the docker engine ended the pull without the image")
	}
	return id, err
}

// login returns the encoded login for the registry of ref from the docker command's
// config.json, or "" if that file has none. It runs no credential helper.
func login(ref string) string {
	named, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return ""
	}
	for server, auth := range storedLogins() {
		host, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(server, "https://"), "http://"), "/")
		if host == "index.docker.io" { // docker login's name for the default registry
			host = "docker.io"
		}
		pair, err := base64.StdEncoding.DecodeString(auth.Auth)
		if host != reference.Domain(named) || err != nil || len(pair) == 0 {
			continue
		}
		user, password, _ := strings.Cut(string(pair), ":")
		encoded, _ := registry.EncodeAuthConfig(registry.AuthConfig{Username: user, Password: password, IdentityToken: auth.IdentityToken, ServerAddress: server})
		return encoded
	}
	return ""
}

// storedLogins returns the logins of config.json by server. An unreadable file has none,
// since public images need no login.
func storedLogins() map[string]registry.AuthConfig {
	dir := os.Getenv("DOCKER_CONFIG")
	if dir == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return nil
		}
		dir = filepath.Join(home, ".docker")
	}
	var config struct {
		Auths map[string]registry.AuthConfig
	}
	if text, err := os.ReadFile(filepath.Join(dir, "config.json")); err != nil || json.Unmarshal(text, &config) != nil {
		return nil
	}
	return config.Auths
}
