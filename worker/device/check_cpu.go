package device

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
)

// ErrWrongCPU means that the CPU kernels did not compute the known answers.
var ErrWrongCPU = errors.New("the CPU computes wrong results")

// knownAnswer is a small model, and the digest of its results. The digest is the same on every CPU path.
type knownAnswer struct {
	name   string
	shape  kernels.Shape
	bf16   bool
	digest string
}

func knownAnswers() []knownAnswer {
	lstm := kernels.Shape{Skills: checkSkills, Embed: 8, Hidden: 16, Layers: 1}
	timed := rekt.NewShape(checkSkills, checkItems, 32)
	timed.Clocks = kernels.TwoClocks
	return []knownAnswer{
		{"dkt", lstm, false, "51fb390a04f28894"},
		{"dkt in bf16", lstm, true, "88e797b2db51342c"},
		{rekt.Name, timed, false, "9449eade5d7f22fa"},
	}
}

// CheckCPU trains each kind of model for two steps with the kernels of a path, and predicts with it. It returns an error that wraps
// ErrWrongCPU unless the results are the known answers. A path that the CPU lacks computes nothing, so it passes.
func CheckCPU(path cpu.Path) error { return checkAnswers(path, knownAnswers()) }

func checkAnswers(path cpu.Path, answers []knownAnswer) error {
	_, unsupported := vector.OpsOf(path)
	if unsupported != nil || vector.FloatSums {
		return nil //nolint:nilerr // a task that needs the path reports the error
	}
	for _, want := range answers {
		got, err := want.compute(path)
		if err != nil {
			return fmt.Errorf("%w: the %s kernels failed to train %s: %v", ErrWrongCPU, path, want.name, err) //nolint:errorlint // an overflow here is not the job's
		}
		if got != want.digest {
			return fmt.Errorf("%w: the %s kernels trained %s to the digest %s instead of %s", ErrWrongCPU, path, want.name, got, want.digest)
		}
	}
	return nil
}

// compute returns the digest of the model's results on a path.
func (k knownAnswer) compute(path cpu.Path) (string, error) {
	if k.shape.Architecture == rekt.Name {
		e, err := rekt.New(k.shape, rekt.Options{Threads: 1, Path: path})
		if err != nil {
			return "", err
		}
		digest, err := digestResults(k.shape, e)
		return digest, errors.Join(err, e.Close())
	}
	e, err := cpu.New(k.shape, cpu.Options{Threads: 1, Path: path, BF16: k.bf16})
	if err != nil {
		return "", err
	}
	digest, err := digestResults(k.shape, dkt.NetworkOf(e, k.shape))
	return digest, errors.Join(err, e.Close())
}

// digestResults trains briefly, and returns a digest of the weights, the Adam moments and the logits.
func digestResults(s kernels.Shape, n dkt.Network) (string, error) {
	results, err := trainBriefly(s, n)
	if err != nil {
		return "", err
	}
	if err := n.Load(&kernels.Params{Shape: s, Data: results[:s.ParamCount()]}); err != nil {
		return "", err
	}
	seqs := checkSequences(s)
	logits := make([][]float32, len(seqs))
	for k := range seqs {
		logits[k] = make([]float32, len(seqs[k].In))
	}
	if err := n.Logits(seqs, logits); err != nil {
		return "", err
	}
	text := make([]byte, 0, 4*len(results)+256)
	for _, values := range append(logits, results) {
		for _, v := range values {
			if v == 0 {
				v = 0 // the sign of a zero moment does not affect the weights
			}
			text = binary.LittleEndian.AppendUint32(text, math.Float32bits(v))
		}
	}
	digest := sha256.Sum256(text)
	return fmt.Sprintf("%x", digest[:8]), nil
}
