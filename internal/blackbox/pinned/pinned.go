// Package pinned remembers the images that a command has found or built. The command and the processes
// of its runs then test the same images, even if a source or a tag changes meanwhile.
package pinned

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// variable passes the images to a child process, as words KEY=ID.
const variable = "TORTURE_PINNED_IMAGES"

type contextKey struct{}

// NewContext returns a context that remembers images. It begins with those of the parent process.
func NewContext(ctx context.Context) context.Context {
	ids := new(sync.Map)
	for word := range strings.FieldsSeq(os.Getenv(variable)) {
		key, id, _ := strings.Cut(word, "=")
		ids.Store(key, id)
	}
	return context.WithValue(ctx, contextKey{}, ids)
}

// idsOf returns the IDs of ctx by key. Without NewContext, they are empty at each call.
func idsOf(ctx context.Context) *sync.Map {
	if ids, ok := ctx.Value(contextKey{}).(*sync.Map); ok {
		return ids
	}
	return new(sync.Map)
}

// keyOf returns a hash, since the arguments of a build may be long or secret.
func keyOf(declared system.Image) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(histories.Encode(declared)))
}

// Add remembers id as the image of a declaration.
func Add(ctx context.Context, declared system.Image, id string) {
	idsOf(ctx).Store(keyOf(declared), id)
}

// Image returns the declaration with its remembered ID, or unchanged if there is none.
func Image(ctx context.Context, declared system.Image) system.Image {
	if id, ok := idsOf(ctx).Load(keyOf(declared)); ok {
		declared.ID = id.(string)
	}
	return declared
}

// Env returns the entry of a child's environment that gives it the images of ctx.
func Env(ctx context.Context) string {
	var words []string
	for key, id := range idsOf(ctx).Range {
		words = append(words, fmt.Sprintf("%s=%s", key, id))
	}
	return variable + "=" + strings.Join(words, " ")
}
