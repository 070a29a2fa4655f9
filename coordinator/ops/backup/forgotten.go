package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/archive"
)

// forgottenDir holds the list of erased students, with one file per version of the list. A restore reads these
// lists, so that it erases the students again if the snapshot predates their erasure.

const forgottenDir = "forgotten/"

// SaveForgotten stores the list of erased students in a backup directory or bucket. It does nothing for a zip file,
// which holds a single snapshot whose state contains the list at that time.
func SaveForgotten(ctx context.Context, location string, keys atrest.Keys, students []*wire.ForgottenStudent) error {
	if len(students) == 0 || !archive.IsStore(location) {
		return nil
	}
	text, err := json.Marshal(students)
	if err != nil {
		return fmt.Errorf("encode the list of erased students: %w", err)
	}
	store, err := archive.OpenStore(ctx, location)
	if err != nil {
		return err
	}
	defer store.Close() //nolint:errcheck // Put has already made the files durable
	to := encryptFiles(store, keys)
	name := forgottenDir + hashOf(text) + manifestSuffix
	if _, err := readForgotten(ctx, to, name); err == nil {
		return nil
	}
	return to.Put(ctx, name, bytes.NewReader(text))
}

// ReadForgotten returns the union of all lists of erased students in a backup location.
func ReadForgotten(ctx context.Context, from Reader) (students []wire.ForgottenStudent, err error) {
	var names []string
	if err := from.List(ctx, forgottenDir, func(name string, _ int64) { names = append(names, name) }); err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, name := range names {
		list, err := readForgotten(ctx, from, name)
		if err != nil {
			return nil, err
		}
		for _, s := range list {
			if !known[s.ID] {
				known[s.ID] = true
				students = append(students, s)
			}
		}
	}
	return students, nil
}

func readForgotten(ctx context.Context, from Reader, name string) (list []wire.ForgottenStudent, err error) {
	r, err := from.Open(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("read the list of erased students: %w", err)
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("read the list of erased students: %w", err)
	}
	if !strings.HasSuffix(name, hashOf(text)+manifestSuffix) {
		return nil, fmt.Errorf("%w: the list of erased students %s was altered", ErrCorrupt, name)
	}
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, fmt.Errorf("%w: read the list of erased students %s: %w", ErrCorrupt, name, err)
	}
	return list, nil
}
