package advice

// Spelling returns the name under which Summarise reports a practised skill.
func (s *Student) Spelling(skill string) string { return s.course.spelling(skill) }
