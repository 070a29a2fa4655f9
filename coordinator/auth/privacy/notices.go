package privacy

import (
	"encoding/json"

	"cohort/coordinator/wire"
)

// HideInNotices returns a job's notices without the locations, file names and filter values that may identify a student. s has the
// settings of the job's import or extraction. If they are empty, every location is hidden.
func HideInNotices(notices []wire.Notice, s *wire.ExtractSettings) (shown []wire.Notice) {
	for _, n := range notices {
		if n.LeftOut != nil {
			n = HideLocation(*n.LeftOut, s).Notice()
		}
		hidden := wire.Notice{Code: n.Code}
		_ = json.Unmarshal(HideFilterWarningsInJSON(encodeJSON(n.Text)), &hidden.Text) // if decoding fails, the text stays empty
		shown = append(shown, hidden)
	}
	return shown
}
