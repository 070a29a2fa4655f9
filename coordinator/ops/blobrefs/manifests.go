package blobrefs

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// format says how to find the blobs that a blob refers to.
type format int

const (
	opaque   format = iota // refers to no blob
	partList               // a dataset, or the list of a journal segment's files
	shardSet
	featureSet
	modelManifest
	extraction
	// baseExtraction is an extraction on which a later, incremental extraction is based. Only its plans are needed,
	// because the later extraction contains all events.
	baseExtraction
	plan
)

func formatOf(c stagekind.Content) format {
	switch c {
	case stagekind.ContentDataset, stagekind.ContentFileList:
		return partList
	case stagekind.ContentShards:
		return shardSet
	case stagekind.ContentFeatures:
		return featureSet
	case stagekind.ContentModel:
		return modelManifest
	case stagekind.ContentExtraction:
		return extraction
	default:
		return opaque
	}
}

// link refers to a blob. Its hash may be empty.
type link struct {
	hash   string
	format format
}

// readLinks returns the links in a manifest. It tries twice, because a coordinator that reads a corrupt blob replaces it
// with another coordinator's copy.
func readLinks(ctx context.Context, open Open, l link) ([]link, error) {
	text, err := readObject(ctx, open, l.hash)
	if errors.Is(err, lake.ErrCorrupt) {
		text, err = readObject(ctx, open, l.hash)
	}
	if err != nil {
		return nil, err
	}
	return parseLinks(text, l.format), nil
}

// readObject reads a blob and verifies its hash. It returns the content if it starts with "{", and nil otherwise.
func readObject(ctx context.Context, open Open, hash string) ([]byte, error) {
	r, err := open(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read only
	b := bufio.NewReader(lake.Verify(r, hash))
	first, err := b.Peek(1)
	switch {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		return nil, err
	case first[0] == '{':
		return io.ReadAll(b)
	}
	_, err = io.Copy(io.Discard, b)
	return nil, err
}

func parseLinks(text []byte, f format) (links []link) {
	add := func(f format, hashes ...string) {
		for _, hash := range hashes {
			links = append(links, link{hash, f})
		}
	}
	switch f {
	case opaque:
	case partList:
		for _, p := range decodeLeniently[lake.Manifest](text).Parts {
			add(opaque, p.Hash)
		}
	case shardSet:
		s := decodeLeniently[lake.ShardSet](text)
		add(partList, s.Dataset)
		add(opaque, s.Items)
		if s.Inputs != nil {
			add(opaque, s.Inputs.Items)
		}
		for _, shard := range s.Shards {
			add(opaque, shard.Hash)
		}
	case featureSet:
		s := decodeLeniently[lake.FeatureSet](text)
		add(partList, s.Dataset)
		add(opaque, s.Settings.Folds)
		for _, t := range s.Tables {
			for _, p := range t.Parts {
				add(opaque, p.Hash)
			}
		}
	case modelManifest: // the records of the version and its job keep the weights, shards and features, until an erasure
		m := decodeLeniently[wire.ModelManifest](text)
		add(opaque, m.Folds)
		add(partList, m.Dataset)
		add(extraction, m.Extraction)
	case extraction, baseExtraction:
		e := decodeLeniently[lake.Extraction](text)
		if f == extraction {
			add(partList, e.Dataset, e.Written)
			add(opaque, e.Rejects...)
		}
		add(plan, e.Plan)
		add(baseExtraction, e.Base)
	case plan:
		add(baseExtraction, decodeLeniently[lake.Plan](text).Base)
	}
	return links
}

// decodeLeniently parses text as a T. It ignores errors, because the blob need not be a manifest: an exec stage can produce any
// file under an output name such as "dataset".
func decodeLeniently[T any](text []byte) (v T) {
	_ = json.Unmarshal(text, &v)
	return v
}
