package kube_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	oci "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/torture-harness/torture/internal/hunt/kube/registry"
)

// helperArgument makes the test program talk to the registry, which only the cluster's network reaches.
const helperArgument = "registry-helper"

func TestMain(m *testing.M) {
	if len(os.Args) < 4 || os.Args[1] != helperArgument {
		os.Exit(m.Run())
	}
	if err := help(os.Args[2], os.Args[3], os.Args[4:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// helper returns the command "tags REPOSITORY" or "push REPOSITORY DIRECTORY [ENTRYPOINT...]".
func (c *cluster) helper(args ...string) *exec.Cmd {
	self, _ := os.Executable() // else the command fails
	return c.inside("admin", append([]string{self, helperArgument}, args...)...)
}

func help(action, name string, args []string) error {
	if action == "push" {
		repository, err := registry.Parse("http://" + registryHost + "/" + name)
		if err != nil {
			return err
		}
		config := oci.ImageConfig{Entrypoint: args[1:], Env: []string{"PATH=/bin"}}
		return repository.Push(context.Background(), "1", registry.Content{Arch: runtime.GOARCH, Layers: args[:1], Config: config})
	}
	answer, err := http.Get("http://" + registryHost + "/v2/" + name + "/tags/list")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	var list struct{ Tags []string }
	err = json.NewDecoder(answer.Body).Decode(&list)
	fmt.Print(strings.Join(list.Tags, " "))
	return err
}
