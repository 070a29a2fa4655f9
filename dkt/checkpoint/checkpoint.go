package checkpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/kernels"
	_ "cohort/kernels/rekt" // defines its architecture, so that every program can read its files
)

// versionOf returns the format version to write in a model's files. It is 2 if Shape.Floor is set, so that older
// releases reject the file instead of ignoring that field.
func versionOf(s kernels.Shape) string {
	if s.Floor {
		return "2"
	}
	return "1"
}

// weightsVersionOf is like versionOf for a weights file. It is 3 or more if older releases would ignore metadata that changes
// the predictions.
func weightsVersionOf(m Model) string {
	if m.hasRowAnswers() || (m.CarriesStates && !m.ReadsItems()) {
		return "5"
	}
	if m.CarriesStates || m.DefaultForgetting != nil {
		return "4"
	}
	if m.CorrectsStudents || len(m.UntrainedSkills) > 0 {
		return "3"
	}
	return versionOf(m.Shape)
}

// newestVersion is the highest format version that this binary reads. A new architecture needs a new version too, or
// older releases would call its files corrupt.
const newestVersion = 5

// checkFormat checks that a file's metadata names the wanted format, in a version that this binary reads.
func checkFormat(meta map[string]string, want string) error {
	version, err := strconv.Atoi(meta["version"])
	if err != nil || version < 1 || meta["format"] != want {
		return fmt.Errorf("%w: format %q, version %q is not supported", ErrCorrupt, meta["format"], meta["version"])
	}
	return featurelevel.CheckVersion("the file's format version", version, newestVersion)
}

// splitTensors splits a flat parameter vector into named tensors, and prepends prefix to each name.
func splitTensors(prefix string, s kernels.Shape, data []float32) []tensor {
	var all []tensor
	for _, t := range s.Tensors() {
		n := t.Len()
		all = append(all, tensor{name: prefix + t.Name, shape: t.Size, data: data[:n]})
		data = data[n:]
	}
	return all
}

// joinTensors returns the flat vector of the tensors whose names begin with prefix. They must be contiguous in the
// file.
func joinTensors(prefix string, s kernels.Shape, c *contents) ([]float32, error) {
	begin := int64(-1)
	at := int64(-1)
	for _, want := range s.Tensors() {
		got, ok := c.entries[prefix+want.Name]
		if begin < 0 {
			begin = got.Offsets[0]
			at = got.Offsets[0]
		}
		if !ok || !slices.Equal(got.Shape, want.Size) || got.Offsets[0] != at {
			return nil, fmt.Errorf("%w: tensor %q has shape %v at offset %d; expected shape %v at offset %d",
				ErrCorrupt, prefix+want.Name, got.Shape, got.Offsets[0], want.Size, at)
		}
		at = got.Offsets[1]
	}
	return c.data[begin/4 : at/4 : at/4], nil
}

// checkShape rejects an invalid or implausibly large shape, before memory is allocated for it.
func checkShape(s kernels.Shape) error {
	if s.Check() != nil || max(s.Skills, s.Embed, s.Hidden, s.Layers) > 1<<20 || s.Items > 1<<27 || max(s.Kinds, s.Levels) > 1<<10 {
		return fmt.Errorf("%w: the model shape %+v is invalid or too large", ErrCorrupt, s)
	}
	return nil
}

// scalars has the parts of a State that are not tensors. Go's JSON writes float64 numbers with
// enough digits to read back the same bits.
type scalars struct {
	State dkt.State
	Shape kernels.Shape
	Best  bool
}

