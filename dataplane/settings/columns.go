// Package settings defines the job file sections that specify which data to read and how to read
// it. It contains only data definitions; package coordinator/jobfile parses and validates them.
package settings

// Columns says which column of the data has which field of an event.
type Columns struct {
	Student string  `json:"student" yaml:"student"`
	Item    string  `json:"item,omitempty" yaml:"item"`
	Skill   string  `json:"skill" yaml:"skill"`
	Correct Correct `json:"correct" yaml:"correct"`
	Time    string  `json:"time" yaml:"time"`
	// Unit of times that are numbers: s, ms, us, ns; empty: the one in which the number is a date.
	TimeUnit string `json:"time_unit,omitempty" yaml:"time_unit,omitempty"`
	// Order of day and month in dates such as 01/02/24: dmy, mdy or ymd; empty: what the whole column shows.
	TimeFormat string `json:"time_format,omitempty" yaml:"time_format,omitempty"`
	// IANA name of the zone of times that are written without one; empty: UTC.
	TimeZone string `json:"time_zone,omitempty" yaml:"time_zone,omitempty"`
	// Whole numbers that order events of the same time.
	Order string `json:"order,omitempty" yaml:"order,omitempty"`
	// Unique for each answer; orders events of the same time and order.
	ID string `json:"id,omitempty" yaml:"id"`
	// When a record was changed, as a time or a number that grows. Of several records of an answer the newest counts;
	// with FirstRecord the first.
	Updated string `json:"updated,omitempty" yaml:"updated,omitempty"`
	// What the student sent together, such as the number of a page or a quiz that was handed in. Without it, answers of the
	// same time count as sent together.
	Together    string `json:"together,omitempty" yaml:"together,omitempty"`
	Elapsed     string `json:"elapsed,omitempty" yaml:"elapsed,omitempty"`           // response time
	ElapsedUnit string `json:"elapsed_unit,omitempty" yaml:"elapsed_unit,omitempty"` // ms (default), s
	// What is between the skills of an answer in one value: ";" for 12;45. Empty: a value is one skill, unless it is a list
	// such as ['12', '45']. OneSkill: each value is one.
	SkillSeparator string `json:"skill_separator,omitempty" yaml:"skill_separator,omitempty"`
	// Texts that stand for a missing value, besides the empty one; nil: those of value.Missing.
	Missing []string `json:"missing,omitempty" yaml:"missing,omitempty"`
}

// Correct says which answers are correct. If Right, Wrong and Equals are empty, the column has 0 or 1,
// or words such as true and false.
type Correct struct {
	Column string   `json:"column" yaml:"column"`
	Right  string   `json:"right,omitempty" yaml:"right"`
	Wrong  string   `json:"wrong,omitempty" yaml:"wrong"`
	Drop   []string `json:"drop,omitempty" yaml:"drop"` // values whose rows are left out
	// Column of the right answer: an answer is correct if it is the same text.
	Equals string `json:"equals,omitempty" yaml:"equals,omitempty"`
	// Least partial credit, above 0 and up to 1, that counts as correct; 0: partial credit is left out.
	Threshold float64 `json:"threshold,omitempty" yaml:"threshold,omitempty"`
}

// DefaultColumns returns the columns of the ASSISTments logs.
func DefaultColumns() Columns {
	return Columns{
		Student: "user_id", Item: "problem_id", Skill: "skill_id",
		Correct: Correct{Column: "correct"}, Time: "order_id",
	}
}

// FirstRecord is the Updated of a log that has a record for each attempt at a question, of which the first counts.
const FirstRecord = "$first"

// TransactionColumns returns the columns of DataShop's export by transaction. All attempts at a step have
// the same ID, so that the first one counts.
func TransactionColumns() Columns {
	return Columns{
		Student: "Anon Student Id", Item: "Problem Name + Step Name", Skill: "KC (Default)",
		Correct: Correct{Column: "Outcome", Drop: []string{"", "HINT", "STUDY"}},
		Time:    "Time", Order: "Row", ID: "Problem Name + Problem View + Step Name", Updated: FirstRecord,
	}
}

// AttemptColumns returns the columns of the attempt log.
func AttemptColumns() Columns {
	return Columns{
		Student: "student", Item: "item", Skill: "skill", Correct: Correct{Column: "correct"},
		Time: "time", TimeUnit: "us", ID: "id", Elapsed: "elapsed", ElapsedUnit: "ms",
	}
}

// Lookup names a second file, which has a row for each item. Columns that Take lists are read
// from it, and not from the events.
type Lookup struct {
	File string `yaml:"file" json:"file,omitempty"`
	// For error messages: the client's file name if File is sha256:HASH.
	FileName string   `yaml:"file_name,omitempty" json:"file_name,omitempty"`
	On       string   `yaml:"on" json:"on,omitempty"`     // its column of the item; empty: data.columns.item
	Take     []string `yaml:"take" json:"take,omitempty"` // names of its columns
}
