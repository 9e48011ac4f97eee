package images

import (
	"strings"
	"testing"

	"github.com/distribution/reference"

	"github.com/torture-harness/torture/system"
)

var etcd = system.Recipe{Module: "go.etcd.io/etcd/server/v3", Version: "v3.7.4", Binary: "etcd"}

func bookworm(packages ...string) system.Recipe {
	return system.Recipe{Suite: "bookworm", Packages: packages}
}

// A changed name makes every user build the image again.
func TestRecipeName(t *testing.T) {
	const redis = "torture-redis-sentinel-redis-server:bookworm-d2d7382bdd88"
	for _, test := range []struct {
		recipe system.Recipe
		prefix string
	}{
		{etcd, "torture-etcd:v3.7.4-857c49b34a81"},
		{bookworm("redis-server", "redis-sentinel"), redis},
		{bookworm("redis-sentinel", "redis-server", "redis-server"), redis},
		{bookworm(), "torture-debian:bookworm-"},
		{bookworm("g++"), "torture-g:bookworm-"},
		{bookworm(strings.Repeat("a", 300)), "torture-aaa"},
		{system.Recipe{Module: "a.test/b", Version: "v2.0.0+incompatible", Binary: "My_.DB"}, "torture-my-db:v2.0.0-incompatible-"},
	} {
		if err := validateRecipe(test.recipe); err != nil {
			t.Error(err)
		}
		got := recipeName(test.recipe, "amd64")
		if _, err := reference.ParseNormalizedNamed(got); err != nil || !strings.HasPrefix(got, test.prefix) || got == recipeName(test.recipe, "arm64") {
			t.Errorf("%+v: got %s, %v; want %s…, for amd64 only", test.recipe, got, err, test.prefix)
		}
	}
}

func TestInvalidRecipes(t *testing.T) {
	mod := func(module, version, pkg, binary string) system.Recipe {
		return system.Recipe{Module: module, Version: version, Package: pkg, Binary: binary}
	}
	for want, recipes := range map[string][]system.Recipe{
		"want either":   {{}, {Module: "a.test/b", Suite: "bookworm"}},
		`suite "`:       {{Packages: []string{"sed"}}, {Suite: "bookworm contrib"}, {Suite: "bookworm\n"}},
		"one Debian":    {bookworm("-y"), bookworm("./a.deb"), bookworm("redis*"), bookworm("sed-"), bookworm("sed grep"), bookworm("")},
		`module "`:      {mod("-x", "v1.0.0", "", "b"), mod("../b", "v1.0.0", "", "b")},
		"exact version": {mod("a.test/b", "latest", "", "b"), mod("a.test/b", "v1.2", "", "b"), mod("a.test/b", "", "", "b")},
		"not v2":        {mod("a.test/b", "v2.0.0", "", "b")},
		"import path":   {mod("a.test/b", "v1.0.0", "a.test/bc", "b"), mod("a.test/b", "v1.0.0", "a.test/b/...", "b")},
		`binary "`:      {mod("a.test/b", "v1.0.0", "", ""), mod("a.test/b", "v1.0.0", "", "../b")},
	} {
		for _, r := range recipes {
			if err := Validate(system.Image{Recipe: &r}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", r, err, want)
			}
		}
	}
}