// State encodes a complete training state as a file. The second argument names the state's owner. Unless it is empty,
// it is stored in the metadata, so that files of different owners never have the same hash.
func State(st *dkt.State, of string) (*File, error) {
	s := st.Params.Shape
	tensors := splitTensors("", s, st.Params.Data)
	tensors = append(tensors, splitTensors("m.", s, st.Moment1)...)
	tensors = append(tensors, splitTensors("v.", s, st.Moment2)...)
	if st.Best != nil {
		tensors = append(tensors, splitTensors("best.", s, st.Best.Data)...)
	}
	rest := *st
	rest.Params = nil
	rest.Moment1 = nil
	rest.Moment2 = nil
	rest.Best = nil
	text, err := json.Marshal(scalars{rest, s, st.Best != nil})
	if err != nil {
		return nil, fmt.Errorf("encode state: %w", err)
	}
	meta := map[string]string{"format": "cohort-state", "version": versionOf(s), "state": string(text)}
	if of != "" {
		meta["of"] = of
	}
	return newFile(tensors, meta)
}

// ReadState reads a file written by State. The error wraps ErrCorrupt if the file is invalid.
func ReadState(r io.Reader) (*dkt.State, error) {
	c, err := readContents(r, "cohort-state")
	if err != nil {
		return nil, err
	}
	var rest scalars
	if err := json.Unmarshal([]byte(c.meta["state"]), &rest); err != nil {
		return nil, fmt.Errorf("%w: cannot decode the training state: %w", ErrCorrupt, err)
	}
	if err := checkShape(rest.Shape); err != nil {
		return nil, err
	}
	st := rest.State
	st.Params = &kernels.Params{Shape: rest.Shape}
	parts := map[string]*[]float32{"": &st.Params.Data, "m.": &st.Moment1, "v.": &st.Moment2}
	if rest.Best {
		st.Best = &kernels.Params{Shape: rest.Shape}
		parts["best."] = &st.Best.Data
	}
	for prefix, to := range parts {
		if *to, err = joinTensors(prefix, rest.Shape, c); err != nil {
			return nil, err
		}
	}
	if st.Best != nil && kernels.HashWeights(st.Best) != st.BestHash {
		return nil, fmt.Errorf("%w: the best weights do not match their hash", ErrCorrupt)
	}
	return &st, nil
}

// Model is the metadata of a weights file.
type Model struct {
	Shape  kernels.Shape `json:"shape"`
	Skills []string      `json:"skills"` // skill names by id
	Hash   string        `json:"weights_sha256"`

	Items  []string          `json:"items,omitempty"`  // names of the items that have an embedding; Items[0] uses row 1
	Inputs *dataplane.Inputs `json:"inputs,omitempty"` // bins for item difficulty and response time; nil if the model uses neither
	Cell   string            `json:"cell,omitempty"`   // type of recurrent cell; empty means LSTM. All types use the same weight layout.

	// SkillsOnly is set if the architecture can read items but the training data named none. The weights for items are then
	// untrained, so the items of answers and questions must be ignored.
	SkillsOnly bool `json:"skills_only,omitempty"`

	// Questions holds the per-item corrections of the predictions. It is nil if the model has none.
	Questions []Question `json:"questions,omitempty"`
	// LongestPause is the longest pause between two answers of a student in the training data, in milliseconds.
	LongestPause int64 `json:"longest_pause_ms,omitempty"`
	// Pauses holds the longest pauses that the training data supports. It is nil in older models, which use
	// LongestPause.
	Pauses *SupportedPauses `json:"supported_pauses,omitempty"`
	// Mastered defines when a student has mastered a skill. It is nil if the model has no such rule.
	Mastered *wire.MasteryPromise `json:"mastered,omitempty"`
	// VariedSkills lists, in ascending order, the ids of the skills that have more than one item in the training data.
	VariedSkills []int32 `json:"varied_skills,omitempty"`

	// CorrectsStudents is set if a rekt model corrects its predictions for each student by its errors on the student's
	// earlier submissions. See worker/model/rektmodel/DESIGN.md.
	CorrectsStudents bool `json:"corrects_students,omitempty"`
	// UntrainedSkills lists, in ascending order, the ids of a rekt model's skills that have no training answers. They are
	// served with the mean of the trained embeddings.
	UntrainedSkills []int32 `json:"untrained_skills,omitempty"`
	// InputAnswers counts the training answers of each skill's input rows in a dkt model: the wrong answers by skill id, and then the
	// correct answers. OutputAnswers counts the predicted answers by skill id. A row without answers is served with the weighted
	// mean of its peers. Both are nil if all rows have answers.
	InputAnswers  []int64 `json:"input_answers,omitempty"`
	OutputAnswers []int64 `json:"output_answers,omitempty"`
	// CarriesStates is set if a model never resets a student's state. A rekt model then trims a full memory; see rekt.Lane.Trim.
	CarriesStates bool `json:"carries_states,omitempty"`
	// DefaultForgetting is nil if a rekt model uses its forgetting weights even for unsupported pauses.
	DefaultForgetting *kernels.DefaultForgetting `json:"default_forgetting,omitempty"`
}

