// Package settings defines the job file sections that specify which data to read and how to read
// it. It contains only data definitions; package coordinator/jobfile parses and validates them.
package settings

// Columns maps the fields of an event to the columns of the data.
type Columns struct {
	// Student is the column of the student ID.
	Student string `json:"student" yaml:"student"`
	// Item is the column of the item (question) ID. It is optional.
	Item string `json:"item,omitempty" yaml:"item"`
	// Skill is the column of the skill.
	Skill string `json:"skill" yaml:"skill"`
	// SkillName is the column of the skill's display name, which the web UI shows instead of the skill's ID. It can come from
	// `data.lookup`. Only pipelines use it.
	SkillName string  `json:"skill_name,omitempty" yaml:"skill_name,omitempty"`
	Correct   Correct `json:"correct" yaml:"correct"`
	// Time is the column of the timestamp, or of a number that orders the answers.
	Time string `json:"time" yaml:"time"`
	// TimeUnit is the unit of numeric timestamps: `s`, `ms`, `us` or `ns` since 1970, the same with another epoch as in
	// `s since 2001-01-01`, `ticks` (.NET, in `time_zone`) or `filetime` (Windows). Default: detected.
	//
	// The detected unit is the one in which the number is a plausible date.
	TimeUnit string `json:"time_unit,omitempty" yaml:"time_unit,omitempty"`
	// TimeFormat is the order of day, month and year in dates such as 01/02/24: `dmy`, `mdy` or `ymd`. Default: detected.
	TimeFormat string `json:"time_format,omitempty" yaml:"time_format,omitempty"`
	// TimeZone is the IANA time zone of timestamps that do not specify a zone, such as `Europe/Berlin`. It also selects
	// the meaning of an ambiguous zone name such as `CST`. Default: `UTC`.
	TimeZone string `json:"time_zone,omitempty" yaml:"time_zone,omitempty"`
	// Order is a column of integers that orders answers with the same timestamp.
	Order string `json:"order,omitempty" yaml:"order,omitempty"`
	// ID is a column that uniquely identifies an answer. It also orders answers whose timestamp and `order` are equal.
	ID string `json:"id,omitempty" yaml:"id"`
	// IDUnique says whether `id` is unique across students and items, as a row's primary key is. With `true`, a newer record with the
	// same ID and time also replaces the answer's student and item. With `false`, no answer moves, which suits IDs of teams' submissions or of
	// quizzes. Without this key, cohort follows only the merge of a whole account, and warns. It needs `updated` or a PostgreSQL source.
	IDUnique *bool `json:"id_unique,omitempty" yaml:"id_unique,omitempty"`
	// Updated is the column of a record's modification time or revision number. If an answer has several records, cohort
	// uses the newest record's outcome and, with `id`, its skills. For Kafka, `$timestamp` can be used. Without this key, the
	// record that was read last gives the outcome, and the skills of all records are combined. The special value `$first` selects
	// the first record, which suits logs with several attempts per step. With `id`, if the first attempt is dropped,
	// such as a hint, the later attempts are dropped too.
	Updated string `json:"updated,omitempty" yaml:"updated,omitempty"`
	// Together is a column that groups answers submitted together, such as a page or a quiz. Without it, answers with the
	// same timestamp count as submitted together.
	Together string `json:"together,omitempty" yaml:"together,omitempty"`
	// Elapsed is the column of the response time.
	Elapsed string `json:"elapsed,omitempty" yaml:"elapsed,omitempty"`
	// ElapsedUnit is the unit of the response time: `ms` or `s`. Default: `ms`.
	ElapsedUnit string `json:"elapsed_unit,omitempty" yaml:"elapsed_unit,omitempty"`
	// SkillSeparator is the separator between several skills in one value, such as `;`. Without this key, each value is one
	// skill, except for lists such as `['12', '45']`. With `none`, every value is one skill, even a list.
	SkillSeparator string `json:"skill_separator,omitempty" yaml:"skill_separator,omitempty"`
	// Missing lists the strings that mark a missing value, such as `["-"]`. The empty string always marks a missing value.
	// Default: `NA` and similar.
	//
	// value.Missing defines the default markers.
	Missing []string `json:"missing,omitempty" yaml:"missing,omitempty"`
	// MergeSpellings lists the fields, `skill` and `item`, whose names are merged if they differ only in letter case, character
	// width, or punctuation between and after words. All names of these fields are stored in lower case with one space between
	// words: `Linear_Equations.` becomes `linear equations`. Requests to the model must use the stored form. Symbols and
	// punctuation in numbers and formulas are kept, as in `c++`, `1.1` and `x-1`.
	MergeSpellings []string `json:"merge_spellings,omitempty" yaml:"merge_spellings,omitempty"`
	// Groups lists up to four columns that assign students to groups, such as `[school, grade]`. Reports show the AUC and
	// the calibration error of each group. A student belongs to the group of their latest answer that has a value. Group values
	// are never model inputs. They are stored unmasked, and are erased with the student.
	Groups []string `json:"groups,omitempty" yaml:"groups,omitempty"`
	// FirstTry marks the answers that are not student retries, even if they repeat an item.
	FirstTry FirstTry `json:"first_try,omitzero" yaml:"first_try,omitempty"`
	// Options is the number of choices in multiple-choice questions.
	Options Options `json:"options,omitzero" yaml:"options,omitempty"`
}

