package lru_test

import (
	"testing"

	"cohort/dataplane/support/lru"
)

func TestCache_StaysWithinByteLimit(t *testing.T) {
	t.Parallel()
	c := lru.New(10, func(key, value string) int64 { return int64(len(key) + len(value)) })
	for _, key := range []string{"a", "b", "c"} {
		c.Put(key, "123")
		c.Get("a")
	}
	if c.Get("a") != "123" || c.Get("b") != "" || c.Get("c") != "123" {
		t.Error("the value that was used last went, or another stayed")
	}
	c.Put("a", "12345")
	if n, bytes := c.Size(); n != 2 || bytes != 10 || c.Get("a") != "12345" {
		t.Errorf("%d values, %d bytes", n, bytes)
	}
	c.Put("d", "longer than the cache")
	if n, bytes := c.Size(); n != 1 || bytes != 22 || c.Get("d") == "" {
		t.Errorf("%d values, %d bytes: the last one always stays", n, bytes)
	}
}
