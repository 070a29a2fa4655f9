package value

import (
	"hash/fnv"
	"strconv"
	"strings"
)

// Fold returns the number of a fold from its value in a file: a whole number is its own, and any other
// text, such as "test", has one beyond those of 32 bits.
func Fold(text string) int {
	text = strings.TrimSpace(text)
	whole, part, _ := strings.Cut(text, ".")
	if n, err := strconv.ParseInt(whole, 10, 32); err == nil && strings.Trim(part, "0") == "" {
		return int(n)
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(text)) // never fails
	return 1<<32 + int(h.Sum32())
}
