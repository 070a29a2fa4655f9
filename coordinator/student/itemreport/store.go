package itemreport

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/dataplane/lake"
)

// Write stores the counts as JSON, and returns the hash of the blob.
func (c *Counts) Write(ctx context.Context, b lake.Blobs) (hash string, err error) {
	text, err := json.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("store the item counts: %w", err)
	}
	hash, err = lake.Write(ctx, b, text)
	if err != nil {
		return "", fmt.Errorf("store the item counts: %w", err)
	}
	return hash, nil
}

// Read reads counts that Write has stored.
func Read(ctx context.Context, b lake.Blobs, hash string) (*Counts, error) {
	text, err := lake.Read(ctx, b, hash)
	if err != nil {
		return nil, fmt.Errorf("read the item counts: %w", err)
	}
	c := &Counts{}
	if err := json.Unmarshal(text, c); err != nil {
		return nil, fmt.Errorf("read the item counts: %w", err)
	}
	return c, nil
}
