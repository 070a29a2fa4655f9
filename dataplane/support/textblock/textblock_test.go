package textblock

import (
	"bytes"
	"slices"
	"testing"
)

func TestAllocator_KeepsStringsOfAnyLength(t *testing.T) {
	t.Parallel()
	var a Allocator
	var got, want []string
	for length := 0; length < 3*blockBytes; length += 37 {
		text := bytes.Repeat([]byte{byte(length)}, length)
		want = append(want, string(text), string(text))
		got = append(got, a.FromBytes(text), a.Clone(string(text)))
		clear(text)
	}
	if !slices.Equal(got, want) {
		t.Error("a string differs from its input")
	}
}
