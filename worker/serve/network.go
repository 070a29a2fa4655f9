package serve

import (
	"context"
	"fmt"
	"hash/fnv"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// network predicts with the weights of a model. There is one for each architecture. Its methods may be
// called from any goroutine.
type network interface {
	// afterEach returns P(correct) of each skill after each sequence of answers. Those of a large
	// request are computed when nothing else waits. at is the planned time of the questions in Unix milliseconds; 0: right
	// after the last answer.
	afterEach(ctx context.Context, sequences [][]answer, at int64, large bool) ([][]float32, error)
	// step adds a student's answers from a position on to his state, and then answers questions. had is a
	// state of him, from any position, or nil.
	step(ctx context.Context, had state, from uint64, answers []answer, q questions) (outcome, error)
	// path returns which kernels compute.
	path() vector.Path
	// queued returns how many sequences wait.
	queued() int
	close()
}

// state is where a student stands. What follows from it depends on nothing but his answers. It never changes.
type state interface {
	bytes() int
	// end returns after how many answers of the student the state is.
	end() uint64
}

// questions are asked of a model after a student's answers.
type questions struct {
	all     []answer // whose outcome is not known
	at      int64    // when they are asked, Unix milliseconds; 0: as soon as the last answer came in
	planned bool     // see wire.StepRequest
	recall  uint64   // likewise
	// allSkills says that P(correct) of every skill is needed, for the reply or to choose the next skill.
	allSkills bool
	// stateOnly says that P(correct) before each answer is not needed, and that no later step continues the state.
	stateOnly bool
	// masteries returns those of a student's masteries that are wanted; nil: all are.
	masteries func([]mastery) []mastery

	corrections corrections // by live answers, too; nil: as the model was trained
	uncorrected bool        // see wire.StepRequest
}

// outcome is what became of a student's answers.
type outcome struct {
	from string // what the step began from: state, window, or need where it could not begin
	need uint64 // in the last case, the position that the answers must begin at

	state   state
	p       []float32 // P(correct) of each skill of the vocabulary
	more    []ofSkill // the same of skills that the model does not know
	asked   []float32 // P(correct) of each question, or -1
	before  []float64 // P(correct) of each answer just before it, or -1; those that are recalled come first
	after   []float32 // mastery of each answer's skill just after it; nil if the model does not say it
	beyond  bool      // see wire.StepReply
	unknown int       // number of answers that changed nothing, because the model does not know their skill
	mastery []mastery // of the skills that the student has met, as far as they are wanted; nil if the model does not say it

	beyondSkills []*mastery // see wire.StepReply

	omitP     bool // the reply does not list p
	omitMoves bool // the reply does not say what moved the masteries

	recalled    uint64   // see wire.StepReply
	learned     uint64   // likewise
	uncorrected bool     // likewise
	mastered    []string // wire.Mastery.Mastered of each skill of mastery; nil if the model makes no promise
	promised    float64  // see wire.StepReply.MasteredRight
	wasMastered []bool   // see wire.StepReply.MasteredBefore
}

// ofSkill is P(correct) of a skill.
type ofSkill struct {
	name string
	p    float32
}

// answer is one answer of a request.
type answer struct {
	skill   int64  // the model's number; below 0 for a skill that it does not know, see unknownNumber
	name    string // of a skill that the model does not know
	item    string // empty: not known
	elapsed int32  // response time in milliseconds; 0: not known
	right   bool

	simultaneous bool // it was given together with the one before

	asked, answered int64 // Unix milliseconds; 0: unknown
}

// unknownNumber returns a negative number for a name that a vocabulary does not have. It is the same in
// every process.
func unknownNumber(name string) int64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(value.Name(name))) // it never fails
	return -1 - int64(h.Sum64()>>1)
}

// stored is a model as it was read.
type stored struct {
	*kernels.Params
	info   checkpoint.Model
	items  map[string]dataplane.Difficulty // of items whose difficulty the model reads
	window int
	path   vector.Path // the kernels that compute
}

// opener returns the network for a model. observe is called with the number of requests that were computed together.
type opener func(c Config, m stored, observe func(together int)) (network, error)

var openers = map[string]opener{} //nolint:gochecknoglobals // filled while the package is initialised, then only read

// registerNetwork sets how models of an architecture are opened, and returns its name. The file of each kind of model calls it
// once, to initialise a package variable.
func registerNetwork(architecture string, open opener) string { //nolint:unparam // a package variable needs a value
	openers[architecture] = open
	return architecture
}

// openNetwork returns the network for a model.
func openNetwork(c Config, m stored, observe func(together int)) (network, error) {
	open := openers[m.Shape.Architecture]
	if open == nil {
		return nil, fmt.Errorf("replicas do not serve models of the architecture %q", m.Shape.Architecture)
	}
	if m.path = vector.Path(c.Kernels); m.path == "auto" {
		m.path = vector.Best()
	}
	return open(c, m, observe)
}
