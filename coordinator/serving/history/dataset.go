package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// dataset describes the data from which a version reads histories.
type dataset struct {
	key        datasetKey
	id         string
	multiSkill string         // how answers with several skills are read
	maskKey    []byte         // the key that masks its student IDs
	asWritten  bool           // value for mask.Masker.AsWritten
	unseen     bool           // value for mask.Masker.Unseen
	zone       *time.Location // the zone in which dates without a time of day were read
	parts      *lake.Manifest // nil if students cannot be looked up in the dataset

	recheckAt time.Time // when to check again for missing data; zero if the data is not missing
}

// readingKey is the same for all versions that read the same answers for each student.
type readingKey struct {
	dataset, multiSkill, zone string
	asWritten, unseen         bool
}

func (d *dataset) readingKey() readingKey {
	return readingKey{dataset: d.id, multiSkill: d.multiSkill, zone: d.zone.String(), asWritten: d.asWritten, unseen: d.unseen}
}

// retryMissing is the delay before missing data is checked again. A job may have recreated the data in the meantime.
const retryMissing = 10 * time.Minute

// datasetKey identifies a dataset as one version reads it. It changes when a student is erased from the data.
type datasetKey struct {
	manifest string // of the version
	// dataset and extraction replace those in the manifest, unless dataset is empty.
	dataset, extraction string
}

// choicesOf returns the datasets that a version may read, in order of preference. Its training data comes last.
func (s *Store) choicesOf(v *wire.ModelVersion) (keys []datasetKey) {
	var fed []wire.FedDataset
	if s.Fed != nil {
		fed = s.Fed(v)
	}
	for _, d := range fed {
		if d.HasOnlyAttempts() {
			return keys
		}
		if d.Dataset != wire.ErasedFile {
			keys = append(keys, datasetKey{v.Manifest, d.Dataset, d.Extraction})
		}
	}
	if r := v.Remaining; r != nil {
		return append(keys, datasetKey{v.Manifest, r.Dataset, r.Extraction})
	}
	return append(keys, datasetKey{manifest: v.Manifest})
}

// datasetOf returns the first of a version's choices that exists and has a known mask key, or a dataset without parts.
// hasSkipped reports whether a better choice was missing.
func (s *Store) datasetOf(ctx context.Context, v *wire.ModelVersion) (d *dataset, hasSkipped bool, err error) {
	for _, key := range s.choicesOf(v) {
		d, err = s.cachedDataset(ctx, v, key)
		if err != nil || d.parts != nil {
			return d, hasSkipped, err
		}
		hasSkipped = hasSkipped || !d.recheckAt.IsZero()
	}
	return &dataset{}, hasSkipped, nil
}

// cachedDataset returns a dataset, from the cache if possible. If the data was deleted, it returns a placeholder without
// parts, and checks again after retryMissing.
func (s *Store) cachedDataset(ctx context.Context, v *wire.ModelVersion, key datasetKey) (*dataset, error) {
	d := s.datasets.Get(key)
	isCurrent := d != nil && (d.recheckAt.IsZero() || time.Now().Before(d.recheckAt))
	if isCurrent {
		return d, nil
	}
	d, err := s.openDataset(ctx, v, key)
	if isDeleted(err) {
		d = s.missingDataset(v, err)
	} else if err != nil {
		return nil, fmt.Errorf("read the dataset of %s@%d: %w", v.Model, v.Version, err)
	}
	s.datasets.Put(key, d)
	return d, nil
}

// openDataset reads the manifests that describe a dataset. The result has no parts if there is no dataset, or if the
// dataset is masked with an unknown key.
func (s *Store) openDataset(ctx context.Context, v *wire.ModelVersion, key datasetKey) (*dataset, error) {
	m, err := s.readManifest(ctx, v, key)
	if err != nil {
		return nil, err
	}
	d := &dataset{key: key, id: m.Dataset, multiSkill: m.MultiSkill, zone: time.UTC}
	if v.Starter && m.MultiSkill == lake.Repeat {
		d.multiSkill = lake.First // as for its attempts and its bulk scores
	}
	if d.id == "" {
		return d, nil
	}

	parts, err := lake.ReadManifest(ctx, s.Blobs, d.id)
	if err != nil {
		return nil, err
	}
	known := slices.Index(s.fingerprints, parts.Mask)
	if known < 0 {
		s.Logger.Warn("student histories lack the answers of a dataset, because it is masked with a key other than mask.key",
			"model", v.Model, "version", v.Version, "masked_with", parts.Mask, "known_keys", s.fingerprints)
		return d, nil
	}
	d.maskKey = s.keys[known]

	if lake.ValidHash(m.Extraction) {
		extraction, err := lake.ReadExtraction(ctx, s.Blobs, m.Extraction)
		if err != nil {
			return nil, err
		}
		d.asWritten = extraction.MasksAsWritten()
		d.unseen = extraction.MasksUnseen()
		d.zone, err = time.LoadLocation(extraction.TimeZone)
		if err != nil {
			return nil, fmt.Errorf("%w: load the time zone of the extraction: %w", lake.ErrCorrupt, err)
		}
	}
	parts.Skills = nil // the list can be long and is not needed
	d.parts = parts
	return d, nil
}

// readManifest reads a version's manifest, and replaces the hashes of its data with those that key selects.
func (s *Store) readManifest(ctx context.Context, v *wire.ModelVersion, key datasetKey) (*wire.ModelManifest, error) {
	text, err := lake.Read(ctx, s.Blobs, v.Manifest)
	if err != nil {
		return nil, err
	}
	var m wire.ModelManifest
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, fmt.Errorf("%w: manifest: %w", lake.ErrCorrupt, err)
	}
	if key.dataset != "" {
		m.Dataset = key.dataset
		m.Extraction = key.extraction
	} else if s.Extraction != nil {
		m.Extraction = s.Extraction(v, m.Extraction)
	}
	return &m, nil
}

// isDeleted reports whether an error means that the data was deleted.
func isDeleted(err error) bool { return errors.Is(err, lake.ErrNotFound) }

// missingDataset logs that a version's dataset is missing, and returns an empty placeholder.
func (s *Store) missingDataset(v *wire.ModelVersion, err error) *dataset {
	s.Logger.Warn("student histories lack the answers of a dataset, because it no longer exists",
		"model", v.Model, "version", v.Version, "error", err)
	return &dataset{recheckAt: time.Now().Add(retryMissing)}
}

// mask returns the masked ID that the dataset uses for a student.
func (d *dataset) mask(student string) string {
	m := mask.New(d.maskKey) // not reused, because a Masker caches every student
	m.AsWritten = d.asWritten
	m.Unseen = d.unseen
	return m.Mask(student)
}
