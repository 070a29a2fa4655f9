package settings

// FirstTry maps dataplane.Event.FirstTry to a column or to a constant.
type FirstTry struct {
	// Column is a column that is true or 1 if the answer is not a student retry. `first_try: COLUMN` is shorthand for this key.
	Column string `json:"column,omitempty" yaml:"column,omitempty"`
	// Value makes every answer a first try, which suits items that generate a new problem each time. `first_try: true` is
	// shorthand for this key.
	Value bool `json:"value,omitempty" yaml:"value,omitempty"`
}

// Options maps dataplane.Event.Options to a column or to a constant.
type Options struct {
	// Column is the column of the number of choices. It is empty or 0 for other kinds of questions. `options: COLUMN` is
	// shorthand for this key.
	Column string `json:"column,omitempty" yaml:"column,omitempty"`
	// Value is the number of choices in every question, from 2 to 255. `options: 4` is shorthand for this key.
	Value int `json:"value,omitempty" yaml:"value,omitempty"`
}

// The range of the number of choices in a multiple-choice question.
const (
	MinOptions = 2
	MaxOptions = 255
)

// HasDetails reports whether FirstTry or Options is mapped.
func (c Columns) HasDetails() bool { return c.FirstTry != FirstTry{} || c.Options != Options{} }

// WithConstantsOf returns a copy of c with the constants that other has for FirstTry and Options.
func (c Columns) WithConstantsOf(other Columns) Columns {
	c.FirstTry.Value = other.FirstTry.Value
	c.Options.Value = other.Options.Value
	return c
}
