// Package dataplane defines the types, names and limits that the data plane's packages share:
// events, histories, small tables, and the names of streams and subjects.
package dataplane

// Event is a student's answer for one skill, as a source yields it after masking. An answer with several skills has one
// event per skill.
type Event struct {
	Student string // masked student ID, 32 hex digits
	Time    int64  // microseconds; the primary sort key of a student's events
	Order   int64  // breaks ties in Time; 0 if there is no order column
	ID      string // breaks ties in Order, using shortlex order; may be empty
	Rank    int64  // breaks ties in ID; the answer's position in the file among the student's answers with this Time
	Item    string
	Skill   string
	Correct bool
	// Options is the number of options of a multiple-choice question, or 0. FirstTry says that the answer is not a retry,
	// even if it repeats an item. Only recorded attempts have these two fields.
	Options  uint8
	FirstTry bool
	State    RecordState
	Elapsed  int64 // response time in milliseconds; 0 if unknown
	// Updated decides which record is kept when an answer is recorded several times. The highest value wins, and a tie
	// goes to the record that was read last. It is stored only beside a dataset; see lake.Extraction.Written.
	Updated int64
	// File orders the records that have equal values of Updated. It is stored only beside a dataset too.
	File FileStamp
	// Together identifies the student's submission that included the answer. It is empty if unknown. See Moment.
	Together string
	// Groups holds the values of the group columns, such as the student's school; see JoinGroups. It is used only in
	// reports, never as a model input.
	Groups string
}

// MaxElapsed is the longest response time, in milliseconds (24 days).
const MaxElapsed = 1<<31 - 1

// History holds one student's answers in order, as stored in a shard. All non-nil slices have the same length.
type History struct {
	Student string  // masked ID
	Skill   []int32 // index into the shard set's skills
	Correct []uint8 // 0 or 1

	// Again is 1 if an entry is an additional skill of the preceding answer. Such an entry is a model input but is not
	// predicted. The slice is nil if there are no such entries.
	Again []uint8

	// Together is 1 if an answer was given together with the preceding answer, so that neither was known when the other
	// was asked; see Moment. The slice is nil if there are no such answers.
	Together []uint8
	// FirstTry is 1 for each entry of an answer that has Event.FirstTry. The slice is nil if there are no such answers.
	FirstTry []uint8

	// Additional inputs of some models; see Inputs. Each is nil if the shard set lacks it.
	Level []uint8 // difficulty level of the item
	Pace  []uint8 // response time, as a bucket number; see Inputs.Paces
	Item  []int32 // index into the shard set's items

	// Answered is the time of each answer, and Asked is the time at which its question was asked. Both are in
	// milliseconds, and 0 means unknown. Both are nil if the log has no times. Asked is also nil if the log has no
	// response times.
	Answered, Asked []int64
}

// Answered is a History that also has the item and the exact response time of each answer.
type Answered struct {
	History         // History.Item is always set, and indexes lake.Answers.Items
	Elapsed []int32 // response time in milliseconds; 0 if unknown
}
