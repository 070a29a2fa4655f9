package jobfile

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Workers is the range of the number of training workers. Training uses as many workers as make it faster, up to Max,
// and waits if fewer than Min are available. A job file has either {min: 1, max: 8} or a number, which sets Max.
type Workers struct {
	Min int `yaml:"min"`
	Max int `yaml:"max"`
	// Grow is GrowAlways or GrowAuto. Empty means GrowAuto.
	Grow string `yaml:"grow"`
}

// The values of train.workers.grow.
const (
	GrowAuto   = "auto"   // training gives up workers, down to Min, that do not make it faster
	GrowAlways = "always" // training uses all available workers, up to Max
)

// UpTo returns the range that a plain number n stands for: from 1 to n.
func UpTo(n int) Workers { return Workers{Min: min(n, 1), Max: n} }

// fileValue returns w as it appears in a job file: a plain number if possible, otherwise a mapping.
func (w Workers) fileValue() any {
	if w == UpTo(w.Max) {
		return w.Max
	}
	mapping := map[string]any{"min": w.Min, "max": w.Max}
	if w.Grow != "" {
		mapping["grow"] = w.Grow
	}
	return mapping
}

// MarshalYAML implements yaml.Marshaler.
func (w Workers) MarshalYAML() (any, error) { return w.fileValue(), nil }

// MarshalJSON implements json.Marshaler.
func (w Workers) MarshalJSON() ([]byte, error) { return json.Marshal(w.fileValue()) }

// UnmarshalJSON implements json.Unmarshaler.
func (w *Workers) UnmarshalJSON(text []byte) error {
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		n := 0
		if err := json.Unmarshal(text, &n); err != nil {
			return fmt.Errorf("workers: %w", err)
		}
		*w = UpTo(n)
		return nil
	}
	type bare Workers
	return json.Unmarshal(text, (*bare)(w))
}
