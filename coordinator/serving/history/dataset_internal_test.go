package history

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// writeMaskedDataset writes a dataset in which the student "mia" has the given number of answers, and returns its ID.
func writeMaskedDataset(t *testing.T, blobs lake.Blobs, key string, answers int) string {
	t.Helper()
	masker := mask.New([]byte(key))
	events := lake.NewEvents()
	for k := range answers {
		check(t, events.Add(dataplane.Event{Student: masker.Mask("mia"), Time: int64(k), ID: fmt.Sprint(k), Skill: "verbs"}))
	}
	_, id, err := lake.WriteDataset(t.Context(), blobs, events, masker.Fingerprint())
	check(t, err)
	return id
}

// newStoreOfKeys returns a Store with the configured key. Each model's name is the key of its training data, which has
// three answers. If fedKey is not empty, each model also has a newer dataset with that key and five answers.
func newStoreOfKeys(t *testing.T, configured, fedKey string) *Store {
	t.Helper()
	blobs := lake.NewMemory()
	config := Config{MaskKey: []byte(configured), Blobs: blobs, Logger: slog.New(slog.DiscardHandler)}
	config.Version = func(model string, _ int) (*wire.ModelVersion, bool) {
		text, err := json.Marshal(wire.ModelManifest{Dataset: writeMaskedDataset(t, blobs, model, 3), MultiSkill: lake.Combine})
		check(t, err)
		manifest, err := lake.Write(t.Context(), blobs, text)
		check(t, err)
		return &wire.ModelVersion{Model: model, Manifest: manifest}, true
	}
	if fedKey != "" {
		fed := wire.FedDataset{Dataset: writeMaskedDataset(t, blobs, fedKey, 5), IDColumns: "columns"}
		config.Fed = func(*wire.ModelVersion) []wire.FedDataset { return []wire.FedDataset{fed} }
	}
	return New(config)
}

func countAnswersOfMia(t *testing.T, s *Store, model string) int {
	t.Helper()
	joined, err := s.Join(t.Context(), model, 1, attempts.NoAnswers("mia"))
	check(t, err)
	return len(joined.head)
}

func TestStore_ReadsTheNewestDatasetWithAKnownKey(t *testing.T) {
	t.Parallel()
	const public = mask.DefaultKey
	for name, c := range map[string]struct {
		configured, trained, fed string // mask keys
		wantAnswers              int
		wantKey                  string
	}{
		"no key, public data":      {trained: public, wantAnswers: 3, wantKey: public},
		"no key, secret data":      {trained: "north"},
		"own key, public data":     {configured: "north", trained: public, wantAnswers: 3, wantKey: public},
		"own key, own data":        {configured: "north", trained: "north", wantAnswers: 3, wantKey: "north"},
		"own key, other data":      {configured: "north", trained: "south", wantKey: "north"},
		"from public to own key":   {configured: "north", trained: public, fed: "north", wantAnswers: 5, wantKey: "north"},
		"from own to public key":   {configured: "north", trained: "north", fed: public, wantAnswers: 5, wantKey: public},
		"from public to other key": {configured: "north", trained: public, fed: "south", wantAnswers: 3, wantKey: public},
		"public key is configured": {configured: public, trained: public, wantAnswers: 3, wantKey: public},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStoreOfKeys(t, c.configured, c.fed)
			if got := countAnswersOfMia(t, s, c.trained); got != c.wantAnswers {
				t.Errorf("got %d answers, want %d", got, c.wantAnswers)
			}
			got, err := s.FingerprintOf(t.Context(), c.trained, 1)
			check(t, err)
			if want := mask.New([]byte(c.wantKey)).Fingerprint(); got != want {
				t.Errorf("fingerprint = %s, want %s, which identifies the key %q", got, want, c.wantKey)
			}
		})
	}
}

func TestStore_ReadsModelsWithDifferentKeys(t *testing.T) {
	t.Parallel()
	s := newStoreOfKeys(t, "north", "")
	for _, key := range []string{"north", mask.DefaultKey, "north"} {
		if got := countAnswersOfMia(t, s, key); got != 3 {
			t.Errorf("key %q: got %d answers, want 3", key, got)
		}
	}
}
