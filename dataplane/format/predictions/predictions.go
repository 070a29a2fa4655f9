// Package predictions stores a model's per-answer predictions and exports them as files for users.
//
// Predictions are stored as an Arrow IPC stream, so a reader needs to hold only one record batch at
// a time. A file may contain several concatenated streams.
package predictions

import (
	"errors"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
)

// Answer is an answer that a model has predicted.
type Answer struct {
	Student string  // masked
	Item    string  // empty: the data name none
	Skill   string  // or the combination of several, see dataplane.CombineSkills
	Time    int64   // when the answer came in, in milliseconds since 1970; 0: unknown
	Logit   float32 // of the probability that the answer is right
	Right   bool
	Fold    int32 // of the cross-validation that the model was tested in, from 1 on; 0: none

	ID string // of the answer in the event log; empty: the log has no IDs
}

// P returns the probability that the answer is right.
func (a *Answer) P() float64 { return 1 / (1 + math.Exp(-float64(a.Logit))) }

// ErrFormat means that a file was not written by Write.
var ErrFormat = errors.New("not a file of predictions")

// batchRows is how many answers are in memory at a time. Another number gives other bytes.
const batchRows = 1 << 14

// nameType is the type of columns whose values repeat.
func nameType() *arrow.DictionaryType {
	return &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
}

// Columns of the stored form. In those that may be null, null is the zero value of Answer.
const (
	columnStudent = iota
	columnItem
	columnSkill
	columnTime
	columnLogit
	columnRight
	columnFold
	columnID // only in streams of WriteWithIDs
)

func storedSchema(hasIDs bool) *arrow.Schema {
	fields := []arrow.Field{
		columnStudent: {Name: "student", Type: nameType()},
		columnItem:    {Name: "item", Type: nameType()},
		columnSkill:   {Name: "skill", Type: nameType()},
		columnTime:    {Name: "time", Type: &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"}, Nullable: true},
		columnLogit:   {Name: "logit", Type: arrow.PrimitiveTypes.Float32},
		columnRight:   {Name: "right", Type: arrow.FixedWidthTypes.Boolean},
		columnFold:    {Name: "fold", Type: arrow.PrimitiveTypes.Int32, Nullable: true},
	}
	if hasIDs {
		fields = append(fields, arrow.Field{Name: "id", Type: arrow.BinaryTypes.String})
	}
	return arrow.NewSchema(fields, nil)
}