// MaxGroups is the maximum length of Columns.Groups.
const MaxGroups = 4

// The fields that Columns.MergeSpellings can list.
const (
	MergeSkill = "skill"
	MergeItem  = "item"
)

// Correct specifies which answers are correct. If Right, Wrong and Equals are empty, the column contains 0 or 1, or
// words such as true and false.
type Correct struct {
	// Column is the column that says whether the answer is correct. `correct: COLUMN` is shorthand for this key.
	Column string `json:"column" yaml:"column"`
	// Right is the value that marks a correct answer.
	Right string `json:"right,omitempty" yaml:"right"`
	// Wrong is the value that marks an incorrect answer. A job file can list several, as in `[Wrong Answer, Runtime Error]`.
	// With `equals` and without the key `right`, `wrong: ""` makes an empty answer incorrect.
	Wrong string `json:"wrong,omitempty" yaml:"wrong"`
	// Drop lists values of the correctness column. Rows with one of these values are skipped.
	Drop []string `json:"drop,omitempty" yaml:"drop"`
	// Equals is the column of the answer key. An answer is correct if it equals the value in this column.
	Equals string `json:"equals,omitempty" yaml:"equals,omitempty"`
	// Threshold is the minimum partial credit that counts as correct, such as 0.5 or 50. With 0, rows with partial credit
	// are skipped.
	Threshold float64 `json:"threshold,omitempty" yaml:"threshold,omitempty"`
	// EmptyIsWrong is true if the job file has `equals` and `wrong: ""`.
	EmptyIsWrong bool `json:"empty_is_wrong,omitempty" yaml:"-"`
	// AlsoWrong has the values after the first, if the job file lists several under `wrong`.
	AlsoWrong []string `json:"also_wrong,omitempty" yaml:"-"`
}

// DefaultColumns returns the columns of the ASSISTments logs.
func DefaultColumns() Columns {
	return Columns{
		Student: "user_id", Item: "problem_id", Skill: "skill_id",
		Correct: Correct{Column: "correct"}, Time: "order_id",
	}
}

// FirstRecord is the value of Columns.Updated that selects the first record of an answer. It suits logs with one record
// per attempt at a question.
const FirstRecord = "$first"

// HasRevisions reports whether a newer record of an answer replaces the older records completely.
func (c Columns) HasRevisions() bool {
	return c.ID != "" && c.Updated != "" && c.Updated != FirstRecord
}

// TransactionColumns returns the columns of DataShop's transaction export. All attempts at one step of a problem get
// the same answer ID, and only the first attempt is kept.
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

// Lookup names a second file, which has one row per item, or per item and skill. The columns that Take lists are read from that file instead
// of the events.
type Lookup struct {
	// File is the path of the lookup file.
	File string `yaml:"file" json:"file,omitempty"`
	// FileName is the client's file name if File is sha256:HASH. It is used in error messages.
	FileName string `yaml:"file_name,omitempty" json:"file_name,omitempty"`
	// On is the item column of the lookup file, or its skill column if it has only skill names. By default, it has
	// the same name as in the events.
	On string `yaml:"on" json:"on,omitempty"`
	// Take lists the columns to read from the lookup file. They can supply the skill, its display name or the answer key.
	// If only the display name is taken, the file has one row per skill, and `on` is its skill column.
	Take []string `yaml:"take" json:"take,omitempty"`
}

// IsBySkill reports whether the file has one row per skill, because it supplies only display names.
func (l Lookup) IsBySkill(c Columns) bool {
	return len(l.Take) == 1 && l.Take[0] == c.SkillName && c.SkillName != c.Skill
}
