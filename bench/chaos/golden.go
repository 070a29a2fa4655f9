package chaos

import (
	"errors"
	"fmt"
	"os"

	"cohort/dkt/simulate"
)

// Model is a model configuration and the expected result of training it.
type Model struct {
	Name string
	spec string // the value of model in the job file
	// Golden is the hash of the weights after a fault-free run on one worker. Any number of workers must produce the
	// same hash under any faults.
	Golden string
}

// Models returns a model of each architecture.
func Models() []Model {
	return []Model{
		{"dkt", "{cell: lstm, embed: 32, hidden: 96, layers: 1, dropout: 0.1}", "97bd56975caa5ae83c579ed83189d4d48ec4951b7262278a68dbcdcccb0c293c"},
		{"rekt", "{kind: rekt}", "6102f754373dfe7e490b51965097ecef6a8a88de6b7adfa1afa699e76a424d61"},
	}
}

// jobText is the "golden job", whose weights must have the hash Model.Golden. Its format verbs take the event file and
// the model. The job trains for a few seconds, which is long enough for several faults. It is small enough to run with
// sixteen workers on two cores, and it uses all available workers.
const jobText = `name: disturbed
kind: train
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
split: {test: 0.1, valid: 0.1, seed: 1}
model: %s
train: {workers: {min: 1, max: 32, grow: always}, batch: 320, epochs: 40, patience: 0, seed: 42}
`

// writeEvents writes the job's events to a file.
func writeEvents(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	_, err = simulate.WriteCSV(f, simulate.Config{Students: 1200, Skills: 10, Answers: 50, Seed: 5})
	return errors.Join(err, f.Close())
}
