package stage

import (
	"encoding/json/v2"
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/format/arrowipc"
	"cohort/dataplane/lake"
)

// hashContent returns a hash of a stage's output that does not depend on the bytes of a compressor or a file writer. In a manifest,
// the hash of each encoded blob is replaced by the hash of its decoded content, and the blob's size is left out.
func (b *stageRunner) hashContent(output, hash string) string {
	b.t.Helper()
	switch output {
	case "dataset":
		return b.hashDataset(hash)
	case "extraction":
		return b.hashExtraction(hash)
	case "features":
		return b.hashFeatures(hash)
	case "quarantine":
		return b.hashRejects(hash)
	case "shards":
		return b.hashShards(hash)
	}
	return hash // plain JSON that refers to no encoded blob
}

// hashJSON hashes a value as JSON. It omits zero fields, so that a new optional field does not change the hash.
func (b *stageRunner) hashJSON(value any) string {
	b.t.Helper()
	text, err := json.Marshal(value, json.Deterministic(true), json.OmitZeroStructFields(true))
	b.requireDecoded(err)
	return lake.Hash(text)
}

func (b *stageRunner) requireDecoded(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("decode a stage's output: %v", err)
	}
}

func (b *stageRunner) hashDataset(id string) string {
	b.t.Helper()
	m, err := lake.ReadManifest(b.t.Context(), b.env.Blobs, id)
	b.requireDecoded(err)
	for k, part := range m.Parts {
		var events []dataplane.Event
		b.requireDecoded(m.ReadPart(b.t.Context(), b.env.Blobs, k, func(e dataplane.Event) error {
			events = append(events, e)
			return nil
		}))
		m.Parts[k] = lake.Part{Hash: b.hashJSON(events), Events: part.Events}
	}
	return b.hashJSON(m)
}

func (b *stageRunner) hashRejects(hash string) string {
	b.t.Helper()
	var rejects []lake.Reject
	b.requireDecoded(lake.ReadRejects(b.t.Context(), b.env.Blobs, hash, func(r lake.Reject) error {
		rejects = append(rejects, r)
		return nil
	}))
	return b.hashJSON(rejects)
}

func (b *stageRunner) hashExtraction(hash string) string {
	b.t.Helper()
	e, err := lake.ReadExtraction(b.t.Context(), b.env.Blobs, hash)
	b.requireDecoded(err)
	e.Dataset = b.hashDataset(e.Dataset)
	if e.Written != "" {
		e.Written = b.hashDataset(e.Written)
	}
	for k, rejects := range e.Rejects {
		e.Rejects[k] = b.hashRejects(rejects)
	}
	return b.hashJSON(e)
}

func (b *stageRunner) hashFeatures(id string) string {
	b.t.Helper()
	set, err := lake.ReadFeatureSet(b.t.Context(), b.env.Blobs, id)
	b.requireDecoded(err)
	set.Dataset = b.hashDataset(set.Dataset)
	set.Sources = nil // the hashes of the dataset's parts
	for _, table := range set.Tables {
		for k, part := range table.Parts {
			rows, err := table.Read(b.t.Context(), b.env.Blobs, k)
			b.requireDecoded(err)
			var content []byte // not JSON, which cannot represent NaN
			for _, c := range rows.Columns {
				content = fmt.Appendf(content, "%q %d %x\n", c.Texts, c.Ints, c.Floats)
			}
			table.Parts[k] = lake.TablePart{Hash: lake.Hash(content), Rows: part.Rows}
		}
	}
	return b.hashJSON(set)
}

func (b *stageRunner) hashShards(id string) string {
	b.t.Helper()
	set, err := lake.ReadShardSet(b.t.Context(), b.env.Blobs, id)
	b.requireDecoded(err)
	set.Dataset = b.hashDataset(set.Dataset)
	for k, shard := range set.Shards {
		if shard.Hash == "" {
			continue
		}
		messages, err := shard.ReadMessages(b.t.Context(), b.env.Blobs)
		b.requireDecoded(err)
		var histories []dataplane.History
		for _, message := range messages {
			decoded, err := arrowipc.DecodeHistories(message)
			b.requireDecoded(err)
			histories = append(histories, decoded...)
		}
		set.Shards[k] = lake.ShardInfo{Hash: b.hashJSON(histories), Students: shard.Students, Answers: shard.Answers}
	}
	return b.hashJSON(set)
}
