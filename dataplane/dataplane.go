// Package dataplane defines the types, names and limits that the data plane's packages share:
// events, histories, small tables, and the names of streams and subjects.
package dataplane

// Event is a student's answer under one skill, as a source gives it after masking. An answer under
// several skills has one event for each.
type Event struct {
	Student string // masked student id, 32 hex digits
	Time    int64  // microseconds; a student's events are ordered by it
	Order   int64  // orders events of equal Time; 0 if no column gives it
	ID      string // orders events of equal Order, in shortlex order; may be empty
	Rank    int64  // orders events of equal ID: position in the file, among the student's answers at this time
	Item    string
	Skill   string
	Correct bool
	Elapsed int64 // response time, milliseconds; 0: unknown
	// Updated says which of several records of an answer is the newest: the one with the highest number and, of equal
	// ones, the one that was read last. A dataset does not have it.
	Updated int64
	// Together identifies the submission that the answer was a part of, among those of the student; empty: nothing
	// names it. See Moment.
	Together string
	// Groups has the values of the group columns, such as the student's school; see JoinGroups. It is only for reports, and
	// never an input of a model.
	Groups string
}

// MaxElapsed is the longest response time, in milliseconds (24 days).
const MaxElapsed = 1<<31 - 1

// History has one student's answers in order, as a shard holds them. All slices that are not nil
// have the same length.
type History struct {
	Student string  // masked
	Skill   []int32 // index in the skills of the shard set
	Correct []uint8 // 0 or 1

	// Again is 1 where an entry is a further skill of the answer before it. Such an entry is an
	// input of the model but is not predicted. nil: there are none.
	Again []uint8

	// Together is 1 where an answer was given together with the one before it, so that neither was known when the
	// other was asked, see Moment. nil: there are none.
	Together []uint8

	// Further inputs of some models, see Inputs. nil: the shard set does not have them.
	Level []uint8 // difficulty level of the item
	Pace  []uint8 // level of the response time
	Item  []int32 // index in the items of the shard set

	// Answered has when each answer came in, and Asked when its question was asked, in milliseconds; 0: unknown. They are
	// nil if the log has no times; Asked is nil if it has no response times either.
	Answered, Asked []int64
}

// Answered is a history with all that is known of its answers.
type Answered struct {
	History         // Item is set, and is an index in lake.Answers.Items
	Elapsed []int32 // response time, milliseconds; 0: unknown
}
