package objectstore

import (
	"context"
	"slices"
	"strings"
	"testing"
)

// S3's limits: https://docs.aws.amazon.com/AmazonS3/latest/userguide/qfacts.html.
func TestPartSizes_CoverMaximumS3ObjectSize(t *testing.T) {
	t.Parallel()
	const maxParts, maxObjectBytes, maxPartBytes = 10_000, 5 << 40, 5 << 30
	total := 0
	for sent := range maxParts {
		size := defaultSizes().next(sent)
		if size > maxPartBytes || size%(256<<10) != 0 { // Google requires multiples of 256 KiB
			t.Fatalf("part %d has %d bytes", sent+1, size)
		}
		total += size
	}
	if total < maxObjectBytes {
		t.Errorf("%d parts have room for %d GiB", maxParts, total>>30)
	}
}

// partCounter is a fake service that records only the size of each part.
type partCounter struct {
	service
	sizes []int
}

func (c *partCounter) startUpload(context.Context, string) (upload, error) { return c, nil }
func (c *partCounter) abort(context.Context)                               {}

func (c *partCounter) put(_ context.Context, part []byte, _ bool) error {
	c.sizes = append(c.sizes, len(part))
	return nil
}

func TestPartSizes_GrowDuringLargeUpload(t *testing.T) {
	t.Parallel()
	c := &partCounter{}
	b := &Bucket{service: c, sizes: partSizes{bytes: 10, equal: 3, each: 2}}
	if err := b.Put(t.Context(), "x", strings.NewReader(strings.Repeat("x", 105))); err != nil {
		t.Fatal(err)
	}
	if want := []int{10, 10, 10, 20, 20, 30, 5}; !slices.Equal(c.sizes, want) {
		t.Errorf("parts of %v bytes, want %v", c.sizes, want)
	}
}
