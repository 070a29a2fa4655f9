package importer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strconv"
	"time"

	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/extract"
	"cohort/worker/task"
)

// previewAnswers is the number of answers that "data import --preview" shows.
const previewAnswers = 10

// importPreview is the JSON output of "data import --preview".
type importPreview struct {
	Layout  string                  `json:"layout,omitempty"`
	Columns jobfile.Columns         `json:"columns"`
	First   []extract.PreviewAnswer `json:"first_answers"`
	Summary datasetSummary          `json:"dataset"`

	Dataset   wire.ImportResult `json:"-"`
	DatasetID string            `json:"-"`
}

// datasetSummary is the dataset in the JSON output of a preview. Unlike a job's result, it has no ID, and keeps empty fields.
type datasetSummary struct {
	Events   int64          `json:"events"`
	Students int64          `json:"students"`
	Skills   int            `json:"skills"`
	ReadAs   []string       `json:"read_as"`
	Answers  int64          `json:"answers"`
	From     string         `json:"from"`
	To       string         `json:"to"`
	Right    float64        `json:"right"`
	LeftOut  []wire.LeftOut `json:"left_out"`
	Warnings []string       `json:"warnings"`

	Corrected int64 `json:"corrected,omitempty"`
}

func summarizeDataset(d wire.ImportResult) datasetSummary {
	return datasetSummary{
		Events: d.Events, Students: d.Students, Skills: d.Skills, ReadAs: d.ReadAs, Answers: d.Answers, From: d.From, To: d.To,
		Right: d.Right, LeftOut: d.LeftOut, Warnings: d.Warnings, Corrected: d.Corrected,
	}
}

// ImportLocally runs the import stage in this process, so that it reports exactly what a worker would report. It stores nothing.
func ImportLocally(ctx context.Context, spec jobfile.Spec) (importPreview, error) {
	return ImportInto(ctx, spec, localFiles{}.Put)
}

// PutFunc stores a blob, like the method Put of lake.Blobs.
type PutFunc func(context.Context, io.Reader) (hash string, size int64, err error)

// importBlobs is a lake.Blobs that reads the client's open files, and writes with put.
type importBlobs struct {
	localFiles
	put PutFunc
}

// Put implements lake.Blobs.
func (b importBlobs) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	return b.put(ctx, r)
}

// ImportInto is like ImportLocally, but stores the dataset with put.
func ImportInto(ctx context.Context, spec jobfile.Spec, put PutFunc) (preview importPreview, err error) {
	preview = importPreview{Layout: spec.Data.Layout, Columns: spec.Data.Columns}
	files := localFiles{}
	defer files.close()
	spec.Mask.Key = "" // only workers have the mask key, and it does not affect the preview
	hashOf := func(path string, pack bool) (string, error) { return files.add(ctx, path, pack) }
	if err := upload.ResolveFiles(ctx, &spec, "", hashOf); err != nil {
		return preview, err
	}
	run := expand.Run{At: time.Now().UnixMilli(), Level: wire.FeatureLevel}
	stages, err := expand.Stages(spec, run)
	if err != nil {
		return preview, err
	}
	stages[0].Code = stagekind.VersionAt(stagekind.Import, run.Level)
	env := task.Env{Blobs: importBlobs{files, put}, Progress: func(wire.Progress) {}, Logger: slog.New(slog.DiscardHandler)}
	result, first, err := extract.PreviewImport(ctx, env, wire.Assignment{Stage: stages[0], At: run.At, Level: run.Level}, previewAnswers)
	if err != nil {
		return preview, err
	}
	preview.First = first
	preview.DatasetID = result.Dataset.ID
	if d := wire.DecodeResult(result.Result).Dataset; d != nil {
		preview.Dataset = d.ImportResult
	}
	preview.Summary = summarizeDataset(preview.Dataset)
	return preview, nil
}

// localFiles is a lake.Blobs that reads the client's open files, and discards the blobs that are written.
type localFiles map[string]*os.File

// add opens a file and returns its blob name. The name only looks like a hash, because computing the real hash would
// require reading the whole file.
func (l localFiles) add(ctx context.Context, path string, pack bool) (name string, err error) {
	f, err := upload.OpenClientFile(ctx, path, pack)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(strconv.Itoa(len(l))))
	name = hex.EncodeToString(sum[:])
	l[name] = f
	if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a file", path)
	}
	return name, nil
}

func (l localFiles) close() {
	for _, f := range l {
		_ = f.Close() // read only
	}
}

// Put implements lake.Blobs.
func (localFiles) Put(_ context.Context, r io.Reader) (hash string, size int64, err error) {
	sum := sha256.New()
	size, err = io.Copy(sum, r)
	return hex.EncodeToString(sum.Sum(nil)), size, err
}

// Get implements lake.Blobs.
func (l localFiles) Get(_ context.Context, name string) (io.ReadCloser, error) {
	if l[name] == nil {
		return nil, lake.ErrNotFound
	}
	info, err := l[name].Stat()
	if err != nil {
		return nil, err
	}
	return io.NopCloser(io.NewSectionReader(l[name], 0, info.Size())), nil
}

// Has implements lake.Blobs.
func (l localFiles) Has(_ context.Context, name string) (bool, error) { return l[name] != nil, nil }
