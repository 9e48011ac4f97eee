package images

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/registry"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"
)

// The default registry has one name in references, and another in config.json.
const (
	defaultRegistry       = "docker.io"
	defaultRegistryServer = "https://index.docker.io/v1/"
)

// logins says where the docker command keeps its logins. The library's own choice of a store does not
// suffice: a build needs the list of all registries, and the file must stand in for a helper that fails.
type logins struct {
	Auths       map[string]struct{} // registries that config.json names
	CredsStore  string              // credential helper for all registries
	CredHelpers map[string]string   // credential helpers by registry
	file        credentials.Store   // logins in config.json itself
}

// readLogins returns the docker command's logins. An unreadable file has none, since public images
// need no login.
func readLogins() (l logins) {
	dir := os.Getenv("DOCKER_CONFIG")
	if dir == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return l
		}
		dir = filepath.Join(home, ".docker")
	}
	path := filepath.Join(dir, "config.json")
	if text, err := os.ReadFile(path); err != nil || json.Unmarshal(text, &l) != nil {
		return logins{}
	}
	file, err := credentials.NewFileStore(path)
	if err != nil {
		return logins{}
	}
	l.file = file
	return l
}

// hostOf returns the registry that a key of config.json stands for, as references name it.
func hostOf(server string) string {
	host, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(server, "https://"), "http://"), "/")
	if host == "index.docker.io" {
		return defaultRegistry
	}
	return host
}

// at returns the login for a registry, or the zero value if there is none. A credential helper has
// priority over the file. If the helper fails, at returns its error together with the file's login.
func (l logins) at(ctx context.Context, host string) (login registry.AuthConfig, err error) {
	server := host
	if host == defaultRegistry {
		server = defaultRegistryServer
	}
	if helper := cmp.Or(l.CredHelpers[server], l.CredHelpers[host], l.CredsStore); helper != "" {
		if login, err = askHelper(ctx, helper, server); login != (registry.AuthConfig{}) {
			return login, nil
		}
	}
	for _, key := range slices.Sorted(maps.Keys(l.Auths)) {
		stored, _ := l.file.Get(ctx, key) // a malformed entry counts as none
		if hostOf(key) == host && stored != auth.EmptyCredential {
			return forEngine(stored, server), err
		}
	}
	return login, err
}

// all returns the logins for all registries that the file names, by server. docker login names a
// registry there even if a helper keeps the password.
func (l logins) all(ctx context.Context) map[string]registry.AuthConfig {
	all := map[string]registry.AuthConfig{}
	for _, key := range slices.Concat(slices.Collect(maps.Keys(l.Auths)), slices.Collect(maps.Keys(l.CredHelpers))) {
		if login, _ := l.at(ctx, hostOf(key)); login.ServerAddress != "" { // most are not needed
			all[login.ServerAddress] = login
		}
	}
	return all
}

// askHelper returns the login for server from a credential helper, or the zero value if it has none.
func askHelper(ctx context.Context, helper, server string) (login registry.AuthConfig, err error) {
	var found auth.Credential
	ended := make(chan error, 1)
	go func() {
		var err error
		found, err = credentials.NewNativeStore(helper).Get(ctx, server)
		ended <- err
	}()
	select {
	case err = <-ended:
	case <-ctx.Done(): // Get kills the helper, but would wait for a child that holds its output open
		return login, context.Cause(ctx)
	}
	switch {
	case errors.As(err, new(*json.SyntaxError)): // the output may have a password, so it is not quoted
		return login, fmt.Errorf("the credential helper %s did not print JSON", helper)
	case err != nil:
		return login, fmt.Errorf("the credential helper %s failed: %w", helper, err)
	case found.Password == "" && found.RefreshToken == "":
		return login, nil
	}
	return forEngine(found, server), nil
}

func forEngine(c auth.Credential, server string) registry.AuthConfig {
	return registry.AuthConfig{
		Username: c.Username, Password: c.Password, IdentityToken: c.RefreshToken, RegistryToken: c.AccessToken, ServerAddress: server,
	}
}
