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

func TestCache_TakeRemovesWhatGetOrPutHasStored(t *testing.T) {
	t.Parallel()
	c := lru.New(10, func(_, value string) int64 { return int64(len(value)) })
	for _, value := range []string{"first", "second"} {
		if got := c.GetOrPut("key", func() string { return value }); got != "first" {
			t.Errorf("offering %q: got %q, want the first value", value, got)
		}
	}
	got := c.Take("key")
	if values, bytes := c.Size(); got != "first" || values != 0 || bytes != 0 {
		t.Errorf("took %q and left %d values with %d bytes, want the first value and an empty cache", got, values, bytes)
	}
}
