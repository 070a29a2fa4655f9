package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// dataset describes the training data of a version.
type dataset struct {
	id         string
	multiSkill string         // how answers with several skills are read
	asWritten  bool           // value for mask.Masker.AsWritten
	unseen     bool           // value for mask.Masker.Unseen
	zone       *time.Location // the zone in which dates without a time of day were read
	parts      *lake.Manifest // nil if students cannot be looked up in the dataset

	recheckAt time.Time // when to check again for missing data; zero if the data is not missing
}

// retryMissing is the delay before missing data is checked again. A job may have recreated the data in the meantime.
const retryMissing = 10 * time.Minute

// datasetKey returns the cache key of a version's training data. The key changes when a student is erased from the
// data.
func datasetKey(v *wire.ModelVersion) string {
	if v.Remaining != nil {
		return v.Manifest + "/" + v.Remaining.Dataset
	}
	return v.Manifest
}

// datasetOf returns the training data of a version, from the cache if possible. If the data was deleted, it returns a
// placeholder without parts, and checks again after retryMissing.
func (s *Store) datasetOf(ctx context.Context, v *wire.ModelVersion) (*dataset, error) {
	d := s.datasets.Get(datasetKey(v))
	isCurrent := d != nil && (d.recheckAt.IsZero() || time.Now().Before(d.recheckAt))
	if isCurrent {
		return d, nil
	}
	d, err := s.openDataset(ctx, v)
	if isDeleted(err) {
		d = s.missingDataset(v, err)
	} else if err != nil {
		return nil, fmt.Errorf("read the training data of %s@%d: %w", v.Model, v.Version, err)
	}
	s.datasets.Put(datasetKey(v), d)
	return d, nil
}

// openDataset reads the manifests that describe a version's training data. The result has no parts if the version has
// no dataset, or if the dataset is masked with another key.
func (s *Store) openDataset(ctx context.Context, v *wire.ModelVersion) (*dataset, error) {
	m, err := s.readManifest(ctx, v)
	if err != nil {
		return nil, err
	}
	d := &dataset{id: m.Dataset, multiSkill: m.MultiSkill, zone: time.UTC}
	if d.id == "" {
		return d, nil
	}

	parts, err := lake.ReadManifest(ctx, s.Blobs, d.id)
	if err != nil {
		return nil, err
	}
	if parts.Mask != s.fingerprint {
		s.Logger.Warn("student histories start at the first live attempt: the model's training data is masked with a key other than mask.key",
			"model", v.Model, "version", v.Version, "masked_with", parts.Mask, "fingerprint", s.fingerprint)
		return d, nil
	}

	if m.Extraction != "" {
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

// readManifest reads a version's manifest, and updates the hashes of the data that erasures have rewritten since.
func (s *Store) readManifest(ctx context.Context, v *wire.ModelVersion) (*wire.ModelManifest, error) {
	text, err := lake.Read(ctx, s.Blobs, v.Manifest)
	if err != nil {
		return nil, err
	}
	var m wire.ModelManifest
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, fmt.Errorf("%w: manifest: %w", lake.ErrCorrupt, err)
	}
	if v.Remaining != nil {
		m.Dataset = v.Remaining.Dataset
		m.Extraction = v.Remaining.Extraction
	} else if s.Extraction != nil {
		m.Extraction = s.Extraction(v, m.Extraction)
	}
	return &m, nil
}

// isDeleted reports whether an error means that the data was deleted.
func isDeleted(err error) bool { return errors.Is(err, lake.ErrNotFound) }

// missingDataset logs that a version's training data is missing, and returns an empty placeholder.
func (s *Store) missingDataset(v *wire.ModelVersion, err error) *dataset {
	s.Logger.Warn("student histories start at the first live attempt: the model's training data no longer exists",
		"model", v.Model, "version", v.Version, "error", err)
	return &dataset{recheckAt: time.Now().Add(retryMissing)}
}

// mask returns the masked ID that dataset d uses for a student.
func (s *Store) mask(d *dataset, student string) string {
	m := mask.New(s.MaskKey) // not reused, because a Masker caches every student
	m.AsWritten = d.asWritten
	m.Unseen = d.unseen
	return m.Mask(student)
}
