// Package idempotent is the vocabulary of the workload idempotency of real systems. It reads the
// workload's operations for the generator, the checker, the claims and the explanations. It judges nothing.
//
// A request is what a user wants done once, such as a payment. It has an idempotency key, and belongs
// to an account. Each attempt sends the request once. An effect is what the service stores for a request,
// and a delivery is the arrival of an effect downstream.
package idempotent

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// The names of the operations. The key of each is an account.
const (
	Submit     = "submit"
	Effects    = "effects"
	Downstream = "downstream"
)

const (
	// KeyInUse is the error of an attempt that the service refuses because it knows the idempotency key.
	KeyInUse = "key-in-use"
	// LastRepeat is the field that marks an attempt among the final operations. It is sent only once, and
	// its key may still be in use, so it need not succeed.
	LastRepeat = "last-repeat"

	keyMember = "idempotency-key"
)

// An Effect is an element of the result of Effects. Key and ID are texts without JSON's quotes, so
// the ids 7 and "7" are equal.
type Effect struct{ Key, ID string }

// Argument returns the value of a Submit with this idempotency key.
func Argument(key string) json.RawMessage { return histories.Encode(map[string]string{keyMember: key}) }

// KeyOf returns the idempotency key in the argument of a Submit or in an effect, or "" if there is none.
func KeyOf(object []byte) string { return nameOf(jsontext.Field(object, keyMember)) }

// IsLastRepeat reports whether op i of h invokes a Submit with the field LastRepeat.
func IsLastRepeat(h histories.History, i int) bool {
	return h.F(i) == Submit && string(h.Ext(i, LastRepeat)) == "true"
}

// IDOf returns the id of the effect in the result of a Submit.
func IDOf(result []byte) (string, error) {
	if member := jsontext.Field(result, "id"); member != nil {
		result = member
	}
	id := nameOf(result)
	if id == "" {
		return "", errors.New(`want the id of the effect: a number or a string that is not empty, alone or as the member "id" of an object`)
	}
	return id, nil
}

// ParseEffects returns the effects in the result of Effects.
func ParseEffects(result []byte) (all []Effect, err error) {
	const want = `an object with "id" and "` + keyMember + `"`
	err = eachElement(result, want, func(element []byte) bool {
		e := Effect{KeyOf(element), nameOf(jsontext.Field(element, "id"))}
		all = append(all, e)
		return e.Key != "" && e.ID != ""
	})
	return all, err
}

// ParseDeliveries returns the ids in the result of Downstream.
func ParseDeliveries(result []byte) (ids []string, err error) {
	err = eachElement(result, "the id of an effect", func(element []byte) bool {
		id := nameOf(element)
		ids = append(ids, id)
		return id != ""
	})
	return ids, err
}

// eachElement returns an error unless list is an array whose elements are all accepted. A client in
// Go encodes an empty list as null.
func eachElement(list []byte, want string, accept func(element []byte) bool) (err error) {
	if jsontext.Null(list) {
		return nil
	}
	isList := jsontext.Elements(list, func(element []byte) {
		if err == nil && !accept(element) {
			err = fmt.Errorf("the element %.80s is not %s", element, want)
		}
	})
	if !isList {
		return fmt.Errorf("want a list, of which each element is %s", want)
	}
	return err
}

// nameOf returns the text of a JSON string or number, and "" for any other value.
func nameOf(value []byte) string {
	switch {
	case len(value) == 0:
	case value[0] == '"':
		return string(jsontext.Unquote(value))
	case value[0] == '-', '0' <= value[0] && value[0] <= '9':
		return string(value)
	}
	return ""
}
