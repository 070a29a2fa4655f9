package systemtest

import (
	"encoding/csv"

	"cohort/coordinator/wire"
)

// downloadAnswers exports the answers of the course's newest run, unless that run has none. It does not wait for erasures, so
// the stored dataset may still contain an erased student.
func (s *school) downloadAnswers(c *courseLedger, _ int) error {
	erased := wire.NewForgottenSet(s.view().ForgottenStudents(nil))
	table, err := s.api.ExportAnswers(s.t.Context(), c.pipeline, "csv", false)
	if err != nil {
		return err
	}
	defer table.Close() //nolint:errcheck // read only
	rows, err := csv.NewReader(table).ReadAll()
	if err != nil {
		return err
	}
	mask := s.view().Datasets(nil)[0].Mask
	for _, row := range rows[1:] {
		if erased.FindMasked(mask, row[0]) != "" {
			s.violate("exports omit erased students", "got the row %q", row)
		}
	}
	return nil
}
