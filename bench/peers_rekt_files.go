package bench

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cohort/dkt"
	"cohort/kernels"
)

// epochSettings is the content of meta.json, which describes an epoch to the competitor.
type epochSettings struct {
	Tensors      []kernels.Tensor `json:"tensors"` // in the order of weights.f32
	Batch        int              `json:"batch"`
	Dropout      float64          `json:"dropout"`
	Rates        []float64        `json:"rates"` // the learning rate of each step
	CheckedSteps int              `json:"checked_steps"`
}

// writeReKTInput writes the competitor's input to dir: meta.json, the initial weights as weights.f32, and the training
// sequences as answers.i32. Numbers are little-endian.
func writeReKTInput(dir string, e Epoch) error {
	c := e.Config
	text, err := json.Marshal(settingsOf(e))
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "meta.json"), text, 0o600),
		writeBinary(dir, "weights.f32", kernels.InitParams(c.Shape, c.Seed).Data),
		writeBinary(dir, "answers.i32", answerRows(e)),
	)
}

func settingsOf(e Epoch) epochSettings {
	c := e.Config
	settings := epochSettings{Tensors: tensorsOf(c.Shape), Batch: c.Batch, Dropout: c.Dropout, CheckedSteps: checkedSteps}
	steps := (e.Data.Train.Len() + c.Batch - 1) / c.Batch
	for step := range steps {
		settings.Rates = append(settings.Rates, c.Rate.AtStep(0, step, steps))
	}
	return settings
}

// answerRows returns the content of answers.i32.
func answerRows(e Epoch) (rows []int32) {
	for position, k := range e.Data.Train.Order(e.Config.Seed, 0) {
		rows = appendAnswerRows(rows, e.Config, position, &e.Data.Train.Seqs[k])
	}
	return rows
}

// appendAnswerRows appends five numbers for each answer of q: the sequence's position in the epoch, the skill, the
// item, the outcome, and 1 if training hides the item from the head.
func appendAnswerRows(rows []int32, c dkt.Config, position int, q *kernels.Sequence) []int32 {
	const hiddenBelow = 1 << 32 / 10 // see "The architecture rekt" in kernels/DESIGN.md
	skills := int32(c.Shape.Skills)
	for t, item := range q.Items {
		skill := q.In[0] % skills
		right := q.In[0] / skills
		if t > 0 {
			skill = q.Ask[t-1]
			right = int32(q.Right[t-1])
		}
		words := kernels.Philox([2]uint32{c.Seed, kernels.PurposeUnknown}, [4]uint32{0, q.ID, uint32(t), 0})
		hidden := int32(0)
		if words[0] < hiddenBelow {
			hidden = 1
		}
		rows = append(rows, int32(position), skill, item, right, hidden)
	}
	return rows
}

// readReKTTrace reads trace.f32, in which the competitor has stored the loss of each checked step and then its weights.
func readReKTTrace(dir string, s kernels.Shape) (rektTrace, error) {
	data, err := os.ReadFile(filepath.Join(dir, "trace.f32"))
	if err != nil {
		return rektTrace{}, err
	}
	numbers := make([]float32, checkedSteps+s.ParamCount())
	if want := binary.Size(numbers); len(data) != want {
		return rektTrace{}, fmt.Errorf("trace.f32 has %d bytes, want %d", len(data), want)
	}
	_, err = binary.Decode(data, binary.LittleEndian, numbers)
	return rektTrace{losses: numbers[:checkedSteps], weights: numbers[checkedSteps:]}, err
}
