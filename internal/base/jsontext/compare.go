package jsontext

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math/big"
)

// IsNumber reports whether text is a number in JSON.
func IsNumber(text []byte) bool {
	return isNatural(text) || len(text) > 0 && (text[0] == '-' || '0' <= text[0] && text[0] <= '9') && text[len(text)-1] > ' ' && json.Valid(text)
}

// isNatural reports whether text has only digits, and no leading zero.
func isNatural(text []byte) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}
	return len(text) == 1 || len(text) > 1 && text[0] != '0'
}

// CompareNumbers compares two numbers in JSON. They may be too large for 64 bits:
// CockroachDB's timestamps have 29 digits.
func CompareNumbers(a, b []byte) int {
	if isNatural(a) && isNatural(b) {
		return cmp.Or(cmp.Compare(len(a), len(b)), bytes.Compare(a, b))
	}
	const bits = 256
	x, _, errX := big.ParseFloat(string(a), 10, bits, big.ToNearestEven)
	y, _, errY := big.ParseFloat(string(b), 10, bits, big.ToNearestEven)
	if errX != nil || errY != nil { // an exponent beyond 32 bits
		return bytes.Compare(a, b)
	}
	return x.Cmp(y)
}
