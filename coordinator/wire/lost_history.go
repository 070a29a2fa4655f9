package wire

import "fmt"

// LostHistory counts the answers that the baseline's dataset has and the candidate's dataset lacks. Erased students are
// not counted.
type LostHistory struct {
	Students int64 `json:"students"`
	Answers  int64 `json:"answers"`
}

// Warning describes the loss, and how to avoid it.
func (l LostHistory) Warning() string {
	return fmt.Sprintf("this version's dataset shortens students' histories, because it lacks answers of the version that it replaces "+
		"(answers: %d, students: %d). If it becomes the model's current dataset, students lose that progress, unless the answers were also recorded as attempts. "+
		"To limit only the training, read all answers and set split.train_window", l.Answers, l.Students)
}
