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

// Answer is an answer together with a model's prediction for it.
type Answer struct {
	Student string  // masked student ID
	Item    string  // empty if the data has no items
	Skill   string  // one skill or a combination; see dataplane.CombineSkills
	Time    int64   // time of the answer in Unix milliseconds; 0 if unknown
	Logit   float32 // logit of the probability that the answer is correct
	Right   bool
	Fold    int32 // 1-based cross-validation fold; 0 without cross-validation

	ID string // ID of the answer in the event log; empty if the log has no IDs
}

// P returns the probability that the answer is right.
func (a *Answer) P() float64 { return 1 / (1 + math.Exp(-float64(a.Logit))) }

// ErrFormat means that a file was not written by Write.
var ErrFormat = errors.New("the file is not a predictions file")

// batchRows is the number of answers in a record batch. Changing it changes the stored bytes.
const batchRows = 1 << 14

// nameType is the type of columns whose values repeat.
func nameType() *arrow.DictionaryType {
	return &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
}

// Columns of the stored format. In nullable columns, null stands for the zero value of the Answer field.
const (
	columnStudent = iota
	columnItem
	columnSkill
	columnTime
	columnLogit
	columnRight
	columnFold
	columnID // only in streams written by WriteWithIDs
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