// ReadsItems reports whether the model uses item ids as input.
func (m Model) ReadsItems() bool { return m.Shape.ReadsItems() }

// Weights encodes a model, without its training state, as a file. Pass nil for in if the model's only inputs are skill
// and correctness.
func Weights(p *kernels.Params, skills []string, in *dataplane.Inputs) (*File, error) {
	return WeightsOf(p, Model{Skills: skills, Inputs: in})
}

// WeightsOf is like Weights, for any Model. It sets Shape and Hash from p.
func WeightsOf(p *kernels.Params, m Model) (*File, error) {
	m.Shape = p.Shape
	m.Hash = kernels.HashWeights(p)
	text, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode model: %w", err)
	}
	meta := map[string]string{"format": "cohort-weights", "version": weightsVersionOf(m), "model": string(text)}
	return newFile(splitTensors("", p.Shape, p.Data), meta)
}

// LoadWeights reads the weights file with the given hash from a store. It checks the hash of the
// file and that of the weights.
func LoadWeights(ctx context.Context, b lake.Blobs, hash string) (*kernels.Params, Model, error) {
	rc, err := b.Get(ctx, hash)
	if err != nil {
		return nil, Model{}, fmt.Errorf("open weights: %w", err)
	}
	rc = lake.Verify(rc, hash)
	defer rc.Close() //nolint:errcheck // read only
	p, m, err := ReadWeights(rc)
	if err != nil {
		return nil, m, fmt.Errorf("read weights %s: %w", hash, err)
	}
	return p, m, nil
}

// ReadWeights reads a weights file and checks the hash of the weights.
func ReadWeights(r io.Reader) (*kernels.Params, Model, error) {
	c, err := readContents(r, "cohort-weights")
	if err != nil {
		return nil, Model{}, err
	}
	var m Model
	if err := json.Unmarshal([]byte(c.meta["model"]), &m); err != nil {
		return nil, m, fmt.Errorf("%w: cannot decode the model description: %w", ErrCorrupt, err)
	}
	if err := checkShape(m.Shape); err != nil {
		return nil, m, err
	}
	if !m.hasValidUntrainedSkills() {
		return nil, m, fmt.Errorf("%w: the list of untrained skills does not fit the model", ErrCorrupt)
	}
	if !m.hasValidRowAnswers() {
		return nil, m, fmt.Errorf("%w: the counts of training answers do not fit the model", ErrCorrupt)
	}
	if !m.hasValidDefaultForgetting() {
		return nil, m, fmt.Errorf("%w: the default forgetting does not fit the model", ErrCorrupt)
	}
	p := &kernels.Params{Shape: m.Shape}
	if p.Data, err = joinTensors("", m.Shape, c); err != nil {
		return nil, m, err
	}
	if got := kernels.HashWeights(p); got != m.Hash {
		return nil, m, fmt.Errorf("%w: the weights hash to %s, not %s", ErrCorrupt, got, m.Hash)
	}
	return p, m, nil
}
