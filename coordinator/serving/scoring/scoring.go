// Package scoring enforces the size limits of requests to /invocations. It counts answers and
// sequences while it scans the body, and retains only the student IDs. The gateway uses it to
// reject an oversized request without forwarding it, and a replica uses it before decoding a
// request. Both also use its parser for the "at" and "zone" parameters, and its constants for the
// requests that the gateway repeats to compare latencies.
package scoring

import (
	"fmt"
	"strings"
)

// Limits of a request.
const (
	MaxBody      = 32 << 20  // bytes
	MaxSequences = 10_000    // sequences, or distinct students in a data frame
	MaxAnswers   = 1_000_000 // total over all sequences
	maxColumns   = 100_000   // fields in a CSV row
	maxRowBytes  = 1 << 20   // bytes in a CSV row
)

// studentColumn is the column of a data frame that has the students' IDs.
const studentColumn = "student"

// Inspect returns an error if a request exceeds a limit. Otherwise it returns the distinct students
// that the request names, in order of appearance. It does not check that the request is well-formed.
func Inspect(contentType string, body []byte) (students []string, err error) {
	var c counter
	if strings.HasPrefix(strings.ToLower(contentType), "text/csv") {
		err = c.countCSV(TrimBOM(body))
	} else {
		err = c.countJSON(TrimBOM(body))
	}
	if err != nil {
		return nil, err
	}
	return c.students, nil
}

// counter counts the answers and students of one request.
type counter struct {
	answers  int
	students []string
	seen     map[string]bool // the set of students
}

// addAnswers counts n answers, and returns an error if the total exceeds MaxAnswers.
func (c *counter) addAnswers(n int) error {
	c.answers += n
	if c.answers > MaxAnswers {
		return fmt.Errorf("the request has more than %d answers: split it into several requests", MaxAnswers)
	}
	return nil
}

// addStudent records a student who has not been seen yet. It returns an error if the number of distinct students would
// exceed MaxSequences.
func (c *counter) addStudent(id []byte) error {
	if c.seen[string(id)] {
		return nil
	}
	if len(c.students) == MaxSequences {
		return fmt.Errorf("the request has more than %d students: split it into several requests", MaxSequences)
	}
	if c.seen == nil {
		c.seen = map[string]bool{}
	}
	student := string(id)
	c.seen[student] = true
	c.students = append(c.students, student)
	return nil
}
