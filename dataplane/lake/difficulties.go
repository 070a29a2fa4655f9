package lake

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/dataplane"
)

// ReadDifficulties reads the item difficulties from the blob in.Items. It returns an empty map if in is nil or in.Items
// is empty.
func ReadDifficulties(ctx context.Context, b Blobs, in *dataplane.Inputs) (map[string]dataplane.Difficulty, error) {
	items := map[string]dataplane.Difficulty{}
	if in == nil || in.Items == "" {
		return items, nil
	}
	text, err := Read(ctx, b, in.Items)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &items); err != nil {
		return nil, fmt.Errorf("%w: decode item difficulties %s: %w", ErrCorrupt, in.Items, err)
	}
	return items, nil
}
