package table

import (
	"strings"
	"sync"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/value"
)

// Reasons for skipping a score that carries no information about the student's knowledge.
const (
	noPointsReason = "the question is worth 0 points"
	ungradedReason = "the answer is not graded yet"
)

// ungradedPhrases returns the phrases that quiz tools write for a pending score, normalised by literal.FoldWord.
var ungradedPhrases = sync.OnceValue(func() map[string]bool { //nolint:gochecknoglobals // a constant table
	all := map[string]bool{}
	for _, phrase := range []string{
		"--", "Requires grading", "Not yet graded", "Not graded", "Not graded yet", "Ungraded", "Needs grading", "Needs marking", "Not marked",
		"Needs review", "Pending", "Pending review", "Pending grading", "Awaiting grading", "To be graded",
		"Bewertung notwendig", "Bewertung erforderlich", "Bisher nicht bewertet", "Noch nicht bewertet", "Nicht bewertet", "Unbewertet",
		"Nécessite évaluation", "Nécessite une évaluation", "Pas encore évalué", "Pas encore noté", "Non évalué", "Non noté",
		"Requiere calificación", "Sin calificar", "Sin calificar aún", "No calificado aún", "Aún no calificado", "Pendent de qualificar",
		"Requer avaliação", "Ainda não avaliado", "Ainda não avaliada", "Richiede valutazione", "Non ancora valutato", "Da valutare",
		"Beoordelen vereist", "Nog niet beoordeeld", "Wymaga oceny", "Jeszcze nie ocenione", "Vaatii arvioinnin", "Ei vielä arvioitu",
		"Требуется оценивание", "Еще не оценено", "Изисква оценяване", "需要評分", "需要评分", "評定未了", "채점 필요",
	} {
		all[literal.FoldWord(phrase)] = true
	}
	return all
})

// unscoredReason returns why a cell such as "0 / 0", "-- / 1" or "Requires grading" is skipped, or "" for any other cell.
func (m *Mapper) unscoredReason(text string) string {
	if points, maximum, ok := detect.CutScore(text); ok {
		_, isNumber := detect.ParsePoints(points)
		// The points are pending if they are missing, dashes, or a phrase such as "Not graded".
		pending := strings.Trim(points, "-–— ") == "" || m.isGap(points) || m.unscoredReason(points) != ""
		switch {
		case maximum == 0 && (isNumber || pending):
			return noPointsReason
		case pending:
			return ungradedReason
		}
		return ""
	}
	phrase := strings.ReplaceAll(value.Name(text), "_", " ")
	if ungradedPhrases()[literal.FoldWord(phrase)] {
		return ungradedReason
	}
	return ""
}
