package wire

import "fmt"

// LostHistory counts the answers that the baseline's dataset has and the candidate's dataset lacks. Students' histories
// begin with the dataset of the version that is serving. Erased students are not counted.
type LostHistory struct {
	Students int64 `json:"students"`
	Answers  int64 `json:"answers"`
}

// Warning describes the loss, and how to avoid it.
func (l LostHistory) Warning() string {
	return fmt.Sprintf("deploying this version shortens students' histories, because its dataset lacks answers of the version that it replaces "+
		"(answers: %d, students: %d). Students lose that progress, unless the answers were also recorded as attempts. "+
		"To limit only the training, read all answers and set split.train_window", l.Answers, l.Students)
}
